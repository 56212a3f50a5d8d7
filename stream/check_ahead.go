package stream

import (
	"slices"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/segment"
)

const (
	checkFilesMin   = 8       // a shorter loop starts no goroutine
	checkRecordsMin = 1 << 13 // of a file that is worth a task
)

// checkWindow returns the number of files to check ahead. Their columns must stay in the last-level cache until the
// loop reads them.
func checkWindow(columns int) int {
	const fewColumns, ofFew, ofMany = 3, 8, 3
	if columns <= fewColumns {
		return ofFew
	}
	return ofMany
}

// A checker maps the local files that a loop is about to read, and verifies their checksums, on a spare processor. It
// learns the columns from the first file in which the loop has to verify some itself, so a loop over files that were
// read within the last minute starts no goroutine. The checker reports no errors: the loop meets them in their turn.
type checker struct {
	to Seq // of the loop

	// Until the tasks start:
	watched *segment.File // the file that the loop is reading, if its columns are to be learned
	known   []int         // the fields of watched that needed no check

	tasks      *parallel.Ahead
	first, end int      // of their files, in held
	held       *version // keeps those files, because the loop's body may close the snapshot
}

// before is called before the loop gets a part.
func (c *checker) before(p Part) {
	if p.file == nil || p.far || p.inBase {
		return
	}
	if c.tasks != nil {
		if c.first <= p.index && p.index < c.end {
			c.tasks.Await(p.index - c.first)
		}
		return
	}
	snap := p.n
	if p.Len() < checkRecordsMin || snap.base != nil { // with Recheck, the files are the snapshot's own
		return
	}
	c.first, c.end = p.index+1, locate(snap.v.files, uint64(min(c.to, snap.End())))
	if c.end-c.first >= checkFilesMin {
		c.watched, c.known = p.file, p.file.Touched()
	}
}

// after is called when the loop is done with a part.
func (c *checker) after(p Part) {
	if c.watched == nil {
		return
	}
	fields := slices.DeleteFunc(c.watched.Touched(), func(field int) bool { return slices.Contains(c.known, field) })
	c.watched = nil
	snap := p.n
	if len(fields) == 0 || parallel.Processors() < 2 || snap.closed.Load() || !snap.v.hold() {
		return
	}
	c.held = snap.v
	files := snap.v.files[c.first:c.end]
	ctx := parallel.Sparing(orBackground(snap.remote.ctx))
	check := func(_, i int) { checkFields(files[i].File, fields) }
	c.tasks = parallel.StartAhead(ctx, 2, len(files), checkWindow(len(fields)), check)
}

// stop returns when no task runs any more.
func (c *checker) stop() {
	if c.tasks != nil {
		c.tasks.Stop()
		c.held.release()
	}
}

func checkFields(f *segment.File, fields []int) {
	g, err := f.Acquire()
	if err != nil {
		return
	}
	defer f.Release()
	for _, field := range fields {
		// A later version of the schema has all stored fields of an earlier one, at the same indexes.
		if field >= g.Schema().NumFields() || g.Check(field) != nil {
			return
		}
	}
}
