package query

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/klauspost/crc32"

	"example.com/ledger/stream"
)

// A markedPrefix names the records of a snapshot before End by their content. It names each segment by itself, so that
// it can still recognize the others after a drop.
type markedPrefix struct {
	markedEnds
	segments []markedSegment // those before Sealed
	hidden   set             // the numbers of the gaps, and of the records that a base replaces; it is not saved
}

type markedEnds struct {
	Sealed, End stream.Seq
	Rows        uint32     // the checksum of the records from Sealed on
	Rest        uint32     // that of the gaps, the substitutes and the base
	Cut         stream.Seq // the end of the base, or 0
}

// A markedSegment identifies the content of a sealed segment.
type markedSegment struct {
	First, End stream.Seq
	Tag, CRC   uint32
}

// A markedBase describes what stands for the dropped records of a snapshot. The zero value is for nothing.
type markedBase struct {
	cut      stream.Seq // its end
	facts    string     // tell it from other bases, together with its substitutes
	replaced set        // the records that its substitutes hide
	// concerned returns the records whose meaning may depend on the base, besides those that are linked to them.
	concerned func() set
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sealedPrefix describes a snapshot up to its first record in memory.
func sealedPrefix(v *stream.Snapshot, base markedBase) (markedPrefix, error) {
	stored := streamAPI.Snapshots().Stored(v)
	defer stored.Close()
	p := markedPrefix{Sealed: stored.Oldest()}
	for part, err := range stored.Outline(stored.Oldest(), stored.End()) {
		if gap, isGap := errors.AsType[*stream.DroppedError](err); isGap {
			p.Sealed = min(gap.To, stored.End())
			continue
		}
		if err != nil {
			return p, err
		}
		h, isSealed := part.Header()
		if !isSealed {
			break
		}
		p.Sealed, p.segments = part.End, append(p.segments, markedSegment{part.First, part.End, h.Tag, h.CRC})
	}
	p.End = p.Sealed
	return p, p.describeBase(v, base)
}

// describeBase sets the ranges that a snapshot lacks or that its base replaces, and a checksum of the base and its
// saved records.
func (p *markedPrefix) describeBase(v *stream.Snapshot, base markedBase) error {
	next := stream.Seq(0)
	for _, s := range slices.Concat(p.segments, []markedSegment{{First: p.Sealed}}) {
		if s.First > next {
			p.hidden = append(p.hidden, span{uint64(next), uint64(s.First) - 1})
		}
		next = s.End
	}
	p.Cut, p.hidden = base.cut, p.hidden.or(base.replaced)
	p.Rest = crc32.Checksum(fmt.Appendln(nil, base.facts, p.hidden), castagnoli)
	for _, s := range p.hidden {
		for part, err := range v.Outline(stream.Seq(s.lo), stream.Seq(s.hi+1)) {
			if err != nil { // a gap
				continue
			}
			if p.Rest, err = checksumOfRows(p.Rest, v, part.First, part.End); err != nil {
				return err
			}
		}
	}
	return nil
}

// complete extends the result of sealedPrefix to the end of its snapshot. The snapshot begins with earlier, which saves
// reading some rows again.
func (p *markedPrefix) complete(v *stream.Snapshot, earlier markedPrefix) (err error) {
	if earlier.Sealed == p.Sealed && earlier.End > p.End {
		p.End, p.Rows = earlier.End, earlier.Rows
	}
	stored := streamAPI.Snapshots().Stored(v)
	defer stored.Close()
	p.Rows, err = checksumOfRows(p.Rows, stored, p.End, v.End())
	p.End = v.End()
	return err
}

// beginsIn reports whether a snapshot has no other record before p.End than those of p, and has lost no later record
// since. now is the snapshot's sealedPrefix.
func (p markedPrefix) beginsIn(v *stream.Snapshot, now markedPrefix) bool {
	hidesNewer := len(now.hidden.from(uint64(p.End))) > 0
	if p.End > v.End() || p.Cut > now.Cut || p.Sealed > now.Sealed || (hidesNewer && now.hasOtherBase(p)) {
		return false
	}
	for _, s := range now.segments {
		if s.First < p.Sealed && !p.has(s) {
			return false
		}
	}
	stored := streamAPI.Snapshots().Stored(v)
	defer stored.Close()
	sum, err := checksumOfRows(0, stored, p.Sealed, p.End)
	return err == nil && sum == p.Rows
}

func (p markedPrefix) has(s markedSegment) bool {
	i := sort.Search(len(p.segments), func(i int) bool { return p.segments[i].First >= s.First })
	return i < len(p.segments) && p.segments[i] == s
}

// hasOtherBase reports whether records were dropped between two prefixes, or whether their bases differ.
func (p markedPrefix) hasOtherBase(earlier markedPrefix) bool { return p.Rest != earlier.Rest }

// checksumOfRows continues a checksum with the records [from, end).
func checksumOfRows(sum uint32, v *stream.Snapshot, from, end stream.Seq) (uint32, error) {
	const rowsAtOnce = 128 // so many stay in the processor's cache
	var rows []byte
	for b, err := range v.Range(from, end) {
		for from := 0; err == nil && from < b.Len(); from += rowsAtOnce {
			rows, err = b.Segment().Rows(rows[:0], from, min(from+rowsAtOnce, b.Len()))
			sum = crc32.Update(sum, castagnoli, rows)
		}
		if err != nil {
			return 0, err
		}
	}
	return sum, nil
}

func (p markedPrefix) append(b []byte) []byte {
	b, _ = binary.Append(b, binary.LittleEndian, p.markedEnds) // the type has a fixed size
	return appendList(b, p.segments)
}

func (p *markedPrefix) decode(d *decoder) {
	d.value(&p.markedEnds)
	p.segments = decodeList[markedSegment](d)
}
