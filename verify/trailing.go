package verify

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"example.com/ledger/internal/format/journal"
)

// trailing describes what follows the last frame of the replay.
func (w *journalWalk) trailing() {
	s := w.scan
	kind, why := w.hole()
	from, to := s.End, max(s.End, s.TrailingEnd())
	if s.Durable > s.End {
		to = max(to, s.Durable)
	}
	if next, ok := w.facts.stranded.Next(from); ok && next > from {
		to = min(to, next)
	}
	unread := func(next int64) {
		r := Range{Length: next - w.end(), Meaning: "unreadable", Class: Data, Check: Bad,
			kind: kind, Detail: why, from: from, to: to}
		if kind == "" {
			r.Class, r.Check = Free, None
		}
		w.put(r)
		kind = "" // said once
	}
	for _, x := range w.orphans() {
		unread(x.off)
		if x.mark {
			w.mark(x.off)
		} else {
			w.frame(x.frame)
		}
	}
	if kind != "" {
		w.put(Range{Meaning: "end of frames", Class: Data, Check: Bad, kind: kind,
			Detail: why, from: from, to: to})
	}
	w.put(Range{Length: int64(len(w.data)) - w.end(), Meaning: "space", Class: Free, Check: None})
}

// hole reports whether the place where the replay stops is damage, and of what
// kind: records below it were durable, or good frames or marks follow it
// and no sync of a batch can explain them, as on a Commit stream it does.
func (w *journalWalk) hole() (kind, why string) {
	s := w.scan
	switch {
	case w.facts.covered.Covers(s.End, max(s.End+1, s.TrailingEnd(), s.Durable)):
		return "", "" // named as lost, or sealed
	case s.Durable > s.End:
		return KindLost, fmt.Sprintf("records below %d were durable", s.Durable)
	case s.Header.Mode == modeCommit, s.Header.Mode == modeReplicated:
		return "", ""
	case len(s.Trailing) > 0 || len(w.trailingMarks()) > 0:
		return KindHole, "valid frames or marks follow it"
	}
	return "", ""
}

// An orphan is a good frame or mark after the stop.
type orphan struct {
	off   int64
	mark  bool
	frame journal.Frame
}

func (w *journalWalk) orphans() []orphan {
	var all []orphan
	for _, f := range w.scan.Trailing {
		all = append(all, orphan{off: f.Offset, frame: f})
	}
	for _, off := range w.trailingMarks() {
		all = append(all, orphan{off: off, mark: true})
	}
	slices.SortFunc(all, func(a, b orphan) int { return cmp.Compare(a.off, b.off) })
	return all
}

// trailingMarks returns the offsets of the good marks after the stop, the one at
// the stop not counted, that are in no frame.
func (w *journalWalk) trailingMarks() []int64 {
	s := w.scan
	off := s.Stop
	if s.StopKind >= 0 {
		off += journal.FrameSize
	}
	return marks(s, off)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// marks returns the offsets of the good marks from off on that are in none of
// the trailing frames.
func marks(s *journal.Scan, off int64) []int64 {
	var out []int64
	data, frames := s.Data, s.Trailing
	seed := crc32.Checksum(binary.LittleEndian.AppendUint64(nil, s.Header.Salt), castagnoli)
	for off+journal.FrameSize <= int64(len(data)) {
		for len(frames) > 0 && frames[0].Offset < off {
			frames = frames[1:]
		}
		if len(frames) > 0 && frames[0].Offset == off {
			off += journal.FrameSize + int64(len(s.Payload(frames[0])))
			continue
		}
		b := data[off : off+journal.FrameSize]
		kind := binary.LittleEndian.Uint32(b[4:])
		if (kind == journal.KindMark<<28 || kind == journal.KindClosing<<28) &&
			crc32.Update(seed, castagnoli, b[4:]) == binary.LittleEndian.Uint32(b) {
			out = append(out, off)
			off += journal.FrameSize
			continue
		}
		off += 8
	}
	return out
}
