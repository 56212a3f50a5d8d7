package savedkeys

import (
	"errors"
	"io"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/runfile"
	"github.com/klauspost/crc32"
)

// A reader checks all that it reads of a run.
type reader struct {
	Run
	path        string
	whole       []byte       // nil unless the run is in memory
	mapping     disk.Mapping // may be nil
	file        disk.File    // nil if the run is in memory, or missing
	ahead       int64
	slots, keys runfile.Window
}

// open returns a reader for a pass over the run, or with an ahead of 0 for lookups. After an error, the reader fails
// all reads.
func (p Place) open(run Run, ahead int64) (*reader, error) {
	r := &reader{Run: run, path: p.path(run.Name()), whole: run.image, ahead: ahead}
	if r.whole == nil && ahead == 0 {
		r.mapping = runfile.Map(p.FS, r.path, run.Size())
		if r.mapping != nil {
			r.whole = r.mapping.Bytes()
		}
	}
	if r.whole != nil {
		r.slots, r.keys = runfile.Whole(r.whole), runfile.Whole(r.whole)
		return r, nil
	}
	var err error
	r.file, err = p.openFile(run)
	return r, err
}

func (r *reader) close() {
	runfile.Unmap(r.mapping)
	if r.file != nil {
		_ = r.file.Close() // it was only read
	}
}

func (r *reader) bytes(w *runfile.Window, from, to int64) ([]byte, error) {
	b, err := w.Bytes(r.file, from, to, r.ahead)
	if errors.Is(err, io.EOF) {
		return nil, corrupt(r.path, from)
	}
	return b, err
}

func (r *reader) slot(slot uint32) ([]byte, error) {
	at := r.slotAt(slot)
	b, err := r.bytes(&r.slots, at, at+slotSize)
	if err == nil && le.Uint32(b[slotCRCAt:]) != r.slotCRC(slot, b) {
		return nil, corrupt(r.path, at)
	}
	return b, err
}

// keysOf returns the encoded keys of a slot.
func (r *reader) keysOf(slot []byte) ([]byte, error) {
	first, count := le.Uint32(slot[firstAt:]), le.Uint32(slot[countAt:])
	if count == 0 {
		return nil, nil
	}
	if first > r.Count || count > r.Count-first {
		return nil, corrupt(r.path, -1)
	}
	b, err := r.bytes(&r.keys, keyAt(first), keyAt(first+count))
	if err == nil && le.Uint32(slot[keysCRCAt:]) != crc32.Checksum(b, castagnoli) {
		return nil, corrupt(r.path, keyAt(first))
	}
	return b, err
}

func (r *reader) usedAfter(hash uint64, after int64) (bool, error) {
	slot, err := r.slot(r.slotOf(hash))
	if err != nil {
		return false, err
	}
	var absent byte
	for word := range filterWords {
		at, mask := filterBit(hash, word)
		absent |= mask &^ slot[at]
	}
	if absent != 0 {
		return false, nil
	}
	keys, err := r.keysOf(slot)
	for ; len(keys) > 0; keys = keys[keySize:] {
		if k := decodeKey(keys); k.Hash == hash && k.Time > after && k.Seq < r.End {
			return true, nil
		}
	}
	return false, err
}

// A Lookup searches the runs of one rule. The zero value has none. One goroutine at a time may use it.
type Lookup struct {
	readers []*reader
	touched byte // keeps the compiler from removing the loads of touch
}

// Use makes the lookup search these runs, and keeps those open that it has. After disk.ErrCorrupt it can be used, and
// fails where it needs a missing run.
func (l *Lookup) Use(p Place, runs []Run) (damage error) {
	old := Lookup{readers: l.readers}
	defer old.Close()
	l.readers = nil
	for _, run := range runs {
		i := slices.IndexFunc(old.readers, func(r *reader) bool { return r.ID == run.ID && r.mapping != nil })
		if i >= 0 {
			old.readers[i].Run = run
			l.readers = append(l.readers, old.readers[i])
			old.readers = slices.Delete(old.readers, i, i+1)
			continue
		}
		r, err := p.open(run, 0)
		if errors.Is(err, disk.ErrCorrupt) {
			damage = err
		} else if err != nil {
			return err
		}
		l.readers = append(l.readers, r)
	}
	return damage
}

// Close frees the runs.
func (l *Lookup) Close() {
	for _, r := range l.readers {
		r.close()
	}
	l.readers = nil
}

// IsEmpty reports whether there are no runs.
func (l *Lookup) IsEmpty() bool { return len(l.readers) == 0 }

// UsedAfter reports whether a hash is saved with a ts after a time. If corruption hides that, the error is
// disk.ErrCorrupt or disk.ErrFault.
func (l *Lookup) UsedAfter(hash uint64, after int64) (used bool, err error) {
	err = disk.Guard(func() (failure error) {
		l.touch(hash, after)
		for _, r := range l.readers {
			if r.Latest <= after {
				continue
			}
			if used, err = r.usedAfter(hash, after); used {
				return nil
			} else if err != nil {
				failure = err
			}
		}
		return failure
	})
	return used, err
}

// touch loads the slots of a hash in one short loop, so that the processor waits for all of them at once.
func (l *Lookup) touch(hash uint64, after int64) {
	for _, r := range l.readers {
		if at := r.slotAt(r.slotOf(hash)); r.Latest > after && at < int64(len(r.whole)) {
			l.touched ^= r.whole[at]
		}
	}
}
