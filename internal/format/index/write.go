package index

import (
	"bufio"
	"cmp"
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
}

// writtenAtOnce is large, because the system takes less time for each byte of a large write.
const writtenAtOnce = 512 << 10

// syncedFrom is the number of segments from which a run is synced. A smaller one is soon built again if a power loss
// tears it, but the segments of a large one may be only in the bucket.
const syncedFrom = 256

// writeRun stores a run of the segments, with the Fields, Pairs and HashBits of h, and the pairs of the inputs.
func (p Place) writeRun(h head, list []Segment, inputs []input, pause func() error) (*run, error) {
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
		w.data = bufio.NewWriterSize(io.NewOffsetWriter(f, w.at), int(min(writtenAtOnce, pairBytesMax*h.Pairs)))
		_, _ = w.offsets.Write(append(start, segments...))
		w.putOffset(w.at)
		if err := w.fill(inputs, p.pace(), pause); err != nil {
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

func (w *runWriter) putOffset(at int64) {
	_, _ = w.offsets.Write(le.AppendUint64(w.offsets.AvailableBuffer(), uint64(at)))
}

// An input is a segment or a run whose pairs go into a new run.
type input struct {
	bits       uint8 // the top ones of a hash, which choose a part
	appendPart func(dst []pair, part uint64) ([]pair, error)
	wide       []pair // a part that spans several steps
}

// appendStep appends the pairs whose top bits, which are so many, have the value step. Each step follows the last.
func (in *input) appendStep(dst []pair, step uint64, bits uint8) (_ []pair, err error) {
	if in.bits >= bits {
		for part := step << (in.bits - bits); part < (step+1)<<(in.bits-bits) && err == nil; part++ {
			dst, err = in.appendPart(dst, part)
		}
		return dst, err
	}
	if steps := uint64(1) << (bits - in.bits); step%steps == 0 {
		in.wide, err = in.appendPart(in.wide[:0], step/steps)
	}
	for _, p := range in.wide {
		if p>>(64-bits) == step {
			dst = append(dst, p)
		}
	}
	return dst, err
}

// stepSlotBits makes a step fill 32 slots, which fit in the processor's cache, unless all inputs have larger parts.
const stepSlotBits = 5

// fill writes all slots. An error of pause ends it.
func (w *runWriter) fill(inputs []input, pace pace, pause func() error) (err error) {
	finest := slices.MaxFunc(inputs, func(a, b input) int { return cmp.Compare(a.bits, b.bits) })
	bits := min(finest.bits, w.SlotBits-min(w.SlotBits, stepSlotBits))
	ends := make([]uint32, 1<<(w.SlotBits-bits))
	var pairs []pair
	var slots []byte
	for step := range uint64(1) << bits {
		if err := pause(); err != nil {
			return err
		}
		pairs = pairs[:0]
		for i := range inputs {
			if pairs, err = inputs[i].appendStep(pairs, step, bits); err != nil {
				return err
			}
		}
		slots = w.codec.encode(slots, pairs, step*uint64(len(ends)), ends)
		if _, err := w.data.Write(slots); err != nil {
			return err
		}
		for _, end := range ends {
			w.putOffset(w.at + int64(end))
		}
		w.at += int64(len(slots))
		pace(len(pairs))
	}
	return nil
}

// inputOf returns the pairs of a run's first segments, with positions that begin at shift.
func inputOf(in *runReader, segments, shift int) input {
	isCut := func(p pair) bool { return positionOf(p) >= segments }
	return input{bits: in.SlotBits, appendPart: func(dst []pair, slot uint64) ([]pair, error) {
		all, err := in.slot(dst, slot)
		if err != nil {
			return nil, err
		}
		added := all[len(dst):]
		if segments < int(in.Segments) {
			added = slices.DeleteFunc(added, isCut)
		}
		for i := range added {
			added[i] += uint64(shift)
		}
		return all[:len(dst)+len(added)], nil
	}}
}

// merge writes one run of those segments of consecutive runs that end by end. It returns nil if there are none.
// An error of pause ends it.
func (p Place) merge(runs []*run, end uint64, pause func() error) (*run, error) {
	h := head{Fields: ^Fields(0), HashBits: runs[0].HashBits}
	var inputs []input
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
		inputs = append(inputs, inputOf(in, len(list), len(all)))
		all = append(all, list...)
		h.Fields &= r.Fields
		h.Pairs += r.Pairs
	}
	if len(all) == 0 {
		return nil, nil
	}
	return p.writeRun(h, all, inputs, pause)
}
