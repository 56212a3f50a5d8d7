package restore

import (
	"maps"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/backup"
	"example.com/ledger/partition"
)

// findLastNames returns, by ID, the name under which a backup has last copied each stream that the store has renamed,
// and no longer had at the last backup. The contents list only the names of the other streams. dirs are the copies.
func (p *Plan) findLastNames(b backupDir, dirs []string) map[string]string {
	if b.At.IsZero() { // backups of single streams may have any names
		return nil
	}
	byID := map[string][]string{}
	for _, dir := range dirs {
		if e, err := backup.Identify(p.o.fsys, dir); err == nil { // addCopy reports the error
			byID[e.ID] = append(byID[e.ID], dir)
		}
	}
	for id := range maps.Values(b.Streams) {
		delete(byID, id)
	}
	names := map[string]string{}
	for id, copies := range byID {
		if len(copies) > 1 {
			newest := slices.MaxFunc(copies, func(x, y string) int { return p.compareCopies(b, x, y) })
			names[id] = filepath.Base(newest)
		}
	}
	return names
}

// compareCopies orders two copies of a stream or set, the older one first. Only some partitions may have grown.
func (p *Plan) compareCopies(b backupDir, x, y string) int {
	older, newer := p.readParts(b, x), p.readParts(b, y)
	if len(older) != len(newer) || len(older) == 0 {
		return len(older) - len(newer)
	}
	for i := range older {
		if older[i].end != newer[i].end {
			return byRecords(older[i], newer[i])
		}
	}
	return byRecords(older[0], newer[0])
}

// readParts returns the stream in dir, or its partitions, as far as they can be read.
func (p *Plan) readParts(b backupDir, dir string) (parts []*saved) {
	dirs, err := partition.Dirs(dir)
	if err != nil {
		dirs = []string{dir}
	}
	for _, part := range dirs {
		c, err := readCopy(p.o.fsys, b.dir, part, b.At)
		if err != nil { // addCopy reports it
			break
		}
		parts = append(parts, c)
	}
	return parts
}
