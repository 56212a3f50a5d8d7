package stream

import (
	"context"
	"io"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

// internalAPI exposes unexported functions to Ledger's other packages. Most methods are documented at those functions.
type internalAPI struct{}

func (internalAPI) Create(fsys disk.FS, dir string, o Options) (*Stream, error) {
	return createOn(fsys, dir, o)
}

func (internalAPI) Open(fsys disk.FS, dir string, o OpenOptions) (*Stream, error) {
	return openOn(fsys, dir, o)
}

func (internalAPI) OpenReader(fsys disk.FS, dir string) (*Reader, error) {
	return openReaderOn(fsys, dir)
}

// SetRemote lets later snapshots of r read the bucket through remote. No other goroutine may be using r.
func (internalAPI) SetRemote(r *Reader, remote Remote) {
	r.o.Remote = remote
}

func (internalAPI) Alter(fsys disk.FS, dir string, c Change, o OpenOptions) (Info, error) {
	return alterOn(fsys, dir, c, o)
}

func (internalAPI) ReadInfo(fsys disk.FS, dir string) (Info, error) {
	return readInfo(fsys, dir)
}

func (internalAPI) RemoveReplica(fsys disk.FS, dir string) error {
	return removeOn(fsys, dir, true)
}

func (internalAPI) Consumers(fsys disk.FS, dir string, id [16]byte, next uint64) ([]ConsumerInfo, error) {
	drops, _ := streamdir.ReadDrops(fsys, dir, id) // an error is reported when the stream is opened
	return consumers(fsys, dir, id, next, drops.Lineages)
}

func (internalAPI) ConsumerHeard(dir, name string, moves uint64) (*Consumer, error) {
	return consumerHeard(dir, name, moves)
}

func (internalAPI) ConsumerMoves(c *Consumer) uint64 {
	return c.moves()
}

func (internalAPI) ConsumerCommit(c *Consumer, p Position) error {
	return c.commit(p)
}

func (internalAPI) LockConsumer(c *Consumer) (io.Closer, error) {
	return c.lock()
}

func (internalAPI) StartPosition(s Start, snap *Snapshot) (Position, error) {
	return s.position(snap)
}

func (internalAPI) CreateReplica(fsys disk.FS, dir string, id [16]byte, at time.Time, o Options) (*Stream, error) {
	return createReplica(fsys, dir, id, at, o)
}

func (internalAPI) OpenReplica(fsys disk.FS, dir string, o OpenOptions) (*Stream, error) {
	return openReplica(fsys, dir, o)
}

func (internalAPI) AdoptReplica(fsys disk.FS, dir string) (info Info, first, next uint64, producers []byte, err error) {
	return adoptReplica(fsys, dir)
}

func (internalAPI) ShowSessions(s *Stream, sessions metafile.Sessions, end uint64) {
	s.showSessions(sessions, end)
}

func (internalAPI) DropReplica(s *Stream, from, to uint64, reason string, tiered bool, at time.Time) error {
	return s.dropReplica(from, to, reason, tiered, at)
}

func (internalAPI) AwaitIdle(s *Stream) {
	s.awaitIdle()
}

func (internalAPI) BetweenSegments(s *Stream) bool {
	return s.betweenSegments()
}

func (internalAPI) ReplaceFile(s *Stream, tmp string) error {
	return s.replaceFile(tmp)
}

func (internalAPI) RestoreMeta(s *Stream) (restored bool, err error) {
	return s.restoreMeta()
}

func (internalAPI) Append(s *Stream, recs []byte) (first, end Seq, err error) {
	return s.appendWait(anySeq, recs, nil)
}

func (internalAPI) AppendFor(ctx context.Context, s *Stream, recs []byte,
	o *AppendOptions) (first, end Seq, repeated bool, err error) {
	return s.appendingFor(ctx).appendWith(recs, o, true)
}

func (internalAPI) AppendUnflushedFor(ctx context.Context, s *Stream, recs []byte,
	o *AppendOptions) (first, end Seq, again bool, err error) {
	return s.appendingFor(ctx).appendWith(recs, o, false)
}

func (internalAPI) AppendChain(s *Stream, recs []byte, counts []uint32, o *AppendOptions,
	stored func(first Seq, repeated bool)) (remembered int, err error) {
	return s.appendChain(recs, counts, o, stored)
}

// Commits reports whether the stream's durability is Commit. It is cheaper than Info, which copies all settings.
func (internalAPI) Commits(s *Stream) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.commit
}
