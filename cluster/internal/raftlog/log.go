// Package raftlog keeps a raft node's log on disk: its entries, with the hard state in one
// sequence with them, in files that are written before they are used. A write is one frame,
// and one sync makes it durable.
//
// Opening a log finds every write whose sync returned. A write that a crash tore is told from
// one that was damaged later: each sector has a stamp, and each write ends with a copy of its
// head. What was damaged is never cut silently: see Log.Lost.
//
// It relies on a disk that writes sectors of 512 bytes whole.
package raftlog

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/internal/base/disk"
)

var (
	// ErrFailed: an earlier write or sync of the log failed. What is on disk isn't known;
	// opening the log again finds out.
	ErrFailed = errors.New("raftlog: an earlier write failed")
	// ErrTooLarge: an entry doesn't fit a file of the log. Nothing was written.
	ErrTooLarge = errors.New("raftlog: entry larger than a file")
	// ErrOrder: the entries don't follow each other, or those of the log. Nothing was written.
	ErrOrder = errors.New("raftlog: entries out of order")
)

// Options configures Open. The zero value has safe defaults.
type Options struct {
	// FileBytes is the size of a new file: 64 MiB if 0, at least 8 KiB and at most 1 GiB. An
	// entry may be almost as large.
	FileBytes int64
	// CacheBytes bounds the memory of the newest entries, which are read without the disk:
	// 16 MiB if 0. Each entry takes 32 bytes besides, until it is cut.
	CacheBytes int
	// Checkpoint is the position of the last entry that is in the node's durable state, zero
	// if there is none. The log that Open returns goes on with it: one that ends below it, or
	// has another entry there, begins again after it.
	Checkpoint Position
	// Ahead has files made in a goroutine before they are needed.
	Ahead bool
	// Salt returns random numbers; nil means those of crypto/rand.
	Salt func() uint64
}

const (
	sectorsMin = 16
	fileBytes  = 64 << 20
	cacheBytes = 16 << 20
	spareFiles = 4       // kept when they are free
	frameBytes = 4 << 20 // of a frame with more than one entry
)

func (o Options) withDefaults() Options {
	if o.FileBytes == 0 {
		o.FileBytes = fileBytes
	}
	if o.CacheBytes == 0 {
		o.CacheBytes = cacheBytes
	}
	if o.Salt == nil {
		o.Salt = func() uint64 {
			var b [8]byte
			_, _ = rand.Read(b[:]) // never fails
			return binary.LittleEndian.Uint64(b[:])
		}
	}
	o.FileBytes -= o.FileBytes % sectorSize
	return o
}

var _ core.Log = (*Log)(nil)

// A Log is a node's log, as package core wants it. One goroutine writes (Append, Cut, Reset, Close), any others read at
// the same time.
type Log struct {
	fs      disk.FS
	dir     string
	options Options

	// Of the writer:
	all     []*file // all that are open
	live    []*file // of the log, in order; the last one is written
	pos     int     // sector of the next frame
	synced  int     // sectors below are on disk
	written state   // in the last frame
	scratch []byte
	ahead   ahead
	failed  error

	mu    sync.RWMutex
	index index
	state state
	lost  Position
	cache cache
}

// Open opens the log in dir, or begins one. When it returns, all that it found is on disk.
// Errors: *disk.CorruptError if the log begins after the checkpoint; disk.ErrVersion.
func Open(fsys disk.FS, dir string, o Options) (*Log, error) {
	o = o.withDefaults()
	if o.FileBytes < sectorsMin*sectorSize || o.FileBytes > sectorsMax*sectorSize || o.CacheBytes < 0 {
		return nil, fmt.Errorf("raftlog: files of %d bytes, %d bytes of memory", o.FileBytes, o.CacheBytes)
	}
	l := &Log{fs: fsys, dir: dir, options: o}
	if err := l.open(); err != nil {
		_ = l.Close()
		return nil, err
	}
	return l, nil
}

func (l *Log) open() error {
	live, free, err := l.files()
	if err != nil {
		return err
	}
	l.live = live
	if len(live) == 0 {
		l.index.reset(l.options.Checkpoint)
		return l.roll()
	}
	r, s, frames, err := l.replay(live)
	if err != nil {
		return err
	}
	was, lost := r.end(), r.lost
	reset, err := r.heal(l.options.Checkpoint)
	if err != nil {
		return err
	}
	if err := l.restore(live[len(live)-1], s, frames); err != nil {
		return err
	}
	l.pos, l.synced = s.pos, s.pos
	l.index, l.state, l.written, l.lost = r.index, r.state, r.state, r.lost
	l.trimFiles(free)
	if reset || r.vague || r.end() != was || r.lost != lost {
		return l.mark(reset)
	}
	return nil
}

// HardState returns the last one that was appended, nil if none was.
func (l *Log) HardState() *pb.HardState {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.state == (state{}) {
		return nil
	}
	return &pb.HardState{Term: new(l.state.term), Vote: new(l.state.vote), Commit: new(l.state.commit)}
}

// Lost returns the position up to which the node may have acknowledged entries that the log
// doesn't have any more, because they were damaged; the zero Position if it has them all.
// Until a leader has given them back the node must neither campaign nor vote for a log that
// ends below.
func (l *Log) Lost() Position {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.lost
}

