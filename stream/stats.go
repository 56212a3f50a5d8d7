package stream

import (
	"errors"
	"math"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
)

// Stats are a stream's figures.
type Stats struct {
	Records    uint64 // that are there
	Dropped    uint64 // that were there and are gone, by retention or damage, since the stream was made
	Segments   int    // sealed, being sealed, and active
	Bytes      int64  // of the sealed files, and of the rows in memory
	StartSeq   Seq    // of the first record ever: NextSeq − StartSeq have been appended
	FirstSeq   Seq    // of the first record that is there; NextSeq if none is
	NextSeq    Seq    // the next number
	DurableSeq Seq    // the records below are on disk
	MinTime    int64  // smallest and largest time, in the stream's unit; 0 if there are no records
	MaxTime    int64
	DurableLag int64 // by ts, from the first record that is not on disk to the newest, in the stream's unit; 0 if all are

	FilesErr error `json:"-"` // of records that should be there and whose files can't be read; the other figures are right

	// Unsynced is how many records of a Commit stream a Reader finds in the journals and
	// doesn't show, as they aren't known to be on disk. Its writer's next sync ends that;
	// where it has died and the reader cannot confirm them, the next Open.
	Unsynced uint64

	Consumers    []ConsumerInfo // by name; ConsumerInfo.LagTime is from the first record that it has not committed to MaxTime
	ConsumersErr error          // of those that can't be read; the other figures are right

	Tier *TierStats // of a tiered stream that is open with OpenOptions.Tier; else nil

	// Evidence is nil unless the stream has tamper evidence and is open with OpenOptions.Evidence.
	Evidence *EvidenceStats `json:",omitempty"`

	Base Base `json:",omitzero"` // of a compacted stream; Records, Dropped and Bytes include it

	// UniqueWindow is how many sealed records on this disk are inside the longest window of unique keys that a
	// producer has declared since the stream was opened.
	UniqueWindow uint64 `json:",omitzero"`

	SinceOpen // what happened since the stream was opened: they begin with 0 each time

	Sealing   int   // segments that wait to be sealed
	Snapshots int   // open ones
	Leaked    int64 // snapshots of the process that were collected without Close
	Poisoned  bool
}

// SinceOpen counts what happened since a stream was opened.
type SinceOpen struct {
	Appends  uint64 // batches
	Appended uint64 // records
	Syncs    uint64 // fdatasyncs of journals
	// FileSyncs and DirSyncs are all syncs that there were, those of journals, segments,
	// settings and opening among them. On Windows, where they aren't counted, both are 0.
	FileSyncs, DirSyncs uint64
	Waits               uint64 // appends that waited for a segment to be sealed

	ConsumerWaits uint64 // appends that waited for a consumer: see Backlog
	Unread        uint64 // records that retention dropped before a named consumer had read them

	Rolls      uint64 // segments begun
	Seals      uint64 // segments sealed
	SealErrors uint64 // failed tries to seal one

	StateErrors uint64 `json:",omitempty"` // failed tries to carry positions and orders past a drop
}

// Lag is that of the consumer that is furthest from the end, in records; 0 without one.
func (st Stats) Lag() (records uint64) {
	for _, c := range st.Consumers {
		records = max(records, c.Lag)
	}
	return records
}

// LagTime is that of the consumer that is furthest from the end by ts, in the stream's
// unit; 0 without one.
func (st Stats) LagTime() (units int64) {
	for _, c := range st.Consumers {
		units = max(units, c.LagTime)
	}
	return units
}

// Stats returns the stream's figures. It reads the times in memory, and a small
// file for each consumer; of sealed files it reads nothing. So a lag by ts that
// begins in one counts from the smallest ts there, and is rather too long.
func (s *Stream) Stats() (Stats, error) {
	s.mu.Lock()
	c := s.counts
	st := Stats{NextSeq: Seq(s.appended), DurableSeq: Seq(s.durable), Poisoned: s.fail != nil,
		SinceOpen: SinceOpen{Appends: c.appends, Appended: c.records, Syncs: c.syncs, Waits: c.waits,
			ConsumerWaits: c.consumerWaits, Unread: c.unread, Rolls: c.rolls, Seals: c.seals,
			SealErrors: c.sealErrors, StateErrors: c.stateErrors}}
	for _, m := range s.live {
		if m.ended {
			st.Sealing++
		}
	}
	oldest, newest, waits := s.unsyncedTimes()
	s.mu.Unlock()
	st.FileSyncs, st.DirSyncs = disk.Syncs(s.fsys)
	st.Snapshots, st.Leaked = int(s.versions.snapshots()), leaked.Load()
	if t := s.attached.tier.current.Load(); t != nil {
		st.Tier = new((*t).Stats())
	}
	if e := s.attached.signer.current.Load(); e != nil {
		st.Evidence = new((*e).Stats())
	}
	n, err := s.Snapshot()
	if err != nil {
		return Stats{}, err
	}
	defer n.Close()
	n.onlyLocal()
	if err := st.add(n); err != nil {
		return Stats{}, err
	}
	st.UniqueWindow = s.keys.windowRecords(n, st.MaxTime)
	if waits { // readers of a Commit stream don't see these yet
		st.DurableLag = since(max(newest, st.MaxTime), oldest)
	}
	st.Consumers, st.ConsumersErr = st.consumersOf(n, s.fsys, s.dir, s.id)
	return st, nil
}

