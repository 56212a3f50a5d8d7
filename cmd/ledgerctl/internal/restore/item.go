package restore

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/tierapi"
	"example.com/ledger/partition"
)

// An item is a stream or a set, with all its copies.
type item struct {
	id, name string
	origin   string            // the backup that gave the name, or ""
	layout   *partition.Layout // nil for a stream
	parts    []*part           // a stream has one

	created    time.Time
	seen       time.Time // when the store is last known to have had it
	unrecorded bool      // a source is from a release that records no removals

	action   Action
	problems []error // known before anything is copied
}

// A part is a stream or one partition.
type part struct {
	name   string   // such as fills or fills@3
	copies []*saved // newest first, once the item is prepared
}

func (x *part) has(id string) bool {
	return slices.ContainsFunc(x.copies, func(c *saved) bool { return c.settings.ID == id })
}

func (it *item) problem(format string, args ...any) {
	it.problems = append(it.problems, fmt.Errorf(format, args...))
}

// grow takes a layout, unless one with more partitions is known.
func (it *item) grow(l partition.Layout) {
	if it.layout == nil || l.Partitions > it.layout.Partitions {
		it.layout = &l
	}
	it.extend(l.Partitions)
}

func (it *item) extend(parts int) {
	for len(it.parts) < parts {
		it.parts = append(it.parts, &part{})
	}
}

func (it *item) add(index int, c *saved) {
	it.extend(index + 1)
	it.parts[index].copies = append(it.parts[index].copies, c)
	if it.created.IsZero() || c.settings.CreatedAt.Before(it.created) {
		it.created = c.settings.CreatedAt
	}
}

func (it *item) copies() (all []*saved) {
	for _, x := range it.parts {
		all = append(all, x.copies...)
	}
	return all
}

// latest returns the last time at which the item is known to have had its name.
func (it *item) latest() time.Time { return later(it.created, it.seen) }

func (it *item) bytes() (sum int64) {
	for _, x := range it.parts {
		if len(x.copies) > 0 {
			sum += x.copies[0].bytes
		}
	}
	return sum
}

// sum changes when the sources have something else of the item.
func (it *item) sum() string {
	h := sha256.New()
	for _, c := range it.copies() {
		_, _ = fmt.Fprintln(h, c.source, c.settings.ID, c.held, c.end, c.at.UnixNano()) // a hash never fails
		for _, name := range slices.Sorted(maps.Keys(c.consumers)) {
			_, _ = fmt.Fprint(h, tierapi.ConsumerStamp(c.consumers[name]))
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil))
}

// order names the parts, and sorts their copies. It leaves out the copies that do not lead to the newest one.
func (it *item) order() {
	if it.layout != nil && len(it.parts) > it.layout.Partitions {
		it.problem("the partitions of %s from %d on are not restored: their first backup is unfinished, and no "+
			"source has the set's new layout", it.name, it.layout.Partitions)
		it.parts = it.parts[:it.layout.Partitions]
	}
	for i, x := range it.parts {
		x.name = it.name
		if it.layout != nil {
			x.name = partition.Name(it.name, i)
		}
		if len(x.copies) == 0 {
			it.problem("no source has %s, so it is restored without records", x.name)
			continue
		}
		// A partition has several IDs if an earlier restore has created it again.
		slices.SortStableFunc(x.copies, func(a, b *saved) int {
			if a.settings.ID != b.settings.ID {
				return b.settings.CreatedAt.Compare(a.settings.CreatedAt)
			}
			return byRecords(b, a)
		})
		newest := x.copies[0]
		x.copies = slices.DeleteFunc(x.copies, func(c *saved) bool { return !it.precedes(x, c, newest) })
	}
}

// precedes reports whether c is an earlier state of the newest copy. Otherwise it names the records that are left out.
func (it *item) precedes(x *part, c, newest *saved) bool {
	from := c.forkFrom(newest)
	if c.settings.ID != newest.settings.ID {
		from = 0
	}
	if from == c.end {
		return c.settings.ID == newest.settings.ID
	}
	it.problem("%s has other records [%d, %d) of %s than %s, whose history began later; to get them, restore that "+
		"source alone to another directory", c.source, from, c.end, x.name, newest.source)
	return false
}

// held returns the records that any copy has.
func (x *part) held() (all journal.Ranges) {
	for _, c := range x.copies {
		all = union(all, c.held)
	}
	return all
}

// stranded returns the records that had moved to a bucket, and that no copy has.
func (x *part) stranded() journal.Ranges {
	accounted := x.held()
	for _, c := range x.copies {
		accounted = union(accounted, c.expired)
	}
	return without(dropped(x.copies[0].drops, isTiered), accounted)
}

func rangesText(all journal.Ranges) string {
	texts := make([]string, len(all))
	for i, r := range all {
		texts[i] = fmt.Sprintf("[%d, %d)", r.From, r.To)
	}
	return strings.Join(texts, ", ")
}