// Append writes a hard state, unless it is nil, and entries, which follow the last one or take
// the place of all from the first one's index on. With sync, all that was appended is on disk
// when it returns; without, a crash may leave any first part of what wasn't synced. A commit
// index that changes alone is written with the next frame or sync. The entries must not be
// changed afterwards.
//
// Errors: ErrOrder, ErrTooLarge and a lack of space or descriptors for a new file leave the log
// as it was. Any other is final.
func (l *Log) Append(hard *pb.HardState, entries []*pb.Entry, sync bool) error {
	if l.failed != nil {
		return l.failed
	}
	if err := l.check(entries); err != nil {
		return err
	}
	next := l.state
	if hard != nil {
		next = state{term: hard.GetTerm(), vote: hard.GetVote(), commit: hard.GetCommit()}
	}
	changed := next.term != l.written.term || next.vote != l.written.vote || sync && next != l.written
	if len(entries) > 0 || changed {
		if err := l.write(next, entries, 0); err != nil {
			return err
		}
	}
	l.mu.Lock()
	l.state = next
	l.mu.Unlock()
	if sync {
		if err := l.sync(); err != nil {
			return err
		}
	}
	l.makeAhead()
	return nil
}

// check refuses entries that can't be appended.
func (l *Log) check(entries []*pb.Entry) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for i, e := range entries {
		first := entries[0].GetIndex()
		if e.GetIndex() != first+uint64(i) || first <= l.index.before.Index || first > l.index.last()+1 {
			return fmt.Errorf("%w: entry %d to a log of [%d, %d]", ErrOrder, e.GetIndex(), l.index.first(), l.index.last())
		}
		if n := len(e.GetData()); n > lengthMask || sectorsFor(headSize+entryHead+n)+1+framesAt > l.fileSectors() {
			return fmt.Errorf("%w: %d bytes", ErrTooLarge, n)
		}
	}
	return nil
}

func (l *Log) fileSectors() int { return int(l.options.FileBytes / sectorSize) }

// Cut lets the log begin after index, which is at most LastIndex. Files that have nothing else
// are used again. It syncs nothing: after a crash cut entries may be there again. Below
// the first entry it does nothing.
func (l *Log) Cut(index uint64) error {
	if l.failed != nil {
		return l.failed
	}
	l.mu.Lock()
	if index > l.index.last() {
		defer l.mu.Unlock()
		return fmt.Errorf("%w: a cut at %d of [%d, %d]", ErrOrder, index, l.index.first(), l.index.last())
	}
	if index >= l.index.first() {
		l.index.cut(index)
		l.cache.cut(index)
	}
	keep := l.live[len(l.live)-1].number
	if len(l.index.slots) > 0 {
		keep = l.index.slots[0].file.number
	}
	l.mu.Unlock()
	for len(l.live) > 1 && l.live[0].number < keep {
		l.live = l.live[1:]
	}
	l.trimFiles(l.freeFiles())
	return nil
}

// Reset drops all entries: the log begins after index, whose entry has this term. The hard
// state's term and vote stay, its commit index becomes index. It is on disk when Reset
// returns; after a crash the log is the old one or the new one.
func (l *Log) Reset(index, term uint64) error {
	if l.failed != nil {
		return l.failed
	}
	l.mu.Lock()
	l.index.reset(Position{Term: term, Index: index})
	l.state.commit = index
	l.cache.reset()
	if !below(l.index.end(), l.lost) {
		l.lost = Position{}
	}
	l.mu.Unlock()
	return l.mark(true)
}

// mark writes the log's end and its hard state, and syncs.
func (l *Log) mark(reset bool) error {
	flags := uint32(0)
	if reset {
		flags = flagReset
	}
	if err := l.write(l.state, nil, flags); err != nil {
		return l.fail(err) // what is in memory isn't on disk
	}
	return l.sync()
}

// Close closes the log's files. It syncs nothing, and nobody may use the log any more.
func (l *Log) Close() error {
	l.takeAhead()
	var first error
	for _, f := range l.all {
		if err := f.Close(); first == nil {
			first = err
		}
	}
	l.all, l.live = nil, nil
	if l.failed == nil {
		l.failed = fmt.Errorf("%w: closed", ErrFailed)
	}
	return first
}

// fail makes an error final.
func (l *Log) fail(err error) error {
	if l.failed == nil {
		l.failed = fmt.Errorf("%w: %w", ErrFailed, err)
	}
	return err
}

// FirstIndex returns the index of the first entry, LastIndex()+1 if there is none.
func (l *Log) FirstIndex() uint64 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.index.first()
}

// LastIndex returns the index of the last entry, or FirstIndex()-1.
func (l *Log) LastIndex() uint64 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.index.last()
}

// Term returns the term of an entry from FirstIndex()-1 on: raft.ErrCompacted for one below,
// raft.ErrUnavailable for one above LastIndex.
func (l *Log) Term(index uint64) (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.index.term(index)
}

// Lose records that the node has acknowledged entries up to p that the log does not have. Lost
// returns p until the log reaches it, also after a restart. Errors are those of Append.
func (l *Log) Lose(p Position) error {
	if l.failed != nil {
		return l.failed
	}
	l.mu.Lock()
	if below(l.lost, p) {
		l.lost = p
	}
	l.mu.Unlock()
	if err := l.write(l.state, nil, 0); err != nil {
		return err
	}
	return l.sync()
}
