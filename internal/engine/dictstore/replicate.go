package dictstore

import (
	"cmp"
	"fmt"

	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
)

// Replicate gives texts of a field numbers as an entry of a cluster's log says: all of them or, with an
// error, none. highest is what the field can hold, and sizeMax the size as JSON beyond which t does not
// grow. Nodes of any release must come to the same, and dictionary.Composed goes by a table that may
// change: texts are compared by their bytes here, and composed before. details widen the scales
// and set the ticks of the entries with the same texts. changed has the new and the changed codes.
func Replicate(t *dictfile.Table, field string, texts []string, highest uint64, sizeMax int64,
	details []dictfile.Entry) (numbers, changed []uint64, err error) {
	_, existed := t.Fields[field]
	before, list := metafile.DictionarySize(t), t.List(field)
	known, replaced := list.Len(), map[uint64]dictfile.Entry{}
	list.ForgetChanges()
	if numbers, err = addExactly(t, field, texts, highest); err == nil {
		err = applyDetails(list, details, replaced)
	}
	if size := metafile.DictionarySize(t); err == nil && list.Len() > 0 && size > max(sizeMax, before) {
		err = fmt.Errorf("the stream's dictionary would have more than %d bytes; %s", sizeMax, dictfile.Remedy)
	}
	if err != nil {
		for code, e := range replaced {
			list.Set(code, e)
		}
		list.Truncate(known)
	}
	if !existed && list.Len() == 0 {
		delete(t.Fields, field)
	}
	if err != nil {
		return nil, nil, err
	}
	return numbers, list.Changes(), nil
}

func addExactly(t *dictfile.Table, field string, texts []string, highest uint64) ([]uint64, error) {
	list, numbers := t.Fields[field], make([]uint64, len(texts))
	for i, text := range texts {
		if numbers[i] = list.Find(text); numbers[i] != 0 {
			continue
		}
		switch err := CheckText(text); {
		case err != nil:
			return nil, err
		case t.Closed[field]:
			return nil, fmt.Errorf("%w: %q is none of %s's", ErrClosed, text, field)
		case uint64(list.Len()) >= highest:
			return nil, Full(field, highest)
		}
		numbers[i] = list.Add(dictfile.Entry{Text: text})
	}
	return numbers, nil
}

// applyDetails merges scales and ticks into list, and keeps the entries that it replaces.
func applyDetails(list *dictfile.List, details []dictfile.Entry, replaced map[uint64]dictfile.Entry) error {
	for _, d := range details {
		n := list.Find(d.Text)
		if n == 0 {
			return fmt.Errorf("%q has no code", d.Text)
		}
		old := list.Entry(n)
		if old.Tick != "" && d.Tick != "" && old.Tick != d.Tick {
			return fmt.Errorf("%s has the tick %s, not %s", d.Text, old.Tick, d.Tick)
		}
		e := dictfile.Entry{Text: old.Text, PxScale: max(old.PxScale, d.PxScale),
			QtyScale: max(old.QtyScale, d.QtyScale), Tick: cmp.Or(old.Tick, d.Tick)}
		if e == old {
			continue
		}
		if _, again := replaced[n]; !again {
			replaced[n] = old
		}
		list.Set(n, e)
	}
	return nil
}
