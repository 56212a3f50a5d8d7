package report

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

var followRowsParam = Param{Name: "follow", Shorthand: "f", Type: Bool, Help: "continue with each row that changes"}

// checkFollowedRows refuses the arguments that concern one moment's result.
func checkFollowedRows(a Args) error {
	for _, name := range []string{"save", "keep", "lots"} {
		if a.flag("follow") && a.flag(name) {
			return invalid("--follow cannot be combined with --%s", name)
		}
	}
	return nil
}

// identifyingColumns tell the rows of positions and orders apart.
var identifyingColumns = []string{"order", "client", "account", "sym", "entry_ts", "venue", "session"}

// A rowFollower writes the rows that differ whenever its streams have new records. A live view tells it which rows may.
// Without a view it repeats the query, so it takes every argument and every stream that the query takes.
type rowFollower struct {
	request Request // of each round
	resume  Args
	w       Writer
	o       Options
	memory  *query.Budget

	sources []Source // the stream, and then those that the query has opened
	opened  map[string]Source

	columns []Column
	written map[rowNames][][]string
	cursor  changeCursor
	noted   map[string]bool
}

func followRows(ctx context.Context, source Source, r Request, w Writer, o Options) error {
	f := &rowFollower{request: Request{r.Name, maps.Clone(r.Args)}, resume: maps.Clone(r.Args), w: w, o: o,
		memory: newBudget(r.Args, o), sources: []Source{source}, opened: map[string]Source{}, noted: map[string]bool{}}
	defer f.memory.Reset()
	delete(f.request.Args, "follow")
	delete(f.request.Args, printedParam.Name)
	f.resume[printedParam.Name], f.o.Progress = "0", nil
	if o.Live == nil {
		f.o.Live = new(LiveViews)
	}
	if o.Open != nil {
		f.o.Open = func(ctx context.Context, name string) (Source, error) { return f.open(ctx, name, o) }
	}
	var seen [][]stream.Seq
	for {
		ends, err := f.ends(ctx) // before the round, which then has at least these records
		if err == nil && slices.EqualFunc(ends, seen, slices.Equal) {
			err = f.await(ctx, ends)
		} else if err == nil {
			began := time.Now()
			if seen, err = ends, f.round(ctx, r.Args.has(printedParam.Name)); err == nil {
				err = wait.Sleep(ctx, max(followPause, time.Since(began))) // a follower takes at most half the time
			}
		}
		if err != nil {
			return err
		}
	}
}

// open opens each stream once.
func (f *rowFollower) open(ctx context.Context, name string, o Options) (Source, error) {
	if f.opened[name] == nil {
		source, err := o.Open(ctx, name)
		if err != nil {
			return nil, err
		}
		f.opened[name], f.sources = source, append(f.sources, source)
	}
	return f.opened[name], nil
}

// ends returns the end of each partition of each source. A last element for each source changes with whatever else
// can change the rows: a drop, new meanings, an adopted opening, or a restore.
func (f *rowFollower) ends(ctx context.Context) (all [][]stream.Seq, _ error) {
	for _, source := range f.sources {
		v, err := source.View(ctx)
		if err != nil {
			return nil, err
		}
		changes := stampOf(stateFileOf(source))
		for _, snap := range v.Snapshots {
			changes += uint64(snap.Oldest()) + revisionOf(snap) + snap.Position(0).Lineage
		}
		all = append(all, append(v.ends(), stream.Seq(changes)))
		v.Close()
	}
	return all, nil
}

// await returns when any partition may have a new record, and after a second at the latest.
func (f *rowFollower) await(ctx context.Context, ends [][]stream.Seq) error {
	var next []stream.Seq
	var places [][2]int // of each element of next: its source and its partition
	for i, list := range ends {
		for partition, end := range list[:len(list)-1] {
			next, places = append(next, end), append(places, [2]int{i, partition})
		}
	}
	return follow.Any(ctx, func(ctx context.Context, i int, next stream.Seq) error {
		return f.sources[places[i][0]].Wait(ctx, places[i][1], next)
	}, next)
}

// present returns the rows that may have changed since the last round. The first round has the query's notes too.
func (f *rowFollower) present(ctx context.Context) (changedRows, error) {
	if l, ok := f.request.lookup(); ok && l.Account == "" && f.columns != nil {
		l.Fills = f.opened[f.request.Args["fills"]]
		if rows, ok := f.o.Live.changes(ctx, f.sources[0], l, f.o, &f.cursor); ok {
			return rows, nil
		}
	}
	f.cursor = changeCursor{}
	memory := f.memory.Step()
	defer memory.Reset()
	result := &chargedTable{memory: memory}
	if err := Run(ctx, f.sources[0], f.request, result, f.o); err != nil && !errors.Is(err, ErrUndecided) {
		return changedRows{}, err
	}
	if last := result.Columns[len(result.Columns)-1]; last.Name != noteColumn().Name { // any later row may need it
		result.Columns = withNoteColumn(result.Columns)
		for i, cells := range result.Rows {
			result.Rows[i] = append(slices.Clip(cells), "")
		}
	}
	return changedRows{Table: result.Table}, nil
}

