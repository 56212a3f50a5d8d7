package raftlog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/base/disk"
)

// A file is one of the log's.
type file struct {
	disk.File
	n       int // of its name
	sectors int
	header
}

// found is what the files say.
type found struct {
	index
	state state
	lost  Position
	vague bool // the last frame is damaged beyond its head
}

// state is raft's hard state.
type state struct{ term, vote, commit uint64 }

// files opens the log's files. Those of the present log are in order; free ones are of
// an earlier one, or never began.
func (l *Log) files() (live, free []*file, err error) {
	// A process that died may have made a file whose name isn't on disk yet.
	if err := l.fs.SyncDir(l.dir); err != nil {
		return nil, nil, err
	}
	names, err := l.fs.ReadDir(l.dir)
	if err != nil {
		return nil, nil, err
	}
	for _, e := range names {
		if base, ok := strings.CutSuffix(e.Name, disk.TempSuffix); ok {
			if _, ours := ParseName(base); ours { // left by a crash
				if err := l.fs.Remove(filepath.Join(l.dir, e.Name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
					return nil, nil, err
				}
			}
			continue
		}
		n, ok := ParseName(e.Name)
		if !ok {
			continue
		}
		f, begun, err := l.openFile(n)
		if err != nil {
			return nil, nil, err
		}
		l.all = append(l.all, f)
		if begun {
			live = append(live, f)
		} else {
			free = append(free, f)
		}
	}
	slices.SortFunc(live, func(a, b *file) int { return cmp.Compare(a.number, b.number) })
	for i := len(live) - 1; i > 0; i-- {
		if live[i-1].number+1 != live[i].number {
			return live[i:], append(free, live[:i]...), nil
		}
	}
	return live, free, nil
}

// openFile opens file n. begun is false if it has no valid header.
func (l *Log) openFile(n int) (f *file, begun bool, err error) {
	path := filepath.Join(l.dir, Name(n))
	f = &file{n: n}
	if f.File, err = l.fs.OpenRW(path); err != nil {
		return nil, false, err
	}
	defer func() {
		if err != nil {
			_ = f.Close()
		}
	}()
	disk.ReadInPages(f.File)
	size, err := f.Size()
	if err != nil {
		return nil, false, err
	}
	if size%sectorSize != 0 || size < sectorsMin*sectorSize || size > sectorsMax*sectorSize {
		return nil, false, &disk.CorruptError{Path: path, Offset: -1, Field: "size",
			Detail: fmt.Sprintf("%d bytes is no file of a raft log", size)}
	}
	f.sectors = int(size / sectorSize)
	b := make([]byte, framesAt*sectorSize)
	if err := readFull(f, b, 0); err != nil {
		return nil, false, err
	}
	for at := 0; at < len(b); at += sectorSize {
		h, ok, err := decodeHeader(b[at : at+sectorData])
		if err != nil {
			return nil, false, fmt.Errorf("%s: %w", path, err)
		}
		if ok && (!begun || h.number > f.number) {
			f.header, begun = h, true
		}
	}
	return f, begun, nil
}

// replay reads the files of the log, in order. The last one stays in memory for restore.
func (l *Log) replay(live []*file) (r found, s *scanner, frames []frame, err error) {
	var b []byte
	for i, f := range live {
		if len(b) < f.sectors*sectorSize {
			b = make([]byte, f.sectors*sectorSize)
		}
		b = b[:f.sectors*sectorSize]
		if err := readFull(f, b, 0); err != nil {
			return found{}, nil, nil, err
		}
		end := 0
		if i+1 < len(live) {
			end = int(live[i+1].end)
		}
		if i == 0 {
			r.reset(f.before)
		}
		s, frames = newScanner(b, f.header, end), frames[:0]
		for fr, ok := s.next(); ok; fr, ok = s.next() {
			r.take(f, fr)
			frames = append(frames, fr)
		}
	}
	return r, s, frames, nil
}

// take takes in a frame of f.
func (r *found) take(f *file, fr frame) {
	r.vague = !fr.known
	if !fr.known {
		return
	}
	r.add(f, fr)
	r.state = state{term: fr.term, vote: fr.vote, commit: fr.commit}
	r.lost = fr.lost
}

// heal makes a log without gaps of what was found, that goes on with a checkpoint. lost is
// then the position of the last entry that the node may have acknowledged and doesn't have.
func (r *found) heal(checkpoint Position) (reset bool, err error) {
	end := r.end()
	if r.vague { // it may have had anything of this term
		end = Position{Term: r.state.term, Index: 1<<64 - 1}
	}
	if n := r.damagedTo(checkpoint.Index); n > 0 {
		if s := &r.slots[n-1]; s.term == 0 { // all after it are gone, too
			s.term = checkpoint.Term
		}
		r.cut(r.before.Index + n)
	}
	if i := slices.IndexFunc(r.slots, func(s slot) bool { return s.file == nil }); i >= 0 || r.vague {
		if i >= 0 {
			r.truncate(r.first() + uint64(i))
		}
		if below(r.lost, end) {
			r.lost = end
		}
	}
	if checkpoint != (Position{}) {
		if checkpoint.Index < r.before.Index {
			return false, &disk.CorruptError{Offset: -1, Detail: fmt.Sprintf(
				"the raft log begins after entry %d, but the checkpoint is of entry %d", r.before.Index, checkpoint.Index)}
		}
		if t, err := r.term(checkpoint.Index); err != nil || t != checkpoint.Term {
			r.reset(checkpoint)
			reset = true
		}
	}
	if !below(r.end(), r.lost) {
		r.lost = Position{}
	}
	return reset, nil
}

// damagedTo is how many of the first entries end with the last lost one up to index to.
func (r *found) damagedTo(to uint64) uint64 {
	if to <= r.before.Index {
		return 0
	}
	for n := min(to-r.before.Index, uint64(len(r.slots))); n > 0; n-- {
		if r.slots[n-1].file == nil {
			return n
		}
	}
	return 0
}

// restore puts what replay found in the last file on disk: after the death of a process the
// page cache may hold what was never synced, or what a failed sync has forgotten. What a torn
// write left behind the last frame is cleared, so that it never follows a later one.
func (l *Log) restore(f *file, s *scanner, frames []frame) error {
	from, damaged := s.pos, false
	for i := len(frames) - 1; i >= 0; i-- {
		if fr := frames[i]; fr.damaged || int(fr.at) >= s.synced {
			from, damaged = int(fr.at), damaged || fr.damaged
			s.repair(fr)
		}
	}
	if _, err := f.WriteAt(headerSectors(f.header), 0); err != nil {
		return err
	}
	if err := f.put(s.b, from, s.pos); err != nil {
		return err
	}
	if damaged { // what is cleared next may be the proof that it was on disk
		if err := f.DataSync(); err != nil {
			return err
		}
	}
	to := s.pos
	for i := s.pos; i < s.n; i++ {
		if stamped(s.b, i, s.salt) {
			clear(s.b[i*sectorSize : (i+1)*sectorSize])
			to = i + 1
		}
	}
	if err := f.put(s.b, s.pos, to); err != nil {
		return err
	}
	return f.DataSync()
}

// repair makes all of a frame whole but for entries that were lost.
func (s *scanner) repair(fr frame) {
	b := s.b[int(fr.at)*sectorSize : int(fr.at+fr.sectors)*sectorSize]
	stamp(b, s.salt)
	if fr.known {
		fr.put(b[:headSize], s.seed)
		last := b[len(b)-sectorSize:]
		clear(last[:sectorData])
		fr.put(last[:headSize], s.seed)
	}
}

// put writes the sectors [from, to) of b to their places.
func (f *file) put(b []byte, from, to int) error {
	if from == to {
		return nil
	}
	_, err := f.WriteAt(b[from*sectorSize:to*sectorSize], int64(from)*sectorSize)
	return err
}

// readFull fills b from f.
func readFull(f disk.File, b []byte, off int64) error {
	n, err := f.ReadAt(b, off)
	if n == len(b) {
		return nil
	}
	if err == nil || errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return err
}

// OpenReadOnly opens the log of a stopped node without changing anything on disk. It finds the same
// entries as Open. Writes fail with ErrFailed.
func OpenReadOnly(fsys disk.FS, dir string, checkpoint Position) (*Log, error) {
	l := &Log{fs: readOnlyFS{fsys}, dir: dir, failed: fmt.Errorf("%w: the log is read-only", ErrFailed)}
	l.index.reset(checkpoint)
	live, _, err := l.files()
	if err == nil && len(live) > 0 {
		var r found
		if r, _, _, err = l.replay(live); err == nil {
			_, err = r.heal(checkpoint)
		}
		l.index, l.state, l.lost = r.index, r.state, r.lost
	}
	if err != nil {
		_ = l.Close()
		return nil, err
	}
	return l, nil
}

// readOnlyFS skips the changes that listing a log's files makes.
type readOnlyFS struct{ disk.FS }

func (f readOnlyFS) OpenRW(path string) (disk.File, error) { return f.Open(path) }
func (readOnlyFS) Remove(string) error                     { return nil }
func (readOnlyFS) SyncDir(string) error                    { return nil }
