package stream

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// A Position is where a reader goes on later: the number that it reads next, and the
// history that the numbers below are of. On Sealed and Os streams a power loss, and on
// any stream a restore, may give numbers again to other records: a new lineage begins.
// Who keeps a Position rather than a number hears of it. Keep all of its fields, and
// take a new one after reading on: raising Seq in an old one makes it look rewound.
type Position struct {
	Stream  [16]byte // the stream's id
	Lineage uint64   // 0 is the first
	Seq     Seq
	// Horizon is 0 unless the stream is compacted. Otherwise the reader has records, and no tombstone below
	// Horizon deletes one of them, so it can continue in a base file that omits such tombstones.
	Horizon Seq `json:",omitzero"`
	// Session identifies the newest writer whose records the reader could see. It reveals a volume that was
	// rolled back to a snapshot, which begins no lineage. With 0 that check is skipped.
	Session uint64 `json:",omitzero"`
}

// withHorizon returns p with a horizon, unless its sequence number already says as much.
func (p Position) withHorizon(horizon Seq) Position {
	if horizon > p.Seq {
		p.Horizon = horizon
	}
	return p
}

// ErrRewound: numbers that a reader had passed were given to other records since.
var ErrRewound = errors.New("ledger: sequence numbers were reused")

// A RewoundError reports that the records [To, From) which a reader has read are not
// in the stream any more, and that others have, or will get, their numbers. errors.Is
// finds ErrRewound in it.
type RewoundError struct {
	From Seq // where the reader was
	To   Seq // from here on all is to be read again; 0 where nobody knows

	// Remedy is the end of a consumer's message, with the command that lets the consumer continue. It may be empty.
	Remedy string
}

// Error names the numbers.
func (e *RewoundError) Error() string {
	return fmt.Sprintf("%v: the records read in [%d, %d) no longer exist; resume from %d%s",
		ErrRewound, e.To, e.From, e.To, e.Remedy)
}

// Unwrap lets errors.Is find ErrRewound.
func (e *RewoundError) Unwrap() error { return ErrRewound }

// Lineage returns the id of the history that the stream's numbers are of now; 0 is the
// first one.
func (s *Stream) Lineage() uint64 { return metafile.Current(s.versions.present.Load().lineages) }

// Position returns the position of a reader of this snapshot that reads seq next.
func (snap *Snapshot) Position(seq Seq) Position { return snap.positionBelow(seq, snap.End()) }

// positionBelow is Position for a reader that could see the records below end.
func (snap *Snapshot) positionBelow(seq, end Seq) Position {
	p := Position{Stream: snap.gone.id, Lineage: metafile.Current(snap.v.lineages), Seq: seq}
	if seq <= end { // a later writer may fill the numbers beyond the end
		p.Session = snap.v.sessions.Newest(uint64(end))
	}
	return p
}

// Next returns the position after the batch, to go on from later.
func (b Batch) Next() Position { return b.n.positionBelow(b.End(), b.end).withHorizon(b.horizon) }

// Check returns nil if a reader can go on at p. Errors: ErrStreamChanged for another
// stream's position, a *RewoundError where numbers below p were given again.
func (snap *Snapshot) Check(p Position) error {
	if p.Stream != snap.gone.id {
		return fmt.Errorf("%w: the position belongs to stream %s", ErrStreamChanged, metafile.FormatID(p.Stream))
	}
	err := p.rewound(snap.v.lineages, snap.v.sessions)
	if err != nil && snap.precedes(p) {
		return nil
	}
	return err
}

// precedes reports whether p is of a lineage that began after the snapshot, and has the same records before it. A
// consumer stores such a position while the writer is still recovering, which readers do not see yet.
func (snap *Snapshot) precedes(p Position) bool {
	isOwn := func(l metafile.Lineage) bool { return l.ID == p.Lineage }
	if slices.ContainsFunc(snap.v.lineages, isOwn) || snap.gone.fsys == nil {
		return false
	}
	drops, err := streamdir.ReadDrops(snap.gone.fsys, snap.gone.dir, snap.gone.id)
	if err != nil || !slices.ContainsFunc(drops.Lineages, isOwn) {
		return false
	}
	_, differs := metafile.Rewound(drops.Lineages, metafile.Current(snap.v.lineages), uint64(p.Seq))
	return !differs && p.rewound(drops.Lineages, snap.v.sessions) == nil
}

