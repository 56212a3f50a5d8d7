package verify

import "example.com/ledger/internal/format/metafile"

// noteTiered reports the records that were not checked because they are in a bucket.
func (a *audit) noteTiered() {
	var records uint64
	for _, d := range a.drops.Ranges {
		if d.Tiered() {
			records += d.To - d.From
		}
	}
	if records > 0 {
		a.note(metafile.DropsFile,
			"%d records were moved to a bucket and were not checked; run ledgerctl tier verify", records)
	}
}
