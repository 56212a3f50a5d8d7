package source

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/engine/codetext"
)

const rawTextAdvice = "it looks like the output of --raw-values, which has prices without their point and codes " +
	"for strings; import an export without that flag, or use append --raw-values with the same schema and dictionary"

// A rawWatch recognizes the text that --raw-values prints, which has integers for times, decimals and
// strings. Another program may write the same bytes, so it refuses an input only if the first row has a
// dictionary code, or if all of it has integers for prices beside seq or beside integers for strings.
type rawWatch struct {
	seq            int // the column that marks a listing, or -1
	ts             *binding
	scaled, coded  []*binding // the fields that such a text would fill wrongly
	integerColumns []int      // of all those bindings
	matched        bool       // all rows so far, and at least one
	isSuspect      bool       // nothing so far shows that another program has written the input
}

// newRawWatch returns nil if the input cannot be such a text, or would be read correctly anyway.
func (r *Reader) newRawWatch() *rawWatch {
	columns := r.table.columns()
	w := &rawWatch{seq: slices.Index(columns, seqColumn)}
	_, csv := r.table.(*csvTable)
	_, json := r.table.(*jsonTable)
	if !csv && !json {
		return nil
	}
	if csv && !codetext.IsListing(columns[0]) {
		w.seq = -1
	}
	for i := range r.bindings {
		b := &r.bindings[i]
		switch as := b.rule.As; {
		case b.from < 0, b.id != nil:
			continue
		case b.field == timeField:
			w.ts = b
		case as.about == Text().about, as.isDefault() && r.env.dict.Has(b.rule.To):
			w.coded = append(w.coded, b)
		case as.isDefault() && r.schema.Field(b.field).Scale > 0:
			w.scaled = append(w.scaled, b)
		default:
			continue
		}
		w.integerColumns = append(w.integerColumns, b.from)
	}
	if w.ts == nil || w.ts.rule.From != "ts" || len(w.scaled)+len(w.coded) == 0 {
		return nil
	}
	hasMark := w.seq >= 0 || len(w.coded) > 0
	w.isSuspect = hasMark && len(w.scaled) > 0 && w.ts.rule.As.isDefault()
	return w
}

// end returns an error if the whole input may be a raw listing. One price with a point
// would have shown that it is not, so this cannot be decided earlier.
func (w *rawWatch) end() error {
	if !w.matched || !w.isSuspect {
		return nil
	}
	return fmt.Errorf("it has only integers in ts and %s: %s; if another program wrote "+
		"it, give the unit of ts with --time-format", w.scaled[0].rule.From, rawTextAdvice)
}

// watchRaw examines a row before it is converted, and ends the watch at one that --raw-values cannot print.
func (r *Reader) watchRaw(cells []string) error {
	w := r.raw
	other := func(column int) bool { return !codetext.IsDigits(strings.TrimPrefix(cells[column], "-")) }
	listing := w.seq >= 0 && cells[w.seq] != "" // --columns may have omitted seq
	if !listing && len(w.scaled) == 0 || slices.ContainsFunc(w.integerColumns, other) {
		r.raw = nil
		return nil
	}
	hasMark := listing || len(w.coded) > 0
	w.isSuspect = w.isSuspect && hasMark && !isUnixSeconds(cells[w.ts.from])
	first := !w.matched
	w.matched = true
	if !first || !w.ts.rule.As.isDefault() {
		return nil
	}
	if !listing && isUnixSeconds(cells[w.ts.from]) {
		return nil // no stream counts seconds
	}
	for _, b := range w.coded {
		text, size := cells[b.from], r.env.dict.Len(b.rule.To)
		if size == 0 && listing && len(w.scaled) > 0 {
			size = 1 // the code of a stream's first string
		}
		code, err := strconv.Atoi(text)
		if err != nil || code < 1 || code > size || text[0] == '0' {
			continue
		}
		if _, known := r.env.dict.Number(b.rule.To, text); !known {
			return fmt.Errorf("%s is %s, and ts is a number: %s; if another program wrote it, give the unit of ts "+
				"with --time-format", b.rule.From, text, rawTextAdvice)
		}
	}
	return nil
}

// isUnixSeconds reports whether text is a time between 2000 and 2100 in seconds.
func isUnixSeconds(text string) bool {
	const year2000, year2100 = 946684800, 4102444800
	n, err := strconv.ParseInt(text, 10, 64)
	return err == nil && n >= year2000 && n < year2100
}
