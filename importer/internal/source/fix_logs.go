package source

import (
	"errors"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/importer/internal/fix"
)

var errNoFIX = errors.New("there is no FIX message: no text begins with 8=FIX and a version")

// IsFIX reports whether the preset reads FIX logs.
func (p Preset) IsFIX() bool { return p.protocol != nil && p.protocol.isFIX }

// MapsNumbersTo reports whether a rule fills a field from a column, and not with its text.
func (p Preset) MapsNumbersTo(field string) bool {
	return slices.ContainsFunc(p.Rules, func(r Rule) bool {
		return r.To == field && r.From != "" && r.As.about != Text().about
	})
}

// FIXLogs is what the readers of all logs of one import share. Only the first reading of a file adds to it.
type FIXLogs struct {
	// Memory returns what the stream with this dictionary remembers of earlier imports.
	Memory func(*dictionary.Dictionary, Preset) (*fix.Memory, error)

	Sequences fix.Sequences
	Notes     fix.Notes

	messages uint64                   // good and bad ones
	changes  map[*File]*recordChanges // of each file that has been opened
}

// recordChanges has what a fix.History has made of a file's records, by their number. A second reading repeats it.
type recordChanges struct {
	made   map[uint64]fix.Change
	states []uint64 // ascending
}

func (c *recordChanges) apply(d *fixDecoder, rec []byte) {
	if _, isState := slices.BinarySearch(c.states, d.records); isState {
		d.mapper.KeepState(rec, &d.report)
	}
	if change, isChanged := c.made[d.records]; isChanged {
		change.Apply(d.mapper.Layout, rec)
	}
}

// watch lets a decoder contribute to the checks, unless its file has done so before.
func (l *FIXLogs) watch(d *fixDecoder) {
	if changes, again := l.changes[d.r.in]; again {
		d.changes = changes
		return
	}
	if l.changes == nil {
		l.changes = map[*File]*recordChanges{}
	}
	l.changes[d.r.in] = &recordChanges{made: map[uint64]fix.Change{}}
	d.sequences, d.mapper.Notes, d.total = &l.Sequences, &l.Notes, &l.messages
	l.Sequences.BeginFile()
}

// Check refuses the logs as a whole, once all are read.
func (l *FIXLogs) Check() error {
	if l.messages == 0 {
		return errNoFIX
	}
	return nil
}

func (r *Reader) fixDecoder() *fixDecoder { return r.decoder.(*fixDecoder) }

// FIXLayout returns the places of the fields in the records of a FIX log.
func (r *Reader) FIXLayout() *fix.Layout { return r.fixDecoder().mapper.Layout }

// FIXReport returns what the last record's report says beyond that record.
func (r *Reader) FIXReport() *fix.Report { return &r.fixDecoder().report }

// KeepChanges makes later readings of the file repeat what a fix.History has changed in the last record.
func (r *Reader) KeepChanges() {
	if r.in.Once {
		return
	}
	d := r.fixDecoder()
	if d.report.Change != nil {
		r.logs.changes[r.in].made[d.records] = *d.report.Change
	}
	if d.report.StateOnly {
		changes := r.logs.changes[r.in]
		changes.states = append(changes.states, d.records)
	}
}

// Skip counts the last record as a row that gives none.
func (r *Reader) Skip() { r.skipped++ }

// TagError returns the error of a tag in a FIX message.
func TagError(tag string, err error) *RowError { return &RowError{Column: tag, isTag: true, Err: err} }
