package restore

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/tierapi"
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
	uploaded   time.Time // of its last upload, where the bucket has no later record of its removal
	overtaken  bool      // it has uploaded since a bucket recorded its removal
	currentIn  []string  // the backups in which it has its name
	removedIn  []string  // the sources that record its removal, and have nothing newer of it
	unrecorded bool      // a source is from a release that records no removals

	action   Action
	reason   string  // why it is left out, or is restored despite a recorded removal
	problems []error // known before anything is copied
}

// A part is a stream or one partition.
type part struct {
	name   string   // such as fills or fills@3
	copies []*saved // newest first, once the item is prepared
	forked []*saved // copies that only supply segments, cut to the records that they share with the newest

	renamed []*saved // copies under a name that the stream has had before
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
	x := it.parts[index]
	if c.renamed {
		x.renamed = append(x.renamed, c)
	} else {
		x.copies = append(x.copies, c)
	}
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

// describe tells the item from others of its name.
func (it *item) describe() string {
	var sources []string
	for _, c := range it.copies() {
		sources = append(sources, c.source)
	}
	if len(sources) == 0 {
		return it.id + " without a copy"
	}
	slices.Sort(sources)
	return fmt.Sprintf("%s in %s, created at %s", it.id, strings.Join(slices.Compact(sources), " and "),
		it.created.UTC().Format(time.RFC3339))
}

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

// order names the parts, and sorts their copies. It fails if nothing says which history of a part counts.
func (it *item) order() error {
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
		if err := it.orderCopies(x); err != nil {
			return err
		}
	}
	return nil
}

// orderCopies puts the newest copy first, sets the copies of other histories apart, and names their records.
func (it *item) orderCopies(x *part) error {
	slices.SortStableFunc(x.copies, func(a, b *saved) int { return byRecords(b, a) })
	newest := x.copies[0]
	// A test copy begins a lineage, as a restored stream does. Only an adoption lets it replace the original's records.
	original := slices.IndexFunc(x.copies, func(c *saved) bool { return !c.unadopted && c.forkFrom(newest) < c.end })
	if newest.unadopted && original >= 0 {
		newest = x.copies[original]
	}
	all := x.copies
	x.copies = []*saved{newest}
	for _, c := range all {
		from := c.forkFrom(newest)
		switch {
		case c == newest:
		case from == c.end && c.settings.ID == newest.settings.ID:
			x.copies = append(x.copies, c)
		case from == c.end: // an empty partition that an earlier restore has created
		case c.unadopted || newest.continues(c):
			it.problem("%s has other records [%d, %d) of %s than %s, whose history counts; to get them, restore that "+
				"source alone to another directory", c.source, from, c.end, x.name, newest.source)
			x.forked = append(x.forked, c.before(from))
		default:
			return fmt.Errorf("%s and %s have different records of %s from %d on, and neither continues the other; to "+
				"choose, name only one source, with --only-listed and --stream %s", newest.source, c.source, x.name, from,
				it.name)
		}
	}
	return nil
}

// suppliers returns the copies from which segments may come.
func (x *part) suppliers() []*saved { return slices.Concat(x.copies, x.forked) }

// held returns the records that any copy has.
func (x *part) held() (all journal.Ranges) {
	for _, c := range x.suppliers() {
		all = union(all, c.held)
	}
	return all
}

// offline returns the records that are only in an archive storage class, and must be fetched. thin may be nil.
func (x *part) offline(thin *archive) journal.Ranges {
	var readable journal.Ranges
	for _, c := range x.suppliers() {
		readable = union(readable, without(c.held, c.offline))
		if thin != nil && c.archive == thin {
			readable = union(readable, c.held)
		}
	}
	return without(x.held(), readable)
}

// stranded returns the records that had moved to a bucket, and that no copy has.
func (x *part) stranded() journal.Ranges {
	accounted := x.held()
	for _, c := range x.suppliers() {
		accounted = union(accounted, c.expired)
	}
	return without(dropped(x.copies[0].drops, metafile.Drop.Tiered), accounted)
}

func rangesText(all journal.Ranges) string {
	texts := make([]string, len(all))
	for i, r := range all {
		texts[i] = fmt.Sprintf("[%d, %d)", r.From, r.To)
	}
	return strings.Join(texts, ", ")
}
