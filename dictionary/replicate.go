package dictionary

import (
	"cmp"
	"encoding/hex"
	"fmt"

	"example.com/ledger/internal/jsonfile"
)

// replicate gives texts of a field numbers in the content of a dictionary's file, nil for none, as
// an entry of a cluster's log says: all of them or, with an error, none. highest is what the field
// can hold. Nodes of any release must come to the same, and Composed goes by a table that may
// change: texts are compared by their bytes here, and composed before. details widen the scales
// and set the ticks of the entries with the same texts.
func replicate(content []byte, id [16]byte, field string, texts []string,
	highest uint64, details ...Entry) (next []byte, numbers []uint64, err error) {
	f := file{Version: 1, Stream: hex.EncodeToString(id[:])}
	if content != nil {
		if err := jsonfile.Decode(File, content, &f); err != nil {
			return nil, nil, err
		}
	}
	if f.Fields == nil {
		f.Fields = map[string][]Entry{}
	}
	list := f.Fields[field]
	known := make(map[string]uint64, len(list)+len(texts))
	for i, e := range list {
		known[e.Text] = uint64(i + 1)
	}
	closed := false
	for _, name := range f.Closed {
		closed = closed || name == field
	}
	numbers = make([]uint64, len(texts))
	for i, text := range texts {
		n, ok := known[text]
		if !ok {
			if err := check(text); err != nil {
				return nil, nil, err
			}
			if n = uint64(len(list)) + 1; closed {
				return nil, nil, fmt.Errorf("%w: %q is none of %s's", ErrClosed, text, field)
			} else if n > highest {
				return nil, nil, fmt.Errorf("%s holds numbers up to %d, and each has a text", field, highest)
			}
			list = append(list, Entry{Text: text})
			known[text] = n
		}
		numbers[i] = n
	}
	changed, err := applyDetails(list, known, details)
	if err != nil {
		return nil, nil, err
	}
	if !changed && len(list) == len(f.Fields[field]) {
		return content, numbers, nil
	}
	f.Fields[field] = list
	next, err = jsonfile.Encode(f)
	return next, numbers, err
}

// applyDetails merges scales and ticks into list. codes has the code of each string in list.
func applyDetails(list []Entry, codes map[string]uint64, details []Entry) (changed bool, err error) {
	for _, d := range details {
		n, ok := codes[d.Text]
		if !ok {
			return false, fmt.Errorf("%q has no code", d.Text)
		}
		old := list[n-1]
		if old.Tick != "" && d.Tick != "" && old.Tick != d.Tick {
			return false, fmt.Errorf("%s has the tick %s, not %s", d.Text, old.Tick, d.Tick)
		}
		list[n-1] = Entry{Text: old.Text, PxScale: max(old.PxScale, d.PxScale),
			QtyScale: max(old.QtyScale, d.QtyScale), Tick: cmp.Or(old.Tick, d.Tick)}
		changed = changed || list[n-1] != old
	}
	return changed, nil
}
