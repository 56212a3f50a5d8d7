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
	Doubts    fix.Doubts

	messages uint64 // good and bad ones
	// copies has an entry for each file that has been opened: the records that KeepCopy was called for, by their
	// number. A second reading must repeat their changes.
	copies map[*File]map[uint64]fix.Copy
}

// watch lets a decoder contribute to the checks, unless its file has done so before.
func (l *FIXLogs) watch(d *fixDecoder) {
	if copies, again := l.copies[d.r.in]; again {
		d.copies = copies
		return
	}
	if l.copies == nil {
		l.copies = map[*File]map[uint64]fix.Copy{}
	}
	l.copies[d.r.in] = map[uint64]fix.Copy{}
	d.sequences, d.mapper.Doubts, d.total = &l.Sequences, &l.Doubts, &l.messages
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

// KeepCopy makes later readings of the file repeat it if a fix.History has turned the last record into a copy.
func (r *Reader) KeepCopy() {
	d := r.fixDecoder()
	if d.report.Copy != nil && !r.in.Once {
		r.logs.copies[r.in][d.records] = *d.report.Copy
	}
}

// Skip counts the last record as a row that gives none.
func (r *Reader) Skip() { r.skipped++ }

// TagError returns the error of a tag in a FIX message.
func TagError(tag string, err error) *RowError { return &RowError{Column: tag, isTag: true, Err: err} }
