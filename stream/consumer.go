package stream

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// A Consumer is a named reader's durable position in a stream: the number that
// it reads next. It commits what it has dealt with, and after a crash begins
// again there: at least once. It needs no lock of the writer's and may live in
// another process; one process at a time should use a name. Changes of a stream's
// consumers take turns, whatever the processes; one that waits for more than ten
// seconds is ErrLocked. Methods may be called from any number of goroutines.
//
// On a Sealed or Os stream readers see records that a power loss may take, and
// others get their numbers then. From the next Open on, the position of a consumer that
// has committed some is that of the first lost record, and Resume reports the loss, until
// the next commit. One that must not act on what may be lost stays below Cursors().Durable.
type Consumer struct {
	fsys disk.FS
	dir  string
	id   string

	mu    sync.Mutex
	c     metafile.Consumer
	known bool // it has a file, or had one
}

// ConsumerInfo is where a consumer is.
type ConsumerInfo struct {
	Name     string
	Position Position  // where it goes on: Position.Seq is the next number that it reads
	Lag      uint64    // records published and not yet committed by it
	LagTime  int64     // the same by ts, in the stream's unit: see Stats
	Hold     uint64    // records that retention keeps for it at most; 0: none
	At       time.Time // of its last Commit or Reset; where it has none, of its first Hold

	// LagTimePartial means that LagTime is a lower bound, because the next record was not readable.
	// Stats never reads the bucket; Consumers does if one is attached.
	LagTimePartial bool `json:",omitempty"`
}

// HeldFrom is the number from which on retention keeps records for the consumer:
// its position, or above it where the hold is shorter than the lag. Without a
// hold it means nothing.
func (c ConsumerInfo) HeldFrom() Seq { return c.Position.Seq + Seq(c.Lag-min(c.Lag, c.Hold)) }

// OpenConsumer opens the consumer of that name of the stream in dir. A new one
// begins at number 0 and is on disk after its first Commit or Hold. Errors:
// ErrConsumerName, ErrNotFound, ErrCorrupt.
func OpenConsumer(dir, name string) (*Consumer, error) {
	return openConsumerOn(disk.OS(), dir, name)
}

// openConsumerOn is OpenConsumer on another disk, for the tests of this module.
func openConsumerOn(fsys disk.FS, dir, name string) (*Consumer, error) {
	if err := metafile.CheckName(name); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConsumerName, err)
	}
	info, err := readInfo(fsys, dir)
	if err != nil {
		return nil, err
	}
	if info.Durability == Replicated {
		return nil, fmt.Errorf("consumer %s: %w", name, ErrReplicated)
	}
	c := &Consumer{fsys: fsys, dir: dir, id: metafile.FormatID(info.ID)}
	if err := streamdir.CheckConsumerSpelling(fsys, c.path(name)); err != nil {
		return nil, err
	}
	c.c, err = streamdir.ReadConsumer(fsys, dir, c.id, name)
	c.known = err == nil
	if errors.Is(err, fs.ErrNotExist) {
		c.c, err = metafile.Consumer{ID: c.id, Name: name}, nil
	}
	if err != nil {
		return nil, err
	}
	if c.known {
		drops, _ := streamdir.ReadDrops(fsys, dir, info.ID) // reads and commits report a failure
		c.c = c.c.After(drops.Lineages)
	}
	return c, nil
}

func (c *Consumer) path(name string) string {
	return filepath.Join(c.dir, metafile.Consumers, name+streamdir.ConsumerSuffix)
}

// Name returns the consumer's name.
func (c *Consumer) Name() string { return c.c.Name }

// Position is where the consumer goes on: Resume takes it, and reports whether numbers
// that the consumer had passed were given again.
func (c *Consumer) Position() Position {
	c.mu.Lock()
	defer c.mu.Unlock()
	return positionOf(c.c)
}