func withNoteColumn(columns []Column) []Column {
	return append(slices.Clip(columns), Column{Name: noteColumn().Name, Kind: TextColumn, Null: true})
}

func (f *rowFollower) round(ctx context.Context, isResumed bool) error {
	result, err := f.present(ctx)
	if err != nil {
		return err
	}
	hasNews, err := f.writeEvents(&result.Table)
	if err != nil {
		return err
	}
	earlier, err := f.replace(result)
	if err != nil {
		return err
	}
	rows, isFirst := differingRows(result.Columns, earlier, result.Rows), f.columns == nil
	switch {
	case isFirst && isResumed: // the reader may have rows that have left the result since
		rows = slices.Insert(rows, 0, make([]string, len(result.Columns)))
		fallthrough
	case isFirst:
		f.columns, err = result.Columns, f.w.Begin(slices.Clone(result.Columns))
	case !slices.EqualFunc(f.columns, result.Columns, isSameColumn):
		err = invalid("the result now has other columns: start the query again")
	case len(rows) == 0 && !hasNews:
		return nil
	}
	if err == nil {
		err = writeRows(f.w, rows...)
	}
	if err != nil {
		return err
	}
	return f.w.Event(Event{Resume: f.resume})
}

func isSameColumn(a, b Column) bool { return a.Name == b.Name && a.Kind == b.Kind }

// writeEvents passes on the gaps and notes that no earlier round has had. The column note has each row's own doubts.
func (f *rowFollower) writeEvents(t *Table) (hasNews bool, err error) {
	const mostNoted = 64 // a note with a count is new in each round
	write := func(key string, e Event) {
		if !f.noted[key] && (e.Gap != nil || len(f.noted) < mostNoted) {
			f.noted[key], hasNews = true, true
			err = cmp.Or(err, f.w.Event(e))
		}
	}
	for _, gap := range t.Gaps {
		if !gap.Prefix || f.columns == nil {
			write(gap.Error(), Event{Gap: &gap})
		}
	}
	for i, note := range t.Notes {
		if t.NoteKinds[i] != NoteIncomplete {
			write(note, Event{Note: note, Kind: t.NoteKinds[i]})
		}
	}
	return hasNews, err
}

// replace notes that some rows are written, and returns the earlier rows with their names.
func (f *rowFollower) replace(now changedRows) (earlier [][]string, _ error) {
	for names := range now.names {
		earlier = append(earlier, f.written[names]...)
		delete(f.written, names)
	}
	if now.names == nil {
		earlier = slices.Concat(slices.Collect(maps.Values(f.written))...)
		f.written = make(map[rowNames][][]string, len(f.written))
	}
	cell := func(name string) func([]string) string {
		at := slices.IndexFunc(now.Columns, func(c Column) bool { return c.Name == name })
		if at < 0 {
			return func([]string) string { return "" }
		}
		return func(cells []string) string { return cells[at] }
	}
	account, symbol := cell("account"), cell("sym")
	for _, cells := range now.Rows {
		names := rowNames{account(cells), symbol(cells)}
		f.written[names] = append(f.written[names], cells)
	}
	f.memory.Release(bytesOfRows(earlier))
	return earlier, f.memory.Reserve(bytesOfRows(now.Rows))
}

// differingRows returns the rows that turn some rows into others: first those that have left, and then the changed ones.
func differingRows(columns []Column, earlier, present [][]string) (rows [][]string) {
	identifies := make([]bool, len(columns))
	for i, c := range columns {
		identifies[i] = slices.Contains(identifyingColumns, c.Name)
	}
	byIdentity := func(rows [][]string) (keys []string, all map[string][][]string) {
		all, identity := make(map[string][][]string, len(rows)), make([]string, len(columns))
		for _, cells := range rows {
			for i := range min(len(columns), len(cells)) {
				if identifies[i] {
					identity[i] = cells[i]
				}
			}
			key := strings.Join(identity, "\x00")
			keys, all[key] = append(keys, key), append(all[key], cells)
		}
		return keys, all
	}
	_, before := byIdentity(earlier)
	keys, now := byIdentity(present)
	var gone []string
	for key, old := range before {
		if len(now[key]) < len(old) {
			gone = append(gone, key)
		}
	}
	slices.Sort(gone)
	for _, key := range gone {
		rows = append(rows, strings.Split(key, "\x00"))
	}
	for i, cells := range present {
		if !slices.EqualFunc(now[keys[i]], before[keys[i]], slices.Equal) {
			rows = append(rows, cells)
		}
	}
	return rows
}

// The memory of a row that a follower keeps, besides twice its text.
const followedCellBytes, followedRowBytes = 32, 128

func bytesOfRows(rows [][]string) (bytes int64) {
	for _, cells := range rows {
		bytes += followedRowBytes
		for _, cell := range cells {
			bytes += int64(followedCellBytes + 2*len(cell))
		}
	}
	return bytes
}

// A chargedTable is a Table that reserves the memory of its rows.
type chargedTable struct {
	Table
	memory *query.Budget
}

// Write implements Writer.
func (t *chargedTable) Write(row *Row) error {
	if err := t.memory.Reserve(int64(2*len(row.Buf) + row.Len()*followedCellBytes + followedRowBytes)); err != nil {
		return err
	}
	return t.Table.Write(row)
}
