package verify

import (
	"crypto/rand"
	"encoding/binary"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// lineages returns those of a stream whose drops.json can't be read. The backup has them if
// none began since. Otherwise only the newest one's id may be known, and not where it began:
// then readers of any other are told to read all again. They would miss records without a
// word if it was left out.
func (r *planner) lineages() []metafile.Lineage {
	current, known := r.currentLineage()
	if from := r.do.backup; known && from != nil && metafile.Current(from.drops.Lineages) == current {
		return from.drops.Lineages
	}
	if known && current == 0 {
		return nil
	}
	if !known {
		var id [8]byte
		_, _ = rand.Read(id[:]) // never fails
		current = binary.LittleEndian.Uint64(id[:]) | 1
	}
	return []metafile.Lineage{{ID: current, At: r.do.now}}
}

// currentLineage returns the newest lineage as the last writer noted it in the cursors page.
// That is believed only while the system runs on which it was written: the page isn't synced.
func (r *planner) currentLineage() (id uint64, known bool) {
	c, ok, err := metafile.DecodeCursors(r.cursorPage)
	if !ok || err != nil || c.ID != r.id || len(r.cursorPage) < metafile.CursorSize {
		return 0, false
	}
	s := metafile.DecodeSession(r.cursorPage)
	return s.Lineage, s.Boot != [16]byte{} && s.Boot == disk.BootID(r.do.fsys)
}
