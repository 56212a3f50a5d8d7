package restore

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// newestState returns the copy with the newest settings and consumers. A backup has all records of its moment, but a
// bucket may have only the sealed ones. So a bucket can be newer than a backup that has more records.
func (x *part) newestState() *saved {
	newest := x.copies[0]
	for _, c := range x.copies {
		if c.archive != nil && x.copies[0].archive == nil && byState(c, newest) > 0 {
			newest = c
		}
	}
	return newest
}

// settings are those that may be newer than a partition's records.
type settings struct {
	versions  *schema.History // with the meanings
	retention retention.Policy
	bucket    tier.Settings
}

// settingsOf returns the settings that a part gets. A set's partitions may be from different moments, and a server or
// cluster needs them alike, so the newest one decides.
func (it *item) settingsOf(x *part) settings {
	own := x.newestState()
	newest := own
	for _, other := range it.parts {
		if len(other.copies) > 0 && byState(other.newestState(), newest) > 0 {
			newest = other.newestState()
		}
	}
	s := settings{newest.settings.Versions(), own.settings.Retention, own.bucket()}
	sameBackup := own.archive == nil && own.source == newest.source
	if sameBackup || newest.bucket().URL == "" {
		return s
	}
	s.bucket = newest.bucket()
	if own.archive == nil {
		s.retention = newest.settings.Retention
	}
	return s
}

// dictionary returns the strings of all copies, or nil.
func (it *item) dictionary() (all []byte, err error) {
	for _, c := range it.copies() {
		if all, err = mergeStrings(all, c.dictionary); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// mergeStrings adds the strings of other to a dictionary, except in fields where their codes differ. Both may be nil.
func mergeStrings(dictionary, other []byte) ([]byte, error) {
	if other == nil || (dictionary != nil && metafile.DictionaryCovers(dictionary, other)) {
		return dictionary, nil
	}
	merged, _, err := metafile.MergeDictionaries(dictionary, other)
	if merged == nil {
		return dictionary, err
	}
	return merged, err
}

// writeState gives the copy of base in dir the newest settings, strings and consumers.
func (j *job) writeState(x *part, base *saved, dir string, wanted settings, dictionary []byte) error {
	merged, err := mergeStrings(base.dictionary, dictionary)
	if err != nil {
		return err
	}
	if !bytes.Equal(merged, base.dictionary) {
		if merged, err = metafile.CopyDictionary(metafile.DictionaryFile, merged, base.settings.ID); err != nil {
			return err
		}
		if err := writeFile(j.fsys, dir, metafile.DictionaryFile, merged); err != nil {
			return err
		}
	}
	if err := j.writeSettings(x, base, dir, wanted); err != nil {
		return err
	}
	return j.writeConsumers(x, base, dir)
}

func (j *job) writeSettings(x *part, base *saved, dir string, wanted settings) error {
	m, err := backup.ReadSettings(j.fsys, dir)
	if err != nil {
		return err
	}
	h := m.Versions()
	behind := wanted.versions.Len() > h.Len() || h.Meanings().Newest(wanted.versions.Meanings()) != h.Meanings() ||
		!wanted.retention.Equal(m.Retention)
	switch {
	case !behind:
	case m.Evidence: // each change must be signed
		j.problem("%s has tamper evidence, and lacks a later change of its schema, meanings or retention: repeat it "+
			"with ledgerctl alter", x.name)
	case !wanted.versions.Extends(h):
		j.problem("%s has other schema versions than a newer copy, and keeps its own settings", x.name)
	default:
		for n := h.Len() + 1; n <= wanted.versions.Len(); n++ {
			if h, err = h.With(wanted.versions.Change(n), base.end); err != nil {
				return err
			}
		}
		if !wanted.retention.Equal(m.Retention) {
			j.plan.warn("%s gets the retention policy of a newer copy: %v", x.name, wanted.retention)
		}
		m = m.WithVersions(h.WithMeanings(wanted.versions.Meanings()))
		m.Retention = wanted.retention
	}
	if s := j.plan.relocate(wanted.bucket); s.URL != "" && s != tierOf(m) {
		m.Tier = []byte(s.String())
	}
	if len(m.Tier) == 0 && slices.ContainsFunc(x.copies, func(c *saved) bool { return c.archive != nil }) {
		j.plan.warn("%s is in a bucket, but its newest copy has no tier; if it should, run ledgerctl tier set", x.name)
	}
	for _, c := range j.item.copies() {
		if c.dictionary != nil {
			m.Strings = m.Strings.With(c.settings.Strings)
		}
	}
	id, err := metafile.ParseID(m.ID)
	if err != nil {
		return err
	}
	if err := streamdir.WriteSchemas(j.fsys, dir, id, m.Versions()); err != nil {
		return err
	}
	b, err := m.Encode()
	if err != nil {
		return err
	}
	return writeFile(j.fsys, dir, metafile.StreamFile, b)
}

// relocate returns tier settings with the place at which their bucket was found.
func (p *Plan) relocate(s tier.Settings) tier.Settings {
	a := p.archiveAt(s)
	if a == nil || a.place.SameBucket(s) {
		return s
	}
	s.URL, s.Endpoint, s.Region, s.PathStyle = a.place.URL, a.place.Endpoint, a.place.Region, a.place.PathStyle
	if strings.HasPrefix(s.URL, "file:") {
		s.Options = bucket.Options{}
	}
	return s
}

// writeConsumers gives each consumer the position of its last commit in any copy. It leaves out those that were removed
// before the newest state.
func (j *job) writeConsumers(x *part, base *saved, dir string) error {
	newest := x.newestState()
	all := maps.Clone(newest.consumers)
	for _, c := range x.copies {
		for name, consumer := range c.consumers {
			known, exists := all[name]
			if (exists && consumer.At.After(known.At)) || (!exists && consumer.At.After(newest.at)) {
				all[name] = consumer
			}
		}
	}
	folder := filepath.Join(dir, metafile.Consumers)
	for _, name := range slices.Sorted(maps.Keys(base.consumers)) {
		if _, exists := all[name]; exists {
			continue
		}
		j.plan.warn("the consumer %s of %s is left out, because the newer copy in %s lacks it", name, x.name, newest.source)
		if err := j.fsys.Remove(filepath.Join(folder, name+".json")); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for name, consumer := range all {
		consumer = consumer.UpTo(base.end)
		lineage, _ := metafile.Unmark(base.drops.Lineages, consumer.Lineage) // a cluster stores the mark
		isOwn := func(l metafile.Lineage) bool { return l.ID == lineage }
		if lineage != 0 && !slices.ContainsFunc(base.drops.Lineages, isOwn) { // it began after base's records
			consumer.Lineage = metafile.Current(base.drops.Lineages)
		}
		b, err := consumer.Encode()
		if err != nil {
			return err
		}
		if err := disk.MakeDirs(j.fsys, folder); err != nil {
			return err
		}
		if err := writeFile(j.fsys, folder, name+".json", b); err != nil {
			return err
		}
	}
	return j.fsys.SyncDir(dir)
}
