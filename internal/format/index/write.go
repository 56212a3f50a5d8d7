package index

import (
	"bufio"
	"errors"
	"io"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/runfile"
	"github.com/klauspost/crc32"
)

// A runWriter writes the slots of a run in order, in constant memory.
type runWriter struct {
	head
	codec         slotCodec
	offsets, data *bufio.Writer // each keeps its first error
	at            int64         // where the next slot begins
	next          uint64        // its number
	scratch       []byte
}

// syncedFrom is the number of segments from which a run is synced. A smaller one is soon built again if a power loss
// tears it, but the segments of a large one may be only in the bucket.
const syncedFrom = 256

// writeRun stores a run of the segments, with the Fields, Pairs and HashBits of h. fill puts all slots.
func (p Place) writeRun(h head, list []Segment, fill func(*runWriter) error) (*run, error) {
	segments := encodeSegments(list)
	h.Magic, h.Stream = runMagic, p.Stream
	h.First, h.End = list[0].First, list[len(list)-1].End()
	h.Segments, h.SegmentsCRC = uint32(len(list)), crc32.Checksum(segments, castagnoli)
	h.SlotBits = slotBitsFor(h.Pairs)
	start, digest := h.encode()
	path := filepath.Join(p.folder(), h.name())
	write := func(f disk.File) error {
		w := &runWriter{head: h, codec: newSlotCodec(&h, digest), at: h.offsetAt(h.slots() + 1)}
		w.offsets = bufio.NewWriter(io.NewOffsetWriter(f, 0))
		w.data = bufio.NewWriterSize(io.NewOffsetWriter(f, w.at), runfile.Sequential)
		_, _ = w.offsets.Write(append(start, segments...))
		w.putOffset()
		if err := fill(w); err != nil {
			return err
		}
		return errors.Join(w.data.Flush(), w.offsets.Flush())
	}
	if p.Awaited {
		write = disk.Awaited(write)
	}
	err := disk.Make(p.FS, path+disk.TempSuffix, len(list) >= syncedFrom, write)
	if err != nil {
		return nil, err
	}
	if err := p.FS.Rename(path+disk.TempSuffix, path); err != nil {
		return nil, err
	}
	return openRun(p.FS, p.folder(), disk.Entry{Name: h.name()}, p.Stream)
}

func (w *runWriter) putOffset() {
	_, _ = w.offsets.Write(le.AppendUint64(w.offsets.AvailableBuffer(), uint64(w.at)))
}

// put writes the slots below end. pairs has all their pairs, in order, and is overwritten.
func (w *runWriter) put(pairs []pair, end uint64) error {
	for ; w.next < end; w.next++ {
		n := countUpTo(pairs, (w.next+1)<<(64-w.SlotBits)-1)
		w.scratch = w.codec.append(w.scratch[:0], w.next, pairs[:n])
		pairs = pairs[n:]
		if _, err := w.data.Write(w.scratch); err != nil {
			return err
		}
		w.at += int64(len(w.scratch))
		w.putOffset()
	}
	return nil
}

// countUpTo returns how many of the sorted pairs are at most last, which are few.
func countUpTo(pairs []pair, last pair) (n int) {
	for step := 16; step > 0; step /= 16 {
		for n+step <= len(pairs) && pairs[n+step-1] <= last {
			n += step
		}
	}
	return n
}

// A mergeInput yields the pairs of a run with the positions that they have in the merged run.
type mergeInput struct {
	*runReader
	shift   uint64 // is added to positions
	kept    int    // the pairs of later positions are left out
	next    uint64 // slot
	decoded []pair
	taken   int // of decoded
}

// take appends the remaining pairs up to last to dst.
func (in *mergeInput) take(dst []pair, last pair) (_ []pair, err error) {
	for {
		rest := in.decoded[in.taken:]
		n := countUpTo(rest, last)
		dst = in.moved(dst, rest[:n])
		if n < len(rest) {
			in.taken += n
			return dst, nil
		}
		in.decoded, in.taken = in.decoded[:0], 0
		if in.next == in.slots() {
			return dst, nil
		}
		if in.decoded, err = in.slot(in.decoded, in.next, allHashes); err != nil {
			return nil, err
		}
		in.next++
	}
}

// moved appends the pairs of the kept segments to dst, with their new positions. In its caller, the loop would lose its
// registers.
//
//go:noinline
func (in *mergeInput) moved(dst, pairs []pair) []pair {
	n, kept, shift := len(dst), in.kept, in.shift
	dst = slices.Grow(dst, len(pairs))[:n+len(pairs)]
	for _, p := range pairs {
		if dst[n] = p + shift; positionOf(p) < kept {
			n++
		}
	}
	return dst[:n]
}

// mergeStepBits makes a merge sort the pairs of 16 slots at a time, which fit in the processor's cache.
const mergeStepBits = 4

// merge writes one run of those segments of consecutive runs that end by end. It returns nil if there are none.
// An error of pause ends it.
func (p Place) merge(runs []*run, end uint64, pause func() error) (*run, error) {
	h := head{Fields: ^Fields(0), HashBits: runs[0].HashBits}
	var inputs []*mergeInput
	var all []Segment
	for _, r := range runs {
		in, err := r.open(runfile.Sequential)
		if err != nil {
			return nil, err
		}
		defer in.close()
		list, err := in.segments()
		if err != nil {
			return nil, err
		}
		for len(list) > 0 && list[len(list)-1].End() > end {
			list = list[:len(list)-1]
		}
		inputs = append(inputs, &mergeInput{runReader: in, shift: uint64(len(all)), kept: len(list)})
		all = append(all, list...)
		h.Fields &= r.Fields
		h.Pairs += r.Pairs
	}
	if len(all) == 0 {
		return nil, nil
	}
	return p.writeRun(h, all, func(w *runWriter) (err error) {
		var pairs []pair
		var sorted sorter
		shared := w.SlotBits - min(w.SlotBits, mergeStepBits)
		for step := range uint64(1) << shared {
			if err := pause(); err != nil {
				return err
			}
			pairs = pairs[:0]
			for _, in := range inputs {
				if pairs, err = in.take(pairs, (step+1)<<(64-shared)-1); err != nil {
					return err
				}
			}
			distinct := sorted.distinct(pairs, shared, p.pace())
			if err := w.put(distinct, (step+1)<<(w.SlotBits-shared)); err != nil {
				return err
			}
		}
		return nil
	})
}
