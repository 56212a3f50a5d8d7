package backup

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/format/streamdir"
)

// state copies the checkpoints of positions and orders. They must include the records that the copy lacks, and must not
// have seen any beyond its end. So call it after copying the segments, and before writing the copy's drops. If
// retention has replaced the file meanwhile, the newer one is taken if it fits, and otherwise b.earlierState.
func (b *backup) state(drops metafile.Drops, end uint64) error {
	if b.o.Replica != nil { // the cluster writes the file of its log
		return nil
	}
	content, err := readSidecar(b.fsys, b.dir, metafile.StateFile)
	if err != nil {
		return err
	}
	now, _ := statefile.Decode("", content, b.info.ID) // sidecar reports a corrupt file
	if bytes.Equal(content, b.earlierState) || now.SeenOf(b.info.ID) <= end {
		return b.sidecar(metafile.StateFile, content)
	}
	earlier, _ := statefile.Decode("", b.earlierState, b.info.ID)
	isOvertaken := func(d metafile.Drop) bool {
		isIncluded := len(earlier.Checkpoints) > 0 && earlier.Includes(journal.Range{From: d.From, To: d.To})
		return metafile.KindOf(d.Reason).ByRetention() && !isIncluded
	}
	if slices.ContainsFunc(drops.Ranges, isOvertaken) {
		b.damaged = append(b.damaged, errors.New("retention overtook the backup, so the copy has no positions or "+
			"open orders; run it again"))
	}
	return b.sidecar(metafile.StateFile, b.earlierState)
}

// promisesState reports whether the copy's drops.json promises a kept.json. Call it after state. If the stream has lost
// the file, the copy keeps the promise, so that a restore does not hide the loss.
func (b *backup) promisesState() bool {
	source, _ := streamdir.ReadDrops(b.fsys, b.dir, b.id) // writeDrops reports the error
	switch {
	case b.o.Replica != nil: // the checkpoint of the log may be older than the first file
		return source.Kept && b.o.Replica.HasState
	case statefile.IsLost(b.fsys, b.dir, source):
		b.damaged = append(b.damaged, fmt.Errorf("%s is not in the copy: %w", metafile.StateFile, statefile.Lost(b.dir)))
		return true
	}
	return source.Kept && statefile.Exists(b.fsys, b.dest)
}
