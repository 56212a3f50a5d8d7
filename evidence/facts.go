package evidence

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strconv"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// This file compares the audit log with what gives the records their meaning, and logs what is new.

// readOptional returns nil if the file does not exist.
func (l *Log) readOptional(path string) ([]byte, error) {
	b, err := streamdir.Read(l.host.FS, path, metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return b, err
}

func (l *Log) dictionaryPath() string { return filepath.Join(l.dir, metafile.DictionaryFile) }

// readDictionary returns the strings of each field, by its first name.
func (l *Log) readDictionary() (map[string]*dictfile.List, error) {
	if l.host.Dictionary == nil {
		return l.readDictionaryIn(l.dir)
	}
	table, err := l.host.Dictionary()
	if table == nil || err != nil {
		return nil, err
	}
	return table.Fields, nil
}

func (l *Log) readDictionaryIn(dir string) (map[string]*dictfile.List, error) {
	path := filepath.Join(dir, metafile.DictionaryFile)
	b, err := l.readOptional(path)
	if b == nil || err != nil {
		return nil, err
	}
	table, err := metafile.DecodeDictionary(path, b)
	if err != nil {
		return nil, err
	}
	return table.Fields, nil
}

// readPartition returns nil for a stream that is not in a partition set.
func (l *Log) readPartition() (*Partition, error) {
	if l.host.Partition != nil {
		return l.host.Partition()
	}
	p, _, err := l.readSet()
	return p, err
}

// readSet is readPartition from the set's file. It also returns the set's earlier numbers of partitions.
func (l *Log) readSet() (p *Partition, before []int, err error) {
	dir, err := filepath.Abs(l.dir)
	index, notNumber := strconv.Atoi(filepath.Base(dir))
	if err != nil || notNumber != nil {
		return nil, nil, err
	}
	path := filepath.Join(l.dir, "..", metafile.PartitionsFile)
	b, err := l.readOptional(path)
	if b == nil || err != nil {
		return nil, nil, err
	}
	var set struct {
		ID         string `json:"id"`
		Partitions int    `json:"partitions"`
		Before     []int  `json:"before"`
		Key        string `json:"key"`
	}
	err = metafile.DecodeSidecar(path, b, &set)
	return &Partition{Set: set.ID, Index: index, Count: set.Partitions, Key: set.Key}, set.Before, err
}

// compareStrings returns an ErrTampered if a string in the first entries of the audit log differs from the
// dictionary, or if one in the first required entries is missing there.
func (a *auditLog) compareStrings(fields map[string]*dictfile.List, entries, required int64) error {
	for _, field := range slices.Sorted(maps.Keys(a.strings)) {
		list := fields[field]
		for i, s := range a.strings[field] {
			switch code := uint64(i + 1); {
			case i < list.Len() && s.entry < entries && list.Entry(code).Text != s.text:
				return tampered("code %d of field %s was signed as %q, but the dictionary has %q",
					code, field, s.text, list.Entry(code).Text)
			case i < list.Len() && s.entry < entries && list.Find(s.text) != code:
				return tampered("code %d of field %s was signed as %q, but the dictionary does not find it by that string",
					code, field, s.text)
			case i >= list.Len() && s.entry < required:
				return tampered("code %d of field %s was signed as %q, but the dictionary lacks it", code, field, s.text)
			}
		}
	}
	return nil
}

// compareSchemas returns an ErrTampered if the stream's versions differ from those in the first entries of the
// audit log, or if a version that is not among them applies to any record below the sequence number signed.
func (a *auditLog) compareSchemas(h *schema.History, entries int64, signed uint64) error {
	n, _ := slices.BinarySearch(a.schemas, entries)
	switch {
	case n == 0:
		return nil
	case h.Len() < n:
		return tampered("version %d of the schema was signed, but the stream has only %d", n, h.Len())
	case !sameJSON(h.Prefix(n), a.history.Prefix(n)):
		return tampered("the schema differs from the signed one: %v", a.history.Version(n).Stored)
	case h.Len() > n && h.Version(n+1).From < signed && signed > a.start.First:
		return tampered("version %d of the schema applies to records that were signed without it", n+1)
	}
	return nil
}

// addFacts logs the schema versions, strings, imports and partition that are new, as far as they fit.
func (d *draft) addFacts() error {
	a, h := &d.t.audit, d.snap.Versions()
	if err := a.compareSchemas(h, a.size(), d.t.seq(d.t.size())); err != nil {
		return err
	}
	if len(a.schemas) == 0 {
		d.addBaseline()
		d.addEarlierExpiry()
	} else if err := a.authorized.checkVersions(h, len(a.schemas)); err != nil {
		return fmt.Errorf("%w; restore stream.json or the evidence log, or start a new generation", err)
	}
	for n := len(a.schemas) + 1; n <= h.Len(); n++ {
		d.add(Entry{Kind: KindSchema, Schemas: h.Prefix(n)})
		d.history = h
	}
	p, err := d.l.readPartition()
	if old := a.partition; p != nil && err == nil && p.Index < p.Count && // or it is still being added
		(old == nil || p.Set == old.Set && p.Index == old.Index && p.Count > old.Count) {
		d.add(Entry{Kind: KindPartition, Partition: p})
	}
	return errors.Join(err, d.addImports(), d.addStrings())
}

// addBaseline logs what the audit log cannot explain otherwise, because it happened before the first frame that
// signs anything: records that are only in the bucket, and settings that changed during an interrupted Enable.
func (d *draft) addBaseline() {
	e := Entry{Kind: KindBaseline, Settings: settingsOf(d.l.src.Info())}
	for _, r := range d.snap.Tiered() {
		e.Ranges = append(e.Ranges, Range{uint64(r.From), uint64(r.To)})
	}
	if e.Settings.Tier != "" || len(e.Ranges) > 0 || !sameJSON(e.Settings, d.t.audit.start.Settings) {
		d.add(e)
	}
}

// addEarlierExpiry logs the deletion of records that expired in the bucket before Enable and are still on the disk.
// They get signed, but retention later logs them as tiered, and the bucket does not expire them a second time.
// A later generation logs nothing, because the bucket's state is unsigned and must not explain signed records.
func (d *draft) addEarlierExpiry() {
	if d.t.log.Generation > 1 {
		return
	}
	expired, known := d.expired()
	expired = min(expired, uint64(d.snap.End()))
	from := max(uint64(d.snap.First()), d.t.seq(0))
	if !known || expired <= from {
		return
	}
	// The tier entry saves the edges before the records leave the disk.
	intent := d.add(Entry{Kind: KindDelete, Principal: d.l.principal(""), Reason: expiryReason,
		Ranges: []Range{{from, expired}}, BackupEdges: true})
	d.add(Entry{Kind: KindCompleted, Intent: intent})
}

func (d *draft) addImports() error {
	path := filepath.Join(d.l.dir, metafile.ImportsFile)
	b, err := d.l.readOptional(path)
	var file struct {
		Imports []metafile.Import `json:"imports"`
	}
	if b != nil {
		err = metafile.DecodeSidecar(path, b, &file)
	}
	if errors.Is(err, stream.ErrCorrupt) { // verify reports it; no record depends on it
		return nil
	}
	for _, i := range file.Imports {
		if i.Done > 0 && !d.t.audit.imports[importKey{i.Sum, i.Done}] && !d.full() {
			d.add(Entry{Kind: KindImport, Name: i.Name, SHA256: i.Sum, Imported: i.Done})
		}
	}
	return err
}

// A stringBacklog is a dictionary with more new strings than a frame takes. The next frame need not read and
// compare it again, unless the file has changed or the audit log has other entries.
type stringBacklog struct {
	file    disk.Entry
	fields  map[string]*dictfile.List
	entries int64
}

func (d *draft) addStrings() error {
	l, a := d.l, &d.t.audit
	file, _ := l.host.FS.Stat(l.dictionaryPath())
	if file.ID != 0 && file == l.dictionary && l.host.Dictionary == nil {
		return nil
	}
	fields := l.backlog.fields
	if file.ID == 0 || file != l.backlog.file || l.backlog.entries != a.size() || l.host.Dictionary != nil {
		var err error
		if fields, err = l.readDictionary(); err != nil {
			return err
		}
		if err := a.compareStrings(fields, a.size(), a.size()); err != nil {
			return err
		}
	}
	before := d.auditSize()
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		if err := d.addStringsOf(field, fields[field]); err != nil {
			return err
		}
	}
	if l.backlog = (stringBacklog{}); d.full() {
		l.backlog = stringBacklog{file, fields, d.auditSize()}
	}
	if d.auditSize() == before && !d.full() {
		l.dictionary = file
	} else if l.host.Dictionary == nil {
		return syncFile(l.host.FS, l.dictionaryPath()) // its writer may not have done so yet
	}
	return nil
}

// addStringsOf logs the new strings of a field. Learning a string needs no key, so the signer cannot tell who
// added one. It only refuses a string that would change how a signed record reads.
func (d *draft) addStringsOf(field string, list *dictfile.List) error {
	logged := len(d.t.audit.strings[field])
	if logged >= list.Len() || d.full() {
		return nil
	}
	if err := d.checkUnheld(field, list); err != nil {
		return err
	}
	e := Entry{Kind: KindString, Field: field}
	if d.t.size() > 0 {
		e.First = d.t.seq(d.t.size())
	}
	for i := logged; i < list.Len() && !d.full(); i++ {
		e.Code = uint64(i + 1)
		e.Text = list.Entry(e.Code).Text
		d.add(e)
		d.strings[field]++
	}
	return nil
}

func syncFile(fsys disk.FS, path string) error {
	f, err := fsys.OpenRW(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("sync before signing: %w", err)
	}
	return errors.Join(f.Sync(), f.Close())
}
