package verify

import (
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
)

// uncoveredDrop returns the first range that retention has dropped beyond the checkpoints in a kept.json.
func (d *dirState) uncoveredDrop(content []byte) (_ metafile.Drop, found bool) {
	state, _ := statefile.Decode("", content, metafile.FormatID(d.id)) // auditSidecars reports a corrupt file
	for _, drop := range d.drops.Ranges {
		if metafile.KindOf(drop.Reason).ByRetention() && !state.Includes(journal.Range{From: drop.From, To: drop.To}) {
			return drop, true
		}
	}
	return metafile.Drop{}, false
}

// auditState reports a lost kept.json. It only tells of checkpoints that no query can continue: the files are sound, so
// that is no problem to repair.
func (a *audit) auditState() {
	if a.isStateLost {
		a.problem(Problem{File: metafile.StateFile, Kind: KindMissing, Offset: -1,
			Detail: "the file is missing, with the positions and orders that retention has carried forward"})
	}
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

// giveUpState plans a drops.json that promises no kept.json, if that file is lost or corrupt and no copy replaces it.
func (r *planner) giveUpState() (err error) {
	const name = metafile.StateFile
	isBad := slices.ContainsFunc(r.report.Problems, func(p Problem) bool { return p.File == name })
	if !r.drops.Kept || !isBad || r.made[name] {
		return nil
	}
	r.took[name] = r.isStateLost // then nothing can go to quarantine
	drops, detail := r.drops, "without "+name+": "+without[name]
	if r.do.drops != nil {
		if drops, err = metafile.DecodeDrops(metafile.DropsFile, r.do.drops.data); err != nil {
			return err
		}
	}
	drops.Kept = false
	content, err := drops.Encode()
	r.do.drops = &rewrite{at: -1, data: content, Op: OpRebuild, File: metafile.DropsFile, Detail: detail}
	return err
}
