package tier

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/stream"
)

// tailMax is how many bytes of records a piece of the tail has at most. Where more is missing,
// sealed segments wait: they go up by themselves.
const tailMax = 64 << 20

// tailKept is how long pieces stay whose records are sealed and uploaded: a restore that has begun
// with an older root may need them.
const tailKept = time.Hour

const tailPrefix = "tail/"

// A piece is an object with some of the newest records, which aren't sealed yet, and the small
// files that belong to them. No root lists it: a restore finds those that go on where the newest
// root ends.
type piece struct {
	key               string
	epoch, first, end uint64
	sum               Sum
}

func newPiece(epoch, first, end uint64, sum Sum) piece {
	return piece{fmt.Sprintf("%s%020d-%020d-%020d-%s", tailPrefix, epoch, first, end, sum), epoch, first, end, sum}
}

func parsePiece(key string) (p piece, ok bool) {
	parts := strings.Split(strings.TrimPrefix(key, tailPrefix), "-")
	if len(parts) != 4 {
		return p, false
	}
	var numbers [3]uint64
	for i := range numbers {
		n, err := strconv.ParseUint(parts[i], 10, 64)
		if err != nil {
			return p, false
		}
		numbers[i] = n
	}
	var sum Sum
	if sum.UnmarshalText([]byte(parts[3])) != nil {
		return p, false
	}
	p = newPiece(numbers[0], numbers[1], numbers[2], sum)
	return p, p.key == key && p.first < p.end
}

// A tailHead is the first line of a piece; its files and its records follow.
type tailHead struct {
	Version int        `json:"version"`
	Stream  string     `json:"stream"`
	Owner   string     `json:"owner"`
	Epoch   uint64     `json:"epoch,string"`
	First   uint64     `json:"first,string"`
	End     uint64     `json:"end,string"`
	Files   []tailFile `json:"files"`
	Index   uint64     `json:"index,string,omitzero"` // as in Root
	Tag     uint32     `json:"tag,string,omitzero"`   // of the records' schema, from version 2 on

	// Consumers names the files of all consumers, so that a restore omits a removed one. It is nil if not recorded.
	Consumers []string `json:"consumers,omitzero"`

	Sources []sourceEnd `json:"sources,omitempty"` // as in Root
}

type tailFile struct {
	Name string `json:"name"`
	Size int    `json:"size"`
}

// Versions of a piece. The second is for a stream with several schema versions. Its records have the stored
// schema of one of them: the sequence numbers select it, and the tag confirms it. The third may have extents.
// The fourth is for a stream with IDs or long names.
const (
	tailVersion         = 1
	tailVersionAltered  = 2
	tailVersionEvidence = 3
	tailVersionExtended = 4
)

func encodePiece(h tailHead, files map[string][]byte, rows []byte) (piece, []byte, error) {
	h.Version = max(h.Version, tailVersion)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		h.Files = append(h.Files, tailFile{name, len(files[name])})
	}
	b, err := json.Marshal(h)
	if err != nil {
		return piece{}, nil, err
	}
	b = append(b, '\n')
	for _, f := range h.Files {
		b = append(b, files[f.Name]...)
	}
	packed := packer.EncodeAll(append(b, rows...), nil)
	return newPiece(h.Epoch, h.First, h.End, sha256.Sum256(packed)), packed, nil
}

// decodePiece returns the files and the records, of width bytes each.
func decodePiece(p piece, packed []byte) (h tailHead, files map[string][]byte, rows []byte, err error) {
	if sha256.Sum256(packed) != p.sum {
		return h, nil, nil, errors.New("checksum mismatch")
	}
	b, err := unpacker.DecodeAll(packed, nil)
	if err != nil {
		return h, nil, nil, err
	}
	line, rest, _ := bytes.Cut(b, []byte("\n"))
	if err := json.Unmarshal(line, &h); err != nil {
		return h, nil, nil, err
	}
	if h.Version > tailVersionExtended {
		return h, nil, nil, ErrVersion
	}
	files = make(map[string][]byte)
	for _, f := range h.Files {
		if _, frames := parseExtent(f.Name); f.Size < 0 || f.Size > len(rest) || !ownFile(f.Name) && !frames {
			return h, nil, nil, fmt.Errorf("a file %.80q of %d bytes", f.Name, f.Size)
		}
		files[f.Name], rest = rest[:f.Size], rest[f.Size:]
	}
	if h.First != p.first || h.End != p.end || uint64(len(rest))%(p.end-p.first) != 0 {
		return h, nil, nil, fmt.Errorf("%d bytes for records [%d, %d)", len(rest), h.First, h.End)
	}
	return h, files, rest, nil
}

