package savedkeys

import (
	"iter"
	"slices"

	"example.com/ledger/internal/format/runfile"
)

// Smaller runs are merged when they have 2²¹ keys together, or when 32 of them have 2¹⁶, 2¹¹ and so on. So a key from a
// drop of 65,536 is written twice, and 100 million are in fewer than 80 runs.
const (
	fanIn     = 32
	mergedMax = 1 << 21
)

// Due returns some of a rule's runs that are to be rewritten as one, or nil.
func Due(runs []Run, w Window, now int64) []Run {
	for size := uint32(mergedMax); size > 0; size /= fanIn {
		var smaller []Run
		var count uint32
		for _, run := range runs {
			if run.Count >= size {
				continue
			}
			smaller = append(smaller, run)
			count += run.Count
			many := len(smaller) >= fanIn && count >= size
			if many || count >= mergedMax {
				return smaller
			}
		}
	}
	for _, run := range runs {
		if run.Earliest < w.Before(w.Expired(now)) { // one key with a late ts must not keep all others
			return []Run{run}
		}
	}
	return nil
}

// Merge writes the keys of runs at another place, or the same, as one run. keep may change a key's ts and sequence
// number, or leave it out. The run has no file if its Count is 0.
func (p Place) Merge(from Place, runs []Run, keep func(Key) (Key, bool)) (Run, error) {
	count, renumbered := 0, false
	for _, run := range runs {
		count += int(run.Count)
		renumbered = renumbered || run.Renumbered
	}
	merged, err := p.writeRun(count, func(yield func(Key, error) bool) {
		for k, err := range from.merged(runs) {
			kept := true
			if err == nil {
				k, kept = keep(k)
			}
			if kept && !yield(k, err) {
				return
			}
		}
	})
	merged.Renumbered = renumbered && merged.First == 0
	return merged, err
}

// A mergeInput is a reader at one of its keys.
type mergeInput struct {
	*reader
	key  Key
	rest []byte // of its slot
	next uint32 // slot
}

// advance moves to the next key that counts, and reports whether there is one.
func (in *mergeInput) advance() (bool, error) {
	for {
		for len(in.rest) > 0 {
			in.key, in.rest = decodeKey(in.rest), in.rest[keySize:]
			if in.key.Seq < in.End {
				return true, nil
			}
		}
		if in.next == in.Slots {
			return false, nil
		}
		slot, err := in.slot(in.next)
		if err == nil {
			in.rest, err = in.keysOf(slot)
		}
		if err != nil {
			return false, err
		}
		in.next++
	}
}

// merged yields the keys of runs in order. An error ends it.
func (p Place) merged(runs []Run) iter.Seq2[Key, error] {
	return func(yield func(Key, error) bool) {
		if err := p.visitMerged(runs, yield); err != nil {
			yield(Key{}, err)
		}
	}
}

func (p Place) visitMerged(runs []Run, yield func(Key, error) bool) error {
	var inputs []*mergeInput
	for _, run := range runs {
		r, err := p.open(run, runfile.Sequential)
		if err != nil {
			return err
		}
		defer r.close()
		in := &mergeInput{reader: r}
		if more, err := in.advance(); err != nil {
			return err
		} else if more {
			inputs = append(inputs, in)
		}
	}
	for len(inputs) > 0 {
		least := 0
		for i := 1; i < len(inputs); i++ {
			if compare(inputs[i].key, inputs[least].key) < 0 {
				least = i
			}
		}
		if !yield(inputs[least].key, nil) {
			return nil
		}
		if more, err := inputs[least].advance(); err != nil {
			return err
		} else if !more {
			inputs = slices.Delete(inputs, least, least+1)
		}
	}
	return nil
}