// unsyncedTimes returns the times of the first record that is not on disk and of the
// newest, if both are in memory. Under mu.
func (s *Stream) unsyncedTimes() (oldest, newest int64, ok bool) {
	if s.durable >= s.appended {
		return 0, 0, false
	}
	oldest, found := s.timeInMemory(s.durable)
	newest, ok = s.timeInMemory(s.appended - 1)
	return oldest, newest, ok && found
}

// timeInMemory is the time of record seq, if it is in memory. Under mu.
func (s *Stream) timeInMemory(seq uint64) (t int64, ok bool) {
	for _, m := range s.live {
		if m.first <= seq && seq < m.end() {
			return schema.Time(m.rows[int(seq-m.first)*s.width:]), true
		}
	}
	return 0, false
}

// since is how much later a time is than another, at least 0.
func since(later, earlier int64) int64 {
	if later <= earlier {
		return 0
	}
	if d := later - earlier; d > 0 {
		return d
	}
	return math.MaxInt64 // more than fits
}

// add fills in what a snapshot shows.
func (st *Stats) add(n *Snapshot) error {
	segs, err := n.Segments()
	if err != nil {
		return err
	}
	for _, d := range n.v.drops {
		if d.Reason == metafile.ReasonBefore {
			st.StartSeq = Seq(d.To)
		} else {
			st.Dropped += d.To - d.From
		}
	}
	st.Segments = len(segs)
	st.FirstSeq, st.FilesErr = n.First(), n.unreadable()
	st.addBase(n)
	for _, g := range segs {
		if g.Count > 0 && (st.Records == 0 || g.MinTime < st.MinTime) {
			st.MinTime = g.MinTime
		}
		if g.Count > 0 && (st.Records == 0 || g.MaxTime > st.MaxTime) {
			st.MaxTime = g.MaxTime
		}
		st.Records += g.Count
		if g.State == "sealed" || g.Count > 0 {
			st.Bytes += g.Bytes
		}
	}
	if t, ok := n.timeFrom(st.DurableSeq); ok {
		st.DurableLag = since(st.MaxTime, t)
	}
	return nil
}

// consumersOf reads the consumers, for a snapshot whose times are added.
func (st *Stats) consumersOf(n *Snapshot, fsys disk.FS, dir string, id [16]byte) ([]ConsumerInfo, error) {
	list, err := consumers(fsys, dir, id, n.end, n.v.lineages)
	for i := range list {
		list[i].LagTimePartial = n.unreadableAt(list[i].Position.Seq)
		if t, ok := n.timeFrom(list[i].Position.Seq); ok {
			list[i].LagTime = since(st.MaxTime, t)
		}
	}
	return list, err
}

// timeFrom is the time of the first readable record from seq on or, if a file has it, the
// smallest there, without reading its values. ok is false where there is none.
func (snap *Snapshot) timeFrom(seq Seq) (t int64, ok bool) {
	for p, err := range snap.Outline(max(seq, snap.First()), snap.End()) {
		switch {
		case err != nil:
		case p.inBase:
			return p.baseTime()
		case p.file != nil:
			return p.file.Header().MinTime, true
		default:
			return schema.Time(p.mem.rows[int(uint64(p.First)-p.mem.first)*snap.v.stored.Width():]), true
		}
	}
	return 0, false
}

// unreadableAt reports whether the next record from seq on exists but cannot be read.
func (snap *Snapshot) unreadableAt(seq Seq) bool {
	for _, err := range snap.Outline(max(seq, snap.Oldest()), snap.End()) {
		if errors.Is(err, ErrTiered) || !errors.Is(err, ErrDropped) {
			return err != nil
		}
	}
	return false
}