// pieces returns the pieces of an epoch that go on from record `from`, each after the one before.
func (s *store) pieces(ctx context.Context, epoch, from uint64) (chain []piece, err error) {
	var all []piece
	err = s.retry.do(ctx, func() error {
		all = all[:0]
		for o, err := range s.b.List(ctx, fmt.Sprintf("%s%s%020d-", s.prefix, tailPrefix, epoch)) {
			if err != nil {
				return err
			}
			if p, ok := parsePiece(strings.TrimPrefix(o.Key, s.prefix)); ok && p.end > from {
				all = append(all, p)
			}
		}
		return nil
	})
	slices.SortStableFunc(all, func(a, b piece) int {
		return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(b.end, a.end))
	})
	for _, p := range all {
		if p.first <= from && p.end > from {
			chain = append(chain, p)
			from = p.end
		}
	}
	return chain, err
}

// piece returns what an object of the tail has.
func (s *store) piece(ctx context.Context, p piece, owner string) (h tailHead, files map[string][]byte,
	rows []byte, err error) {
	packed, err := s.whole(ctx, p.key, 2*tailMax+partMax)
	if err != nil {
		return h, nil, nil, err
	}
	h, files, rows, err = decodePiece(p, packed)
	if err == nil && (h.Stream+"/" != s.prefix || h.Owner != owner) {
		err = errors.New("of another stream, or another owner")
	}
	if err != nil && !errors.Is(err, ErrVersion) {
		err = s.corrupt(p.key, err)
	}
	return h, files, rows, err
}

// tailOf returns up to where the pieces after a root go. It is ErrForked if the stream has other
// records there, or has lost them.
func (t *Tier) tailOf(ctx context.Context, root *manifest, snap *stream.Snapshot) (end uint64, err error) {
	end = root.End
	chain, err := t.store.pieces(ctx, root.Epoch, root.End)
	if err != nil {
		return end, err
	}
	for _, p := range chain {
		_, files, rows, err := t.store.piece(ctx, p, root.Owner)
		if err != nil {
			return end, err
		}
		if uint64(snap.End()) < p.end {
			return end, fmt.Errorf("%w: the newest ones up to %d were stored, but the stream ends at %d: "+
				"it has lost them, or is an older copy", t.shorter(root), p.end, snap.End())
		}
		if err := p.compare(snap, end, rows); err != nil {
			return end, err
		}
		if err := t.compareExtents(root, takeExtents(files)); err != nil {
			return end, err
		}
		t.tail.noteDictionary(files)
		end = p.end
	}
	return end, nil
}

// compare is ErrForked if the piece's rows differ from the stream's records, starting at from. It skips
// the records that retention deleted while the stream had no bucket, or another one.
func (p piece) compare(snap *stream.Snapshot, from uint64, rows []byte) error {
	width := uint64(storedAt(snap.Versions(), p.first).Width())
	forked := fmt.Errorf("%w: [%d, %d), the newest ones", ErrForked, from, p.end)
	if uint64(len(rows)) != (p.end-p.first)*width {
		return forked
	}
	var mine []byte
	for b, err := range snap.Range(stream.Seq(from), stream.Seq(p.end)) {
		if errors.Is(err, stream.ErrDropped) {
			continue
		}
		if err == nil {
			mine, err = storedRows(mine[:0], b)
		}
		if err != nil {
			return err
		}
		if !bytes.HasPrefix(rows[(uint64(b.First())-p.first)*width:], mine) {
			return forked
		}
	}
	return nil
}

// rowsOf returns records in row form, as they are stored.
func rowsOf(snap *stream.Snapshot, from, to uint64) (rows []byte, err error) {
	for b, err := range snap.Range(stream.Seq(from), stream.Seq(to)) {
		if err == nil {
			rows, err = storedRows(rows, b)
		}
		if err != nil {
			return nil, err
		}
	}
	return rows, nil
}
