package server

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A field's first string turns its numbers into codes. The stored ones get reserved codes, but a writer that is still
// running would append the codes of other writers' strings. Records do not say which they hold, so a client names its
// fields in protocol.Numbers. For any other client, it is proof enough that the handle has stored numbers before.

// firstStrings orders the first strings of a stream or set with its appends.
type firstStrings struct {
	gate  sync.RWMutex // appends hold it for reading
	count uint64       // of the attempts to add one; guarded by gate
	past  sync.Map     // has the fieldInEpoch of each field that is known to have strings
}

type fieldInEpoch struct {
	id    [16]byte
	epoch uint64
	name  string
}

// intern keeps appends out while a field gets its first string.
func (s *served) intern(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error) {
	if len(entries) > 0 && !s.hasStrings(ctx, field) {
		first := &s.r.family(s.name).first
		first.gate.Lock()
		defer first.gate.Unlock()
		first.count++
		if err := s.publishAppends(ctx); err != nil {
			return nil, err
		}
	}
	return s.r.mode.intern(ctx, s, field, entries)
}

// publishAppends waits for the batches that still need their sync, so that their numbers get reserved codes too.
func (s *served) publishAppends(ctx context.Context) error {
	return s.withFiles(ctx, func(_ []stream.Info, writers []*stream.Stream) error {
		for _, w := range writers {
			if err := (&host.DirWriter{Stream: w}).Settle(ctx); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *served) hasStrings(ctx context.Context, field string) bool {
	family := s.r.family(s.name)
	key := fieldInEpoch{s.ID(0), family.epoch.number.Load(), field}
	if _, known := family.first.past.Load(key); known {
		return true
	}
	d, err := s.Dictionary(ctx, (*host.Dictionaries).OnDemand)
	if err != nil || d.Len(field) == 0 {
		return false
	}
	family.first.past.Store(key, true)
	return true
}

// A toldField is one whose codes a connection has got. It has its original name.
type toldField struct {
	family *family
	name   string
}

// noteTold notes that the client may append codes to a field.
func (c *conn) noteTold(name string, h *schema.History, field string) {
	if _, exists := h.Index(h.Newest().Stored, field); exists {
		c.told.Store(toldField{c.server.registry.family(name), h.Original(field)}, true)
	}
}

// numberFields knows the fields in which a handle appends plain numbers.
type numberFields struct {
	stated  atomic.Pointer[[]schema.Member] // nil without protocol.Numbers
	watched atomic.Pointer[watchedFields]

	// Of the one goroutine that appends at the time.
	family     *family
	moment     stringsMoment
	dictionary *dictionary.Dictionary // as of that moment
	strings    []schema.Member        // the fields that have some
	proven     []schema.Member        // those in which the handle has stored numbers
	unproven   []schema.Member        // the other fields that could get strings
	unreported []schema.Member        // those of strings that reportCodes still looks at
	settled    []schema.Member        // those that had strings at the first append, or are in the log
}

// A stringsMoment changes whenever a field may have got its first string.
type stringsMoment struct {
	handle      *Handle
	term, count uint64
}

// stateNumbers takes a protocol.Numbers. It has no response, so unknown handles and fields are passed over.
func (c *conn) stateNumbers(m *protocol.Numbers) {
	o, err := c.lookup(m.Handle)
	if err != nil {
		return
	}
	var fields []schema.Member
	names, onlyWatch := strings.CutPrefix(m.Fields, "?")
	for name := range strings.SplitSeq(names, ",") {
		field, known := o.schema.Member(name)
		if known && !slices.Contains(fields, field) {
			fields = append(fields, field)
		}
	}
	if onlyWatch {
		o.numbers.watched.Store(&watchedFields{m.Handle, fields})
		return
	}
	o.numbers.stated.Store(&fields)
}

// appendUnlessMisread is appendBatches up to the first batch that has a number in place of a code.
func (o *opened) appendUnlessMisread(h *Handle, session host.Session, batches []host.Batch) (int, error) {
	f := &o.numbers
	if f.family == nil {
		f.family = h.registry.family(o.name)
	}
	f.family.first.gate.RLock()
	defer f.family.first.gate.RUnlock()
	if err := f.update(o.conn.ctx, h); err != nil {
		return 0, err
	}
	for _, field := range f.strings {
		if !o.meansNumbers(field) {
			continue
		}
		n, err := o.countReadable(h, field, batches)
		if n == 0 {
			return 0, err
		}
		batches = batches[:n]
	}
	n, err := o.appendBatches(h, session, batches)
	if n > 0 && batches[0].Err == nil {
		f.observe(batches[0].Rows, o.schema.Width())
	}
	if len(f.unreported) > 0 {
		o.reportCodes(batches[:n])
	}
	return n, err
}

// update finds out which fields have strings, if that may have changed.
func (f *numberFields) update(ctx context.Context, h *Handle) error {
	term, _ := h.writer.Term() // a follower refuses the append itself
	now := stringsMoment{h, term, f.family.first.count}
	if now == f.moment {
		return nil
	}
	if f.moment.handle != nil && term > f.moment.term { // another leader's strings may not be applied yet
		if err := h.writer.Settle(ctx); err != nil {
			return err
		}
	}
	isFirst := f.moment.handle == nil
	f.moment, f.strings, f.unproven = now, nil, nil
	d, err := f.family.codes.OnDemand([]stream.Info{h.Info()})
	if err != nil {
		return nil // a corrupt dictionary stops only the writers that need it
	}
	f.dictionary = d
	for _, field := range h.Schema().Members() {
		switch {
		case field.Kind.IsID() || field.Scale > 0:
		case d.Len(field.Name) > 0:
			f.strings = append(f.strings, field)
		case !d.Has(field.Name) && !slices.Contains(f.proven, field):
			f.unproven = append(f.unproven, field)
		}
	}
	f.unreported = slices.Clone(f.strings)
	if isFirst {
		f.settled = slices.Clone(f.strings)
	}
	return nil
}

func (o *opened) meansNumbers(field schema.Member) bool {
	f := &o.numbers
	if stated := f.stated.Load(); stated != nil {
		return slices.Contains(*stated, field)
	}
	return slices.Contains(f.proven, field) && !o.wasTold(field)
}

func (o *opened) wasTold(field schema.Member) bool {
	f := &o.numbers
	_, told := o.conn.told.Load(toldField{f.family, f.dictionary.OriginalName(field.Name)})
	return told
}

// countReadable returns how many batches may be appended, and why the next may not.
func (o *opened) countReadable(h *Handle, field schema.Member, batches []host.Batch) (int, error) {
	for i, b := range batches {
		refusal := codeguard.CheckNumbers(o.numbers.dictionary, field, b.Rows, o.schema.Width())
		if refusal == nil {
			continue
		}
		if b.Options.Number == 0 {
			return i, refusal
		}
		stored, err := h.writer.NewestBatch(o.conn.ctx, o.producer)
		if err != nil {
			return i, err
		}
		if b.Options.Number > stored.Newest { // a retry gets its first response
			return i, refusal
		}
	}
	return len(batches), nil
}

// observedMax records of an append are looked at, so that a field that is always 0 does not slow large batches.
const observedMax = 64

func (f *numberFields) observe(rows []byte, width int) {
	rows = rows[:min(len(rows), observedMax*width)]
	f.unproven = slices.DeleteFunc(f.unproven, func(field schema.Member) bool {
		for at := 0; at+width <= len(rows); at += width {
			if field.Kind.Int(rows[at+field.Offset:]) != 0 {
				f.proven = append(f.proven, field)
				return true
			}
		}
		return false
	})
}

// watchedFields are those whose integers may be numbers or codes, so that their client wants a report and no refusal.
type watchedFields struct {
	handle uint32
	fields []schema.Member
}

// reportCodes tells the client and the log, once for each field, of stored codes that may have been meant as numbers.
func (o *opened) reportCodes(batches []host.Batch) {
	f := &o.numbers
	f.unreported = slices.DeleteFunc(f.unreported, func(field schema.Member) bool {
		watched := f.watched.Load()
		isWatched := watched != nil && slices.Contains(watched.fields, field)
		isSuspect := f.stated.Load() == nil && !slices.Contains(f.settled, field) && !o.wasTold(field)
		if !isWatched && !isSuspect {
			return true
		}
		hasCode := func(b host.Batch) bool {
			return b.Err == nil && codeguard.CheckNumbers(f.dictionary, field, b.Rows, o.schema.Width()) != nil
		}
		if !slices.ContainsFunc(batches, hasCode) {
			return false
		}
		if isWatched {
			o.conn.out.Put(0, &protocol.Numbers{Handle: watched.handle, Fields: field.Name})
		}
		if isSuspect {
			f.settled = append(f.settled, field)
			o.conn.log.Warn("a field has got strings, and a writer's numbers in it are read as their codes",
				"stream", o.name, "field", field.Name)
		}
		return true
	})
}
