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

// eachID visits those records of a partition that have an OrderID. The argument of visit is valid during the call.
func (r *orderRun) eachID(ctx context.Context, partition int, from, to stream.Seq,
	visit func(*hashedRecord) error) error {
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
	return r.stored(r.q.snapshots()[partition], from, to).eachRows(ctx, fields, func(rows *Rows) error {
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

// findUnsure returns the records after the opening that may belong to an order whose records were dropped. goneUntil
// is the latest time of those.
func (r *orderRun) findUnsure(ctx context.Context, ids *savedIDs, goneUntil int64) (map[orders.Place]bool, error) {
	const hoursPerDay, placeBytes = 24, 48
	unsure := map[orders.Place]bool{}
	for i, seqs := range ids.Unsure {
		for _, seq := range seqs {
			unsure[orders.Place{Stream: i, Seq: uint64(seq)}] = true
		}
	}
	hours := slices.DeleteFunc(slices.Clone(ids.Hours), func(h savedHour) bool { return h.Hour > r.hourOf(goneUntil) })
	isSure, err := r.savedHashes(ctx)
	for i := 0; err == nil && i < len(r.q.snapshots()); i++ {
		err = r.eachID(ctx, i, openingEnds(ids.Seen).end(i), math.MaxUint64, func(record *hashedRecord) error {
			last := len(hours) - 1
			for last >= 0 && !hours[last].has(record.hash) {
				last--
			}
			isForgotten := record.ts < ids.Since && record.ts <= goneUntil
			if (last < 0 && !isForgotten) || isSure[record.hash] {
				return nil
			}
			now := r.hourOf(record.ts)
			if last >= 0 && record.mayEnter && now/hoursPerDay > hours[last].Hour/hoursPerDay && now > hours[last].Hour+1 {
				isSure[record.hash] = true
			} else {
				unsure[record.Place] = true
			}
			return r.mem.Reserve(placeBytes)
		})
	}
	return unsure, err
}

// savedHashes returns those of the orders whose records the opening has.
func (r *orderRun) savedHashes(ctx context.Context) (map[uint64]bool, error) {
	hashes := map[uint64]bool{}
	var included partRanges
	for _, p := range r.opening.orders {
		included = append(included, p.includes)
	}
	return hashes, r.eachIDIn(ctx, included, func(record *hashedRecord) error {
		if _, use := r.opening.sideOf(orders.Origin{Place: record.Place}); hasWholeOrder(use) {
			hashes[record.hash] = true
		}
		return nil
	})
}

func hasWholeOrder(use recordUse) bool { return use > asContext && use != ofUnsure }

// saveIDs returns the IDs of a checkpoint. isCompared means that uses has the orders that continue after it.
func (r *orderRun) saveIDs(ctx context.Context, parts []savedPart, uses map[orders.Origin]recordUse,
	isCompared bool) (*savedIDs, error) {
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
		err = r.eachIDIn(ctx, includedBy(parts), func(record *hashedRecord) error {
			if record.ts < ids.Since || hasWholeOrder(uses[orders.Origin{Place: record.Place}]) {
				return nil
			}
			return add(record.hash, r.hourOf(record.ts))
		})
	}
	if err == nil && isCompared {
		err = r.passSeen(ctx, ids, r.others(includedBy(parts)), firstHour)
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

// passSeen moves ids.Seen from the checkpoint to the end. It keeps the unsure ones of the records that the checkpoint
// does not include, and removes the IDs that a sure one has from hashed: their orders are saved, or are new.
func (r *orderRun) passSeen(ctx context.Context, ids *savedIDs, others partRanges, hashed map[uint64]int64) error {
	unsure := cmp.Or(r.opening, new(orderOpening)).unsure
	for i, v := range r.q.snapshots() {
		ids.Seen[i] = r.endOf(v)
	}
	if len(unsure) > 0 {
		ids.Unsure = make([][]stream.Seq, len(others))
	} else if len(hashed) == 0 {
		return nil
	}
	return r.eachIDIn(ctx, others, func(record *hashedRecord) error {
		if unsure[record.Place] {
			ids.Unsure[record.Stream] = append(ids.Unsure[record.Stream], stream.Seq(record.Seq))
		} else {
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
