package restore

// This file decides which stream gets each name. Only records decide: a removal, a migration, or a backup that has
// given the name to another stream. If they leave several streams, the operator chooses.

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// decide sets the action of each item.
func (p *Plan) decide() {
	for _, it := range p.items {
		it.action = Restore
		p.applyRemoval(it)
	}
	for _, it := range p.with(Removed) {
		p.spareIfMoved(it)
	}
	p.removed = p.with(Removed)
	alive := p.with(Restore)
	for _, it := range alive {
		for _, other := range alive {
			if other == it || other.name != it.name || other.action != Restore {
				continue
			}
			if reason := p.succession(it, other); reason != "" {
				it.action, it.reason = Replaced, "several streams were named "+it.name+", and "+reason
			}
		}
	}
	alive = p.with(Restore)
	for _, it := range alive {
		if len(named(alive, it.name)) > 1 {
			it.action = Ambiguous
		}
	}
}

func named(items []*item, name string) []*item {
	return slices.DeleteFunc(slices.Clone(items), func(it *item) bool { return it.name != name })
}

func errAmbiguous(rivals []*item) error {
	var all []string
	for _, it := range rivals {
		all = append(all, it.describe())
	}
	return fmt.Errorf("several streams were named %s, and no source records which one counts: %s; choose one with "+
		"--stream ID", rivals[0].name, strings.Join(all, ", and "))
}

// applyRemoval leaves an item out if a source records its removal, and none has anything newer of it.
func (p *Plan) applyRemoval(it *item) {
	var at time.Time
	source := ""
	note := func(when time.Time, where string, contradicted bool) {
		if when.After(at) {
			at, source = when, where
		}
		if !when.IsZero() && !contradicted {
			it.removedIn = append(it.removedIn, where)
		}
	}
	for _, b := range p.backups {
		listed := b.Cluster == "" && b.Streams[it.name] == it.id // a cluster's node may have been behind
		note(b.Removed[it.id], b.dir, listed)
	}
	inBackup := at
	for _, a := range p.archives {
		note(a.removals[it.id].At, a.place.URL, it.overtaken)
		for _, c := range it.copies() {
			note(a.removals[c.settings.ID].At, a.place.URL, it.overtaken)
		}
	}
	if at.IsZero() {
		return
	}
	record := fmt.Sprintf("%s records its removal at %s", source, at.UTC().Format(time.RFC3339))
	overtaken := it.overtaken && at.After(inBackup) // a backup may know of a second removal
	newer := overtaken || it.seen.After(at) || it.uploaded.After(at)
	if newer || len(it.removedIn) == 0 {
		it.reason = record + ", but it was backed up or uploaded later"
		return
	}
	it.action, it.reason = Removed, record
}

// spareIfMoved restores a removed item if only the clocks of two machines say that the removal came last. Another
// stream that has its name confirms the removal.
func (p *Plan) spareIfMoved(it *item) {
	moved := it.movedSince(it.removedIn)
	if moved == nil || len(named(p.with(Restore), it.name)) > 0 {
		return
	}
	it.action = Restore
	it.reason += ", but " + moved.source + " has it after a move, a restore or a power loss that may be later"
}

// movedSince returns a copy with a lineage that the given sources do not know, or nil. A stream begins one when it
// continues in another directory. That may be on another machine, so its times cannot be compared with the sources'.
func (it *item) movedSince(sources []string) *saved {
	for _, x := range it.parts {
		known := slices.DeleteFunc(slices.Clone(x.copies), func(c *saved) bool { return !slices.Contains(sources, c.source) })
		for _, c := range x.copies {
			if len(known) == 0 || len(c.drops.Lineages) == 0 {
				continue
			}
			newest := c.drops.Lineages[len(c.drops.Lineages)-1]
			isNewest := func(l metafile.Lineage) bool { return l.ID == newest.ID }
			if allOf(known, func(k *saved) bool { return !slices.ContainsFunc(k.drops.Lineages, isNewest) }) {
				return c
			}
		}
	}
	return nil
}

