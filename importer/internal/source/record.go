package source

import (
	"encoding/binary"

	"example.com/ledger/schema"
)

// record fills rec from a row's cells.
func (r *Reader) record(rec []byte, cells []string) *RowError {
	if change := r.changeOf(cells); change != nil {
		return r.recordChange(rec, cells, change)
	}
	if wrong := r.convert(rec, cells); wrong != nil {
		return wrong
	}
	if r.takeCoinFee != nil {
		if wrong := r.takeCoinFee(rec, cells); wrong != nil {
			return wrong
		}
	}
	if r.steps != nil {
		if err := r.steps.See(rec); err != nil {
			return &RowError{Column: r.columnOf("px"), Err: err}
		}
	}
	return nil
}

func (r *Reader) recordChange(rec []byte, cells []string, change *boundChange) *RowError {
	if wrong := r.convertWith(rec, cells, change.bindings); wrong != nil || change.Direction != Close {
		return wrong
	}
	if err := r.setSide(rec); err != nil {
		return &RowError{Err: err}
	}
	return nil
}

// convert gives each field of rec the value of its binding, or else its default.
func (r *Reader) convert(rec []byte, cells []string) *RowError {
	return r.convertWith(rec, cells, r.bindings)
}

func (r *Reader) convertWith(rec []byte, cells []string, bindings []binding) *RowError {
	copy(rec, r.blank)
	typed, _ := r.table.(*columnarTable)
	json, _ := r.table.(*jsonTable)
	for i := range bindings {
		b := &bindings[i]
		var v int64
		var err error
		text, other := "", ""
		exact := false
		switch {
		case b.from < 0 || b.same >= 0:
		case typed == nil || b.from >= r.fileColumns:
			if text = cells[b.from]; b.instead != nil {
				b, err = b.choose(cells)
				text = cells[b.from]
			}
			if json != nil {
				r.env.unquoted = b.from < r.fileColumns && json.pick.Numbers()[b.from]
			}
		default:
			in := &typed.inputs[i]
			if exact = in.shortcut != nil && in.exact[typed.at]; exact {
				v = in.values[typed.at]
			} else {
				text, err = in.text(typed.at)
			}
		}
		if b.other >= 0 {
			other = cells[b.other]
		}
		switch {
		case exact, err != nil:
		case b.same >= 0:
			v = r.values[b.same]
		case b.empty && text == "":
			v = b.emptyValue
		default:
			v, err = b.convert(text, other)
		}
		if b.rule.adds && err == nil {
			v, err = addTerm(r.values[i-1], v)
		}
		r.values[i] = v
		switch {
		case err != nil:
		case b.wordAt > 0:
			binary.LittleEndian.PutUint64(rec[b.wordAt:], uint64(v))
		case b.field == timeField:
			schema.PutTime(rec, v)
		default:
			err = r.schema.PutBits(rec, b.field, v)
		}
		if err != nil {
			if typed != nil {
				err = typed.inputs[i].advise(err, b.rule.To)
			}
			return &RowError{Column: b.rule.From, Text: text, Err: err}
		}
	}
	return nil
}

func (r *Reader) columnOf(field string) string {
	for _, b := range r.bindings {
		if b.rule.To == field {
			return b.rule.From
		}
	}
	return ""
}