func positionOf(m metafile.Consumer) Position {
	id, _ := metafile.ParseID(m.ID) // it was formatted from one
	lost := max(m.RewoundFrom, m.Position) - m.Position
	p := Position{Stream: id, Lineage: metafile.Mark(m.Lineage, lost), Seq: Seq(m.Position)}
	return p.withHorizon(Seq(m.Horizon))
}

// Held is the number of records that retention keeps for the consumer at most; 0
// if it has no hold.
func (c *Consumer) Held() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.c.Hold
}

// Commit says that all below next has been dealt with. When it returns nil that
// is on disk. It goes forward only: below the position the error is ErrRange. It
// is not compared with the stream's end. Where somebody has removed the consumer since it
// was opened, the error is ErrConsumerRemoved.
func (c *Consumer) Commit(next Seq) error { return c.CommitAt(Position{Seq: next}) }

// CommitAt is Commit with a horizon. It ignores the stream and the lineage of p.
func (c *Consumer) CommitAt(p Position) error {
	return c.change(false, func(m *metafile.Consumer, now metafile.Consumer, ls []metafile.Lineage) error {
		return moveTo(m, now, p, metafile.Current(ls))
	})
}

// CommitPosition is Commit of a position, as Batch.Next returns it. One whose numbers
// were given again since is refused with a *RewoundError.
func (c *Consumer) CommitPosition(p Position) error {
	if id := metafile.FormatID(p.Stream); id != c.id {
		return fmt.Errorf("%w: the position belongs to stream %s, but consumer %s to stream %s",
			ErrStreamChanged, id, c.c.Name, c.id)
	}
	return c.change(false, func(m *metafile.Consumer, now metafile.Consumer, ls []metafile.Lineage) error {
		if err := p.rewound(ls, readSessions(c.fsys, c.dir, p.Stream)); err != nil {
			return err
		}
		return moveTo(m, now, p, metafile.Current(ls))
	})
}

// moveTo moves a consumer forward. What another handle of the same name has committed
// counts, unless numbers were given again since.
func moveTo(m *metafile.Consumer, now metafile.Consumer, to Position, lineage uint64) error {
	if now.Moves > m.Moves {
		return errMoved(now)
	}
	next, at := uint64(to.Seq), uint64(0)
	if m.Lineage == lineage {
		at = m.Position
	}
	if now.Lineage == lineage {
		at = max(at, now.Position)
	}
	if next < at {
		return fmt.Errorf("%w: consumer %s is at %d, and %d is below that", ErrRange, m.Name, at, next)
	}
	m.Position, m.At, m.Lineage, m.RewoundFrom = next, time.Now().UTC(), lineage, 0
	m.Horizon = metafile.LowerHorizon(now.Horizon, uint64(to.Horizon))
	return nil
}

func errMoved(now metafile.Consumer) error {
	return fmt.Errorf("%w: consumer %s is at %d now", ErrConsumerMoved, now.Name, now.Position)
}

// Reset sets the position, back too: what follows is read again. A program that has the
// consumer open gets ErrConsumerMoved at its next commit; a loop of Consume goes on there.
// One that was removed is there again.
func (c *Consumer) Reset(next Seq) error { return c.reset(true, Position{Seq: next}) }

func (c *Consumer) reset(again bool, to Position) error {
	return c.change(again, func(m *metafile.Consumer, now metafile.Consumer, ls []metafile.Lineage) error {
		m.Moves = max(m.Moves, now.Moves) + 1
		m.Position, m.At, m.Lineage, m.RewoundFrom = uint64(to.Seq), time.Now().UTC(), metafile.Current(ls), 0
		m.Horizon = uint64(to.Horizon)
		return nil
	})
}

// Hold asks the writer's retention to keep what this consumer has not committed,
// but at most the newest records of the stream, so that one that died doesn't
// fill the disk. 0 ends that. An operator may set it too, while the consumer is
// at work: Hold keeps the position that is on disk, Commit and Reset the hold.
func (c *Consumer) Hold(records uint64) error {
	return c.change(false, func(m *metafile.Consumer, now metafile.Consumer, _ []metafile.Lineage) error {
		name, id := m.Name, m.ID
		*m = now
		m.Name, m.ID, m.Hold = name, id, records
		return nil
	})
}

