package evidence

import (
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/stream"
)

// This file accounts for signed records that Verify could not hash. The reasons in drops.json are not signed, so
// they only say which kind of audit entry to look for.

// checkAbsent makes findings of the absent records that no grant explains, and reports the others.
func (v *verifier) checkAbsent(c checked, authorized grants) {
	removed, tiered := authorized.removed(), authorized.tiered()
	for _, m := range c.missing {
		for _, r := range removed.Gaps(m.From, m.To) {
			v.findingIn(r.From, r.To, "the signed records %d to %d are missing, and the audit log does not say why")
		}
	}
	// A copy may still list records as tiered that the bucket has deleted since.
	elsewhere := journal.Union(slices.Concat(tiered, removed))
	for _, m := range c.tiered {
		unexplained := elsewhere.Gaps(m.From, m.To)
		for _, r := range unexplained {
			v.findingIn(r.From, r.To,
				"the signed records %d to %d are missing and listed as tiered, but the audit log has no such entry")
		}
		for _, r := range journal.Ranges(unexplained).Gaps(m.From, m.To) {
			v.skip(Range{r.From, r.To})
		}
	}
	if len(v.report.Unchecked) > 0 && v.l.src.Info().Tier == "" {
		v.note("records are listed as tiered, but the stream has no bucket")
	}
	v.checkPartial(c, authorized)
	v.listRemovals(c.missing, authorized)
}

// skip reports records that are in a bucket out of reach.
func (v *verifier) skip(r Range) {
	if !slices.Contains(v.report.Unchecked, r) {
		v.report.Unchecked = append(v.report.Unchecked, r)
	}
}

// listRemovals reports the grants that explain any of the missing records.
func (v *verifier) listRemovals(missing journal.Ranges, authorized grants) {
	listed := map[Removal]bool{}
	for _, r := range v.report.Removed {
		listed[r] = true
	}
	for _, x := range authorized {
		if !isRemoval(x.Entry) {
			continue
		}
		for _, r := range x.Ranges {
			removal := Removal{Range: r, Kind: x.Kind, At: x.At, Principal: x.Principal, Reason: x.Reason}
			if overlaps(missing, r) && !listed[removal] {
				v.report.Removed = append(v.report.Removed, removal)
			}
		}
	}
}

func overlaps(all journal.Ranges, r Range) bool {
	next, ok := all.Next(r.From)
	return all.Has(r.From) || ok && next < r.To
}

var errPartlyKept = errors.New("the audit log deletes them, and this copy keeps only some, " +
	"as when retention overtakes a backup that could not write to the stream")

// checkPartial judges the stored subtrees that have only some of their records, and no edges for the others. A
// backup keeps the start of a segment that retention dropped before its next run, but so could a forger. Such
// records therefore pass only if the deletion's signer could not have saved the edges.
func (v *verifier) checkPartial(c checked, authorized grants) {
	removed, tiered := authorized.removed(), authorized.tiered()
	withoutEdges := authorized.ranges(func(e Entry) bool { return e.Kind == KindDelete && !e.BackupEdges })
	for _, r := range c.partial {
		switch {
		case tiered.Covers(r.From, r.To) && overlaps(c.tiered, r):
			for _, kept := range c.tiered.Gaps(r.From, r.To) {
				v.skip(Range{kept.From, kept.To})
			}
		case withoutEdges.Covers(r.From, r.To):
			for _, kept := range c.missing.Gaps(r.From, r.To) {
				v.note("the records %d to %d are not verified: the audit log deletes them, and the records that were "+
					"hashed with them are gone", kept.From, kept.To-1)
			}
		case removed.Covers(r.From, r.To):
			v.parts = v.parts.Add(r.From, r.To)
		default:
			v.findingIn(r.From, r.To, "records among %d to %d cannot be checked, because the others are missing")
		}
	}
}

// incomplete returns an error if signed records were neither checked nor skipped on request.
func (v *verifier) incomplete() error {
	if skipped := v.report.Unchecked; len(skipped) > 0 && !v.o.SkipTiered {
		return fmt.Errorf("%w: the signed records %d to %d cannot be checked without it",
			stream.ErrTiered, skipped[0].From, skipped[0].To-1)
	}
	if len(v.parts) == 0 {
		return nil
	}
	more := ""
	if n := len(v.parts) - 1; n > 0 {
		more = fmt.Sprintf(" (and %d more)", n)
	}
	return fmt.Errorf("records among %d to %d%s cannot be checked: %w; %d other signed records match",
		v.parts[0].From, v.parts[0].To-1, more, errPartlyKept, v.report.Verified)
}
