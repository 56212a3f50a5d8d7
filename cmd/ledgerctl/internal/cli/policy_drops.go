package cli

import (
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/store/connect"
)

// watchDrops returns a function that prints what retention has since dropped from a local stream or set. It compares
// drops.json, because the writer may be another process, and drops in the background. A server logs its own drops.
func (a *app) watchDrops(location string) (report func()) {
	if connect.IsRemote(location) {
		return func() {}
	}
	dirs, _ := tierDirs(location) // the command reports a set that cannot be read
	before := make([][]metafile.Drop, len(dirs))
	for i, dir := range dirs {
		before[i] = droppedRanges(dir)
	}
	return func() {
		for i, dir := range dirs {
			for _, d := range newDrops(before[i], droppedRanges(dir)) {
				if rule, ok := d.Rule(); ok {
					a.note("retention dropped %s, %s, from %s by --%s", plural(d.To-d.From, "record"),
						seqRange(d.From, d.To), dir, rule)
				}
			}
		}
	}
}

// droppedRanges returns none if drops.json cannot be read. No writer then opens the stream.
func droppedRanges(dir string) []metafile.Drop {
	path := filepath.Join(dir, metafile.DropsFile)
	content, err := streamdir.Read(disk.OS(), path, streamdir.SmallMax)
	if err != nil {
		return nil
	}
	drops, _ := metafile.DecodeDrops(path, content)
	return drops.Ranges
}

// newDrops returns the parts of after that before lacks. Both are in order, and a range only grows.
func newDrops(before, after []metafile.Drop) (fresh []metafile.Drop) {
	for _, d := range after {
		for len(before) > 0 && before[0].From < d.To {
			if d.From < before[0].From {
				fresh = append(fresh, metafile.Drop{From: d.From, To: before[0].From, Reason: d.Reason})
			}
			d.From = max(d.From, before[0].To)
			before = before[1:]
		}
		if d.From < d.To {
			fresh = append(fresh, d)
		}
	}
	return fresh
}
