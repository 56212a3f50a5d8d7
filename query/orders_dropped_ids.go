package query

import (
	"cmp"
	"context"
	"encoding/binary"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Once the records of a closed order are dropped, a repeat of its report looks like a new order. So a checkpoint keeps
// a hash of each such ID for a week, and a later report with one of them is unsure:
//
//	dropped            later                      reading
//	A new, A filled    A filled                   unsure: it may count twice
//	A new, A filled    A new on a later day       another order
//	B new              B partly filled            sure: B was open, so its records were saved
//
// A report whose own time is older than that week is unsure too. If retention keeps a week, no hash is stored.

const (
	secondsInHour = 60 * 60
	hashedSeconds = 7 * 24 * secondsInHour
	// hashesMax shortens that week in a busy stream, because each drop writes all hashes, and each query reads them.
	hashesMax = 1 << 18
)

// savedIDs are the hashes of the OrderIDs whose records a checkpoint does not have.
type savedIDs struct {
	Since  int64          `json:"since,string"` // the IDs of older records are forgotten
	Hours  []savedHour    `json:"hours,omitempty"`
	Seen   []stream.Seq   `json:"seen"`             // by partition: the records below were compared with all history
	Unsure [][]stream.Seq `json:"unsure,omitempty"` // by partition: what that has found after the checkpoint
}

// A savedHour has the IDs with a record in one hour.
type savedHour struct {
	Hour   int64  `json:"hour"`   // since 1970
	Hashes []byte `json:"hashes"` // 8 bytes each, little-endian and ascending
}

func (h savedHour) at(i int) uint64 { return binary.LittleEndian.Uint64(h.Hashes[i*wordSize:]) }

func (h savedHour) has(hash uint64) bool {
	_, found := sort.Find(len(h.Hashes)/wordSize, func(i int) int { return cmp.Compare(hash, h.at(i)) })
	return found
}

// hashOfID is part of the format. Trailing zeros do not count, so a wider field has the same hashes.
func hashOfID(words []uint64) (hash uint64) {
	for _, word := range slices.Backward(words) {
		hash ^= word
		hash = (hash ^ hash>>30) * 0xbf58476d1ce4e5b9
		hash = (hash ^ hash>>27) * 0x94d049bb133111eb
		hash ^= hash >> 31
	}
	return hash
}

// A hashedRecord is what eachID tells of a record.
type hashedRecord struct {
	orders.Place
	ts       int64
	words    []uint64
	hash     uint64
	mayEnter bool // it may be the first record of an order
}

// eachID visits those of some records that have an OrderID, and for which where holds. The argument of visit is valid
// during the call.
func (r *orderRun) eachID(ctx context.Context, records picks, where Pred, visit func(*hashedRecord) error) error {
	for partition, seqs := range records {
		if len(seqs) == 0 {
			continue
		}
		if err := r.eachIDOf(ctx, partition, And(hasSeqIn(seqs), where), visit); err != nil {
			return err
		}
	}
	return nil
}

// orderIDField returns the field of the OrderIDs.
func (r *orderRun) orderIDField() linkField {
	order := r.q.role(roles.Order)
	return linkField{Member: order, words: order.Words}
}

func (r *orderRun) eachIDOf(ctx context.Context, partition int, where Pred, visit func(*hashedRecord) error) error {
	id, err := lookupAny(r.q.s, r.q.field(roles.Order), 0)
	if err != nil {
		return err
	}
	entry := r.q.role(roles.Filled)
	if r.IsReports {
		entry = r.q.role(roles.Kind)
	}
	hasEntry := entry.Name != "" && !entry.Kind.IsID()
	hasLastFill := r.q.holdsLastFills()
	fields := []string{"ts", "ts", "ts"} // the words of the ID follow
	if hasEntry {
		fields[1] = entry.Name
	}
	if hasLastFill {
		fields[2] = r.q.field(roles.Quantity)
	}
	for _, word := range id.words(r.q.s) {
		fields = append(fields, word.name)
	}
	record := hashedRecord{words: make([]uint64, len(fields)-3)}
	return r.stored(r.q.snapshots()[partition], 0, math.MaxUint64).Where(where).eachRows(ctx, fields, func(rows *Rows) error {
		for i := range rows.Len() {
			for word := range record.words {
				record.words[word] = uint64(rows.vals[3+word][i])
			}
			if record.hash = hashOfID(record.words); record.hash == 0 {
				continue
			}
			record.Place, record.ts = orders.Place{Stream: partition, Seq: uint64(rows.Seq(i))}, rows.vals[0][i]
			record.mayEnter = (!hasEntry || rows.vals[1][i] == 0) && (!hasLastFill || rows.vals[2][i] == 0)
			if kind := shapes.Kind(rows.vals[1][i]); hasEntry && r.IsReports {
				record.mayEnter = kind == shapes.New || kind == shapes.Pending || kind == shapes.Reject
			}
			if err := visit(&record); err != nil {
				return err
			}
		}
		return nil
	})
}

func (r *orderRun) hourOf(ts int64) int64 { return ts / r.PerSecond / secondsInHour }

func hasWholeOrder(use recordUse) bool { return use > asContext && use != ofUnsure }

// saveIDs returns the hashed OrderIDs that a new checkpoint remembers, by the hour of their records. later is the
// result of addContinued, or nil if that was not called.
func (r *orderRun) saveIDs(ctx context.Context, parts []savedPart, uses map[orders.Origin]recordUse,
	later laterIDs) (*savedIDs, error) {
	mem := r.q.budget.Step()
	defer mem.Reset()
	earlier := cmp.Or(cmp.Or(r.o.From, new(OrderCheckpoint)).saved.IDs, &savedIDs{Since: math.MinInt64})
	since, err := r.hashedSince(ctx, parts)
	if err != nil {
		return nil, err
	}
	ids := &savedIDs{Since: max(since, earlier.Since), Seen: endsOfParts(parts)}
	firstHour := map[uint64]int64{} // a hash stands in two hours at most: the first decides when it is consulted,
	lastHour := map[uint64]int64{}  // and the last when it expires
	add := func(hash uint64, hour int64) error {
		const hashBytes = 64
		if hour < r.hourOf(ids.Since) {
			return nil
		}
		if first, isKnown := firstHour[hash]; isKnown {
			firstHour[hash], lastHour[hash] = min(first, hour), max(lastHour[hash], hour)
			return nil
		}
		firstHour[hash], lastHour[hash] = hour, hour
		return mem.Reserve(hashBytes)
	}
	for _, h := range earlier.Hours {
		for i := 0; i < len(h.Hashes)/wordSize && err == nil; i++ {
			err = add(h.at(i), h.Hour)
		}
	}
	if err == nil {
		err = r.eachID(ctx, includedBy(parts).picks(), Pred{}, func(record *hashedRecord) error {
			if record.ts < ids.Since || hasWholeOrder(uses[orders.Origin{Place: record.Place}]) {
				return nil
			}
			return add(record.hash, r.hourOf(record.ts))
		})
	}
	if err == nil && later != nil {
		others := r.others(includedBy(parts))
		r.passSeen(ids, others)
		err = r.forgetSure(ctx, firstHour, later, earlier, others)
	}
	ids.Hours = hoursOf(firstHour, lastHour)
	ids.forgetOldest(secondsInHour * r.PerSecond)
	return ids, err
}

// hashedSince returns the time from which a checkpoint hashes its IDs: the last week, and at most hashesMax records.
func (r *orderRun) hashedSince(ctx context.Context, parts []savedPart) (int64, error) {
	newest, err := r.lastTime(ctx, r.q)
	week := hashedSeconds * r.PerSecond
	now := min(newest, time.Now().Unix()*r.PerSecond) // one record of the future must not end all hashes
	since, share := max(now, math.MinInt64+week)-week, stream.Seq(hashesMax/len(parts))
	for i := 0; i < len(parts) && err == nil; i++ {
		if parts[i].End <= share {
			continue
		}
		var older *Result
		older, err = r.stored(r.q.snapshots()[i], 0, parts[i].End-share).Run(ctx, Max("ts"))
		if err == nil && older.Len() > 0 && !older.At(0, 0).IsNull() {
			ts, _ := older.At(0, 0).Int64()
			since = max(since, min(ts, now)+1)
		}
	}
	return since, err
}

// forgetOldest removes whole hours, of a length in the stream's unit, until at most hashesMax hashes are left.
func (ids *savedIDs) forgetOldest(hour int64) {
	count := 0
	for i, h := range slices.Backward(ids.Hours) {
		if count += len(h.Hashes) / wordSize; count > hashesMax {
			ids.Since, ids.Hours = max(ids.Since, (h.Hour+1)*hour), ids.Hours[i+1:]
			return
		}
	}
}

// passSeen notes that all stored records have been compared with the hashes. It lists the records outside the
// checkpoint that may belong to a dropped order in ids.Unsure.
func (r *orderRun) passSeen(ids *savedIDs, others partRanges) {
	for i, v := range r.q.snapshots() {
		ids.Seen[i] = r.endOf(v)
	}
	unsure := r.opening.unsurePlaces()
	if len(unsure) > 0 {
		ids.Unsure = make([][]stream.Seq, len(others))
	}
	for _, at := range slices.SortedFunc(slices.Values(unsure), comparePlaces) {
		if others.has(orders.Origin{Place: placeOf(at)}) {
			ids.Unsure[at.stream] = append(ids.Unsure[at.stream], at.seq)
		}
	}
}

// forgetSure removes the IDs from hashed that a sure record outside the checkpoint has: their orders are saved, or are
// new. The earlier hashes have been compared with all but the newest of those records.
func (r *orderRun) forgetSure(ctx context.Context, hashed map[uint64]int64, later laterIDs, earlier *savedIDs,
	others partRanges) error {
	for hash := range later {
		delete(hashed, hash)
	}
	if len(earlier.Hours) == 0 {
		return nil
	}
	return r.eachID(ctx, others.picks().and(r.unseen(earlier)), Pred{}, func(record *hashedRecord) error {
		if !r.opening.isUnsure(record.Place) {
			delete(hashed, record.hash)
		}
		return nil
	})
}

// hoursOf lists each hash of first under both of its hours.
func hoursOf(first, last map[uint64]int64) (hours []savedHour) {
	byHour := map[int64][]byte{}
	for _, hash := range slices.Sorted(maps.Keys(first)) {
		for _, hour := range slices.Compact([]int64{first[hash], last[hash]}) {
			byHour[hour] = binary.LittleEndian.AppendUint64(byHour[hour], hash)
		}
	}
	for _, hour := range slices.Sorted(maps.Keys(byHour)) {
		hours = append(hours, savedHour{Hour: hour, Hashes: byHour[hour]})
	}
	return hours
}