// An edit makes m what the consumer is to be; now is what its file has, and ls are the
// stream's lineages.
type edit func(m *metafile.Consumer, now metafile.Consumer, ls []metafile.Lineage) error

// change replaces the file. After an error the position is as it was. A consumer of a
// stream that another one has taken the place of changes nothing, nor does one that was
// removed, unless the change is to make it again.
func (c *Consumer) change(again bool, f edit) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	lineages, err := c.lineages()
	if err != nil {
		return fmt.Errorf("ledger: consumer %s: %w", c.c.Name, err)
	}
	folder, err := streamdir.MakeConsumersFolder(c.fsys, c.dir)
	if err != nil {
		return err
	}
	turn, err := disk.LockWait(c.fsys, folder) // a change reads the file and writes it back
	if err != nil {
		return fmt.Errorf("ledger: consumer %s: %w", c.c.Name, err)
	}
	defer turn.Close()
	m, now := c.c, c.c
	if read, err := streamdir.ReadConsumerFile(c.fsys, c.path(m.Name)); err == nil && read.ID == c.id {
		now = read.After(lineages)
	} else if _, changed := c.lineages(); changed != nil { // while it waited for the lock
		return fmt.Errorf("ledger: consumer %s: %w", m.Name, changed)
	} else if errors.Is(err, fs.ErrNotExist) {
		now = metafile.Consumer{} // removed, and what it held with it
	}
	if now.Name != "" && now.Name != m.Name { // the other one was made after this one was opened
		if err := streamdir.CheckConsumerSpelling(c.fsys, c.path(m.Name)); err != nil {
			return err
		}
	}
	m.Hold = now.Hold
	if gone := now.Name == "" && c.known; gone && !again && !c.setAside(m.Name) {
		return fmt.Errorf("%w: %s", ErrConsumerRemoved, m.Name)
	}
	if err := f(&m, now, lineages); err != nil {
		return err
	}
	if m.At.IsZero() {
		m.At = time.Now().UTC()
	}
	b, err := m.Encode()
	if err != nil {
		return err
	}
	name := filepath.Join(metafile.Consumers, m.Name+streamdir.ConsumerSuffix)
	if err := streamdir.Replace(c.fsys, c.dir, name, disk.Content(b)); err != nil {
		return fmt.Errorf("ledger: consumer %s: %w", m.Name, err)
	}
	c.c, c.known = m, true
	return nil
}

// setAside reports whether a repair found the consumer's file damaged and took it away. Who
// has the consumer open knows where it is, and writes the file again.
func (c *Consumer) setAside(name string) bool {
	_, err := c.fsys.Stat(filepath.Join(c.dir, metafile.Quarantine, name+streamdir.ConsumerSuffix))
	return err == nil
}

// lineages returns those of the stream, if it is still the one that was opened.
func (c *Consumer) lineages() ([]metafile.Lineage, error) {
	info, err := readInfo(c.fsys, c.dir)
	if err != nil {
		return nil, err
	}
	if metafile.FormatID(info.ID) != c.id {
		return nil, fmt.Errorf("%w: the consumer belongs to stream %s", ErrStreamChanged, c.id)
	}
	drops, err := streamdir.ReadDrops(c.fsys, c.dir, info.ID)
	return drops.Lineages, err
}

// Remove forgets the consumer, and what it held. Another program that has it open gets
// ErrConsumerRemoved at its next commit.
func (c *Consumer) Remove() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, err := c.lineages(); errors.Is(err, ErrStreamChanged) {
		return fmt.Errorf("ledger: consumer %s: %w", c.c.Name, err)
	}
	err := removeConsumer(c.fsys, c.dir, c.c.Name)
	if errors.Is(err, ErrNotFound) {
		err = nil
	}
	c.c.Position, c.c.Hold, c.c.Horizon, c.c.At = 0, 0, 0, time.Time{}
	c.known = c.known && err != nil
	return err
}

