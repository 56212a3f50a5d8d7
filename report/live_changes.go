package report

import (
	"cmp"
	"context"
	"maps"
	"slices"
)

// This file tells a following query which rows of a view have changed, so that a fill costs it one row.

// changesMax limits a changeLog. A follower that is further behind compares all rows.
const changesMax = 1 << 16

// rowNames are the cells account and sym of a row, or the arguments that select such rows.
type rowNames struct{ account, symbol string }

// A changeLog lists the names of the rows that have changed. It stays empty until a follower has asked.
type changeLog struct {
	isRead bool
	first  uint64 // the number of the first of names
	names  []rowNames
}

// A changeCursor says how far a follower has read. The zero value is before all rows.
type changeCursor struct {
	log  *changeLog
	next uint64
}

func (c *changeLog) add(names rowNames) {
	if len(c.names) == changesMax {
		c.restart()
	}
	if c.isRead {
		c.names = append(c.names, names)
	}
}

// restart says that any row may have changed.
func (c *changeLog) restart() {
	*c = changeLog{first: c.first + uint64(len(c.names)) + 1}
}

// since returns the names that have changed since a cursor, or nil for all. It advances the cursor.
func (c *changeLog) since(at *changeCursor) (changed map[rowNames]bool) {
	if at.log == c && at.next >= c.first {
		changed = map[rowNames]bool{}
		for _, names := range c.names[at.next-c.first:] {
			changed[names] = true
		}
	}
	c.isRead, *at = true, changeCursor{c, c.first + uint64(len(c.names))}
	return changed
}

// changedRows are the present rows with some names, in the order of the query. The last column is note.
type changedRows struct {
	Table
	names map[rowNames]bool // nil for all
}

// changes returns the rows of all accounts that may have changed since a cursor. If ok is false, only Run can tell.
func (vs *LiveViews) changes(ctx context.Context, source Source, l Lookup, o Options,
	at *changeCursor) (rows changedRows, ok bool) {
	ok = vs.read(ctx, source, l, o, func(v *liveView) bool {
		switch {
		case l.IsOfOrders:
			rows.names = v.changes.since(at)
			rows.Table = v.open.rowsOf(rows.names)
		case v.positions.hasFarDoubts(), l.Symbol != "" && !v.positions.symbols.isAsPrinted(l.Symbol):
			return false
		default:
			rows.names = v.changes.since(at)
			rows.Table = v.positions.rowsOf(rows.names, l.Symbol)
		}
		return true
	})
	return rows, ok
}

// rowsOf returns the rows with some names, or all. A symbol other than "" selects among them.
func (l *livePositions) rowsOf(names map[rowNames]bool, symbol string) Table {
	var list []*livePosition
	for _, account := range accountsOf(names, l.accounts, l.byAccount) {
		for _, p := range l.byAccount[account] {
			if (names == nil || names[p.names]) && (symbol == "" || p.names.symbol == symbol) {
				list = append(list, p)
			}
		}
	}
	slices.SortFunc(list, func(a, b *livePosition) int {
		return compareKeys(l.run.names.present(a.key), l.run.names.present(b.key))
	})
	return l.table(list, true)
}

// rowsOf returns the rows with some names, or all.
func (l *liveOrders) rowsOf(names map[rowNames]bool) Table {
	var list []*liveOrder
	for _, account := range accountsOf(names, l.accounts, l.byAccount) {
		for _, o := range l.byAccount[account] {
			if names == nil || names[o.names] {
				list = append(list, o)
			}
		}
	}
	slices.SortFunc(list, func(a, b *liveOrder) int { return a.place.Compare(b.place) })
	return l.table(list)
}

// accountsOf returns the keys of byAccount under which the rows with some names are, or all.
func accountsOf[Row any](names map[rowNames]bool, accounts liveNames, byAccount map[string][]Row) []string {
	if names == nil {
		return slices.Collect(maps.Keys(byAccount))
	}
	var keys []string
	for row := range names {
		keys = append(keys, accounts.keyOf(row.account))
	}
	slices.SortFunc(keys, cmp.Compare)
	return slices.Compact(keys)
}
