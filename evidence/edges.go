package evidence

import (
	"errors"
	"fmt"

	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/stream"
)

// The log has one hash for up to 256 records. If some of those records are gone, the others can be checked only
// with edges: hashes of the missing ones, which are saved while they still exist. Edges need no signature, because
// a wrong one does not add up to the signed hash.

// addEdges saves the hashes that proofs of the neighbours need once a range is gone. The log has them
// already unless the segments were rearranged after they were hashed, as a restore may do.
func (d *draft) addEdges(r Range) error {
	if signed := d.t.seq(d.frontier.size()); r.To > signed {
		return fmt.Errorf("%w: the records from %d on are not durable yet", ErrNotSigned, signed)
	}
	records := d.t.records(d.ctx, d.snap)
	defer records.close()
	stored, computed := d.t.hasher(nil), d.t.hasher(records)
	for x := range cover(d.t.index(r.From), d.t.index(r.To)) {
		if x.level == tileLevel {
			continue
		}
		_, err := stored.hash(x)
		if errors.Is(err, errNotStored) {
			var h Hash
			if h, err = computed.hash(x); err == nil {
				d.frame.edges = append(d.frame.edges, hashed{x, h})
			} else if d.ctx.Err() == nil {
				err = nil // unreadable records must remain deletable
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addBackupEdges saves the hashes that a backup needs if it has only the start of a segment in one of the ranges.
func (d *draft) addBackupEdges(ranges []Range) error {
	if len(ranges) == 0 {
		return nil
	}
	ends, err := d.l.backupEnds(d.snap)
	if err != nil {
		return err
	}
	if d.l.host.BackupEnds != nil {
		ends = append(ends, d.l.host.BackupEnds(d.ctx)...)
	}
	for _, r := range ranges {
		for _, end := range ends {
			if end <= r.From || end >= r.To {
				continue
			}
			tileEnd := d.t.seq((d.t.index(end) + tileSize - 1) / tileSize * tileSize)
			if err := d.addEdges(Range{end, min(r.To, tileEnd)}); err != nil {
				return err
			}
		}
	}
	return nil
}

// backupEnds returns where backups end among the records on this disk.
func (l *Log) backupEnds(snap *stream.Snapshot) ([]uint64, error) {
	dropped := append(snap.Dropped(), snap.Tiered()...)
	return evidencelog.BackupEnds(l.host.FS, l.dir, func(end uint64) (obsolete bool) {
		for _, d := range dropped {
			if uint64(d.From) <= end && end < uint64(d.To) {
				return true
			}
		}
		return false
	})
}