// numbersMayRepeat reports whether records may have been read that the stream no longer has: after a power loss
// where appends aren't synced, and where the directory is a copy of the one that was written last. A stream without a
// record is no exception: a power loss may have taken them all.
func (d *dirState) numbersMayRepeat(fsys disk.FS) bool {
	if d.isCopy(fsys) {
		return true
	}
	// The log's closing mark may be that of an earlier writer, if none of the last one's records reached the disk.
	// The page tells them apart, because a writer syncs it before its first append. So an orderly reboot begins no
	// lineage, and years of them do not displace those that positions name.
	unsynced := d.info.Durability != Commit
	if d.plan.Closed && (d.sessionClosed || !unsynced) {
		return false
	}
	boot := disk.BootID(fsys)
	mayHaveRebooted := boot == [16]byte{} || boot != d.session.Boot
	if unsynced && mayHaveRebooted {
		return true
	}
	// A volume can also lose its writes while the system keeps running.
	return len(d.losses()) > 0 || len(d.consumersBeyond(fsys, d.plan.Next)) > 0
}

// withdrawClosingMark replaces the log's closing mark on disk, if this writer could not save its session in the page.
// Both would otherwise still show the last clean stop after a power loss.
func (s *Stream) withdrawClosingMark() error {
	saved := s.sessions != nil
	if saved || s.replica || len(s.live) == 0 {
		return nil
	}
	j := s.live[len(s.live)-1].j
	if err := j.Mark(false, s.durable); err != nil {
		return err
	}
	return j.Sync()
}

// consumersBeyond returns the consumers that have committed the record seq. One that cannot be read is an error for
// whoever opens it.
func (d *dirState) consumersBeyond(fsys disk.FS, seq uint64) []ConsumerInfo {
	all, _ := consumers(fsys, d.info.Dir, d.info.ID, d.plan.Next, d.drops.Lineages)
	return slices.DeleteFunc(all, func(c ConsumerInfo) bool { return uint64(c.Position.Seq) <= seq })
}

// consumersLineages returns the lineages of the consumers' positions. A consumer whose lineage is forgotten would
// start again at 0, although it was only idle.
func (d *dirState) consumersLineages(fsys disk.FS) (ids []uint64) {
	all, _ := consumers(fsys, d.info.Dir, d.info.ID, d.plan.Next, d.drops.Lineages) // as in consumersBeyond
	for _, c := range all {
		id, _ := metafile.Unmark(d.drops.Lineages, c.Position.Lineage)
		ids = append(ids, id)
	}
	return ids
}

// isCopy reports whether the directory is known to be a copy of the one that was written last.
func (d *dirState) isCopy(fsys disk.FS) bool {
	if d.session == nil { // backups have no cursors page
		return true
	}
	origin := disk.Origin(fsys, filepath.Join(d.info.Dir, metafile.CursorFile))
	return origin != 0 && d.session.Origin != 0 && origin != d.session.Origin
}

// beginLineage puts a new lineage on disk. It comes before the cursors page is reset:
// a crash in between leads here again.
func (s *Stream) beginLineage(d *dirState) error {
	var id [8]byte
	_, _ = rand.Read(id[:]) // never fails
	l := metafile.Lineage{ID: binary.LittleEndian.Uint64(id[:]) | 1, From: d.plan.Next, At: s.now().UTC()}
	if d.session != nil && d.isCopy(s.fsys) { // a restore leaves no cursors page, and begins a lineage of its own
		l.Cause, l.Origin = metafile.CauseCopy, disk.Origin(s.fsys, filepath.Join(d.info.Dir, metafile.CursorFile))
	}
	// Recovery turns some lost records into a gap. A reader that has passed them would never see it.
	for _, lost := range d.losses() {
		l.From = min(l.From, lost.From)
	}
	rewound := d.consumersBeyond(s.fsys, l.From)
	d.drops = d.drops.Begin(l, d.consumersLineages(s.fsys)...)
	save := func() error { return saveDrops(s.fsys, s.dir, d.drops) }
	if err := withoutLeftovers(s.fsys, s.dir, d.tmps, save); err != nil {
		return err
	}
	for _, c := range rewound {
		s.emit(Event{Kind: EventRewound, From: Seq(l.From), To: c.Position.Seq,
			Err: fmt.Errorf("consumer %s has committed records that the stream has lost", c.Name)})
	}
	return nil
}

// sessionMark is what the cursors page has of this session.
func (s *Stream) sessionMark() metafile.Session {
	return metafile.Session{Boot: disk.BootID(s.fsys),
		Origin:  disk.Origin(s.fsys, filepath.Join(s.dir, metafile.CursorFile)),
		Lineage: metafile.Current(s.drops.Lineages)}
}