// succession returns the record by which another stream has taken an item's name, or "". Records of the item from
// after that event void it, because both streams have then continued.
func (p *Plan) succession(it, other *item) string {
	if p.dest.record.Streams[it.name].ID == other.id {
		return "an earlier restore has chosen " + other.id
	}
	if p.dest.record.Streams[it.name].ID == it.id || len(it.copies()) == 0 {
		return ""
	}
	migrated := func(c *saved) bool {
		return slices.ContainsFunc(other.copies(), func(to *saved) bool {
			end, ok := backup.MigratedAt(to.settings, to.drops, c.settings.ID)
			return ok && c.end <= end
		})
	}
	if allOf(it.copies(), migrated) {
		return "it was migrated to " + other.id
	}
	for _, backup := range other.currentIn {
		displaced := func(c *saved) bool {
			return slices.ContainsFunc(it.copies(), func(old *saved) bool {
				return old.older && old.source == backup && old.settings.ID == c.settings.ID && c.end <= old.end
			})
		}
		if allOf(it.copies(), displaced) {
			return backup + " has given the name to " + other.id
		}
	}
	return ""
}

func allOf(copies []*saved, f func(*saved) bool) bool {
	return !slices.ContainsFunc(copies, func(c *saved) bool { return !f(c) })
}

// choose keeps only the items that Options.Streams asks for.
func (p *Plan) choose() error {
	if len(p.o.Streams) == 0 {
		return nil
	}
	p.unread = slices.DeleteFunc(p.unread, func(u unread) bool {
		return u.name != "" && !slices.Contains(p.o.Streams, u.name)
	})
	var chosen []*item
	for _, wanted := range p.o.Streams {
		it, err := p.find(wanted)
		if err != nil {
			return err
		}
		if slices.Contains(chosen, it) {
			continue
		}
		if len(named(chosen, it.name)) > 0 {
			return fmt.Errorf("%w: two of the streams are named %s: restore them to different directories",
				stream.ErrOption, it.name)
		}
		chosen = append(chosen, it)
	}
	for _, it := range chosen {
		it.action = Restore
	}
	p.removed = slices.DeleteFunc(p.removed, func(it *item) bool {
		return slices.Contains(chosen, it) || len(named(chosen, it.name)) == 0
	})
	p.items = chosen
	return nil
}

// find returns the item that a name or an ID means.
func (p *Plan) find(wanted string) (*item, error) {
	isOther := func(it *item) bool { return it.name != wanted && it.id != wanted }
	matches := slices.DeleteFunc(slices.Clone(p.items), isOther)
	if i := slices.IndexFunc(matches, func(it *item) bool { return it.action == Restore }); i >= 0 {
		return matches[i], nil
	}
	if len(matches) == 0 {
		return nil, errors.Join(fmt.Errorf("%w: no source has a stream %.70q that can be read", stream.ErrNotFound, wanted),
			errors.Join(p.unreadErrors()...))
	}
	if len(matches) > 1 && matches[0].id != wanted {
		return nil, errAmbiguous(matches)
	}
	return matches[0], nil
}

// LeftOut returns a line for each stream that is left out on purpose, with the reason.
func (p *Plan) LeftOut() (lines []string) {
	for _, it := range p.items {
		if it.action == Removed || it.action == Replaced {
			lines = append(lines, fmt.Sprintf("%s is left out: %s; --stream %s restores it", it.name, it.reason, it.id))
		}
	}
	return lines
}

// noteDoubts names the streams among which the operator must choose, and those that may have been removed.
func (p *Plan) noteDoubts() {
	if len(p.o.Streams) > 0 {
		return
	}
	var last backupDir
	if len(p.backups) > 0 {
		last = p.backups[0]
	}
	var unrecorded []string
	for _, it := range p.items {
		switch {
		case it.action == Ambiguous:
			if rivals := named(p.with(Ambiguous), it.name); it == rivals[0] {
				it.problem("%s is not restored: %w", it.name, errAmbiguous(rivals))
			}
		case it.action != Restore:
		case it.reason != "":
			p.warn("%s is restored: %s", it.name, it.reason)
		case it.latest().Before(last.At):
			p.warn("%s was not in the store at the last backup, but no removal is recorded, so it is restored", it.name)
		case it.unrecorded && it.seen.IsZero():
			unrecorded = append(unrecorded, it.name)
		}
	}
	if len(unrecorded) > 0 {
		p.warn("the source records no removals of these streams, so they are restored even if they "+
			"were removed: %s", strings.Join(unrecorded, ", "))
	}
}