// RemoveConsumer forgets the consumer of that name of the stream in dir, and what
// it held, also where its file is damaged: see Consumer.Remove. Errors: ErrConsumerName, ErrNotFound.
func RemoveConsumer(dir, name string) error {
	if err := metafile.CheckName(name); err != nil {
		return fmt.Errorf("%w: %w", ErrConsumerName, err)
	}
	if _, err := readInfo(disk.OS(), dir); err != nil {
		return err
	}
	return removeConsumer(disk.OS(), dir, name)
}

func removeConsumer(fsys disk.FS, dir, name string) error {
	folder := filepath.Join(dir, metafile.Consumers)
	turn, err := disk.LockWait(fsys, folder)
	if err == nil {
		defer turn.Close()
		path := filepath.Join(folder, name+streamdir.ConsumerSuffix)
		if err := streamdir.CheckConsumerSpelling(fsys, path); err != nil {
			return err
		}
		err = fsys.Remove(path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: no consumer %s of %s", ErrNotFound, name, dir)
	}
	if err == nil {
		err = fsys.SyncDir(folder)
	}
	return err
}

// consumers reads all consumers of a stream, by name. next is the stream's end.
// Those that can't be read are left out, and the error is theirs.
func consumers(fsys disk.FS, dir string, id [16]byte, next uint64,
	lineages []metafile.Lineage) (out []ConsumerInfo, err error) {
	all, err := streamdir.ReadConsumers(fsys, dir, metafile.FormatID(id), lineages)
	for _, m := range all {
		out = append(out, ConsumerInfo{Name: m.Name, Position: positionOf(m),
			Lag: next - min(next, m.Position), Hold: m.Hold, At: m.At})
	}
	return out, err
}

// listConsumers is consumers for the writer, without a snapshot.
func (s *Stream) listConsumers() ([]ConsumerInfo, error) {
	return consumers(s.fsys, s.dir, s.id, s.published.Load(), s.versions.present.Load().lineages)
}

// Consumers returns where the stream's consumers are, by name. Of those that
// can't be read it returns the others. The error is ErrCorrupt, or the disk's.
func (s *Stream) Consumers() ([]ConsumerInfo, error) {
	n, err := s.Snapshot()
	if err != nil {
		return nil, err
	}
	defer n.Close()
	return n.consumers(s.fsys, s.dir, s.id)
}

// Consumers returns where the stream's consumers are. See Stream.Consumers.
func (r *Reader) Consumers() ([]ConsumerInfo, error) {
	n, err := r.confirmedSnapshot()
	if err != nil {
		return nil, err
	}
	defer n.Close()
	return n.consumers(r.fsys, r.dir, r.gone.id)
}

// consumers returns where consumers are in a snapshot.
func (snap *Snapshot) consumers(fsys disk.FS, dir string, id [16]byte) ([]ConsumerInfo, error) {
	var st Stats
	if err := st.add(snap); err != nil {
		return nil, err
	}
	if st.FilesErr == nil { // otherwise the bucket may be unreachable
		cold, err := snap.TieredTotals()
		if err != nil {
			return nil, err
		}
		if cold.Records > 0 && (st.Records == 0 || cold.MaxTime > st.MaxTime) {
			st.MaxTime = cold.MaxTime
		}
	}
	return st.consumersOf(snap, fsys, dir, id)
}

// held is the number from which on retention keeps everything, and the consumer
// that asked for it; ok is false if none does.
func held(cs []ConsumerInfo) (from uint64, name string, ok bool) {
	for _, c := range cs {
		if c.Hold == 0 {
			continue
		}
		if at := uint64(c.HeldFrom()); !ok || at < from {
			from, name, ok = at, c.Name, true
		}
	}
	return from, name, ok
}
