package verify

import (
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
)

// uncoveredDrop returns the first range that retention has dropped beyond the checkpoints in a kept.json.
func (d *dirState) uncoveredDrop(content []byte) (_ metafile.Drop, found bool) {
	state, _ := statefile.Decode("", content, metafile.FormatID(d.id)) // auditSidecars reports a corrupt file
	covered, hasCheckpoints := state.Covered()
	for _, drop := range d.drops.Ranges {
		if hasCheckpoints && drop.To > covered && !drop.Tiered() && metafile.KindOf(drop.Reason).ByRetention() {
			return drop, true
		}
	}
	return metafile.Drop{}, false
}

// auditState tells of checkpoints that no query can continue. The records are sound, so that is no problem to repair.
func (a *audit) auditState() {
	if drop, found := a.uncoveredDrop(a.sidecars[metafile.StateFile]); found {
		a.note(metafile.StateFile, "its checkpoints lack some of the dropped records [%d, %d), so positions and open "+
			"orders fail; adopt an opening with --keep, or give ledgerctl alter --no-state", drop.From, drop.To)
	}
}

// fittingState returns a copy of kept.json if it can replace a lost one, and otherwise nil.
func (d *dirState) fittingState(current, other []byte) []byte {
	if _, isOld := d.uncoveredDrop(other); isOld || current != nil {
		return nil
	}
	return other
}
