package evidence

import (
	"maps"
	"path/filepath"
	"slices"
	"sort"

	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// This file checks what a record's hash does not cover but a reader's result depends on: schemas and strings.

// checkVersions checks the schema versions that are newer than the checkpoints in against, which are of t.
func (v *verifier) checkVersions(t *tree, authorized grants, against []Checkpoint) {
	h := v.snap.Versions()
	for _, version := range t.audit.unannounced {
		v.note("the signer found version %d of the schema on the disk; the audit log has no alteration for it", version)
	}
	for _, c := range against {
		signed, _ := slices.BinarySearch(t.audit.schemas, c.AuditSize)
		if signed == 0 || signed >= h.Len() {
			continue
		}
		_ = v.found(authorized.checkVersions(h, signed))
		v.note("the schema has changed since the checkpoint of %d records, from version %d to %d", c.Size, signed, h.Len())
	}
}

// checkMeaning compares schemas and strings. Nothing that newest covers may differ. In a copy, what is newer than
// required may be absent.
func (v *verifier) checkMeaning(t *tree, newest, required Checkpoint, against []Checkpoint) error {
	strings := required.AuditSize
	if v.isCopy { // its dictionary may be older than its log
		strings = 0
	}
	for _, c := range append(slices.Clip(against), required) {
		_ = v.found(t.audit.compareSchemas(v.snap.Versions(), c.AuditSize, t.seq(c.Size)))
	}
	for _, c := range against {
		strings = max(strings, c.AuditSize)
	}
	v.codes = v.lateCodes(t, newest)
	dictionaries, err := v.dictionaries()
	if err != nil {
		return v.found(err)
	}
	for _, fields := range dictionaries {
		for _, c := range append(slices.Clip(against), newest) {
			v.codes = append(v.codes, v.changedCodes(t, fields, c)...)
		}
		_ = v.found(t.audit.compareStrings(fields, newest.AuditSize, strings))
	}
	return nil
}

// dictionaries returns each dictionary with which the records may be read. Readers of a whole set use the largest
// one of any partition.
func (v *verifier) dictionaries() ([]map[string]*dictfile.List, error) {
	own, err := v.l.readDictionary()
	all := []map[string]*dictfile.List{own}
	if err != nil || v.l.host.Dictionary != nil {
		return all, err
	}
	p, _, err := v.l.readSet()
	if p == nil || err != nil || p.Count > partition.Max { // describe reports that
		return all, nil
	}
	var dirs []string
	for i := range p.Count {
		dirs = append(dirs, partition.Dir(filepath.Join(v.l.dir, ".."), i))
	}
	largest, file, _ := dictstore.Largest(dirs)
	if file == nil || largest == p.Index {
		return all, nil
	}
	other, err := v.l.readDictionaryIn(dirs[largest])
	return append(all, other), err
}

// A codeRange is the codes (after, upTo] of a field, which no record below end may hold.
type codeRange struct {
	field       string
	slot        int
	after, upTo uint64
	end         uint64
	problem     string
	first       bool // the field had no strings before these
	// text returns the string that the record seq would get, or "" if it may hold the code after all.
	text func(seq, code uint64) string
}

// changedCodes returns the codes whose strings were added or removed since a checkpoint.
func (v *verifier) changedCodes(t *tree, fields map[string]*dictfile.List, c Checkpoint) (all []codeRange) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(fields)), maps.Keys(t.audit.strings))
	slices.Sort(names)
	for _, field := range slices.Compact(names) {
		slot, ok := v.snap.Versions().Slot(field)
		logged, list := t.audit.strings[field], fields[field]
		signed := sort.Search(len(logged), func(i int) bool { return logged[i].entry >= c.AuditSize })
		if !ok || signed == list.Len() {
			continue
		}
		x := codeRange{field: field, slot: slot, end: t.seq(c.Size),
			after: uint64(min(signed, list.Len())), upTo: uint64(max(signed, list.Len()))}
		if signed < list.Len() {
			x.text, x.problem = func(_, code uint64) string { return list.Entry(code).Text }, addedLate
			x.first = signed == 0
		} else {
			x.text, x.problem = func(_, code uint64) string { return logged[code-1].text }, "is missing"
		}
		all = append(all, x)
	}
	return all
}

// noteNumbers reports a field whose first strings make the signed numbers in g print as codes. Learning a string
// needs no key, and no value changes, so that is no finding.
func (v *verifier) noteNumbers(x codeRange, g segment.Segment) {
	found := false
	_ = eachCode(g, x.slot, 0, x.end, func(_, _ uint64) error { // check has reported any error
		found = true
		return nil
	})
	if found {
		v.note("the field %s had no strings when some of its numbers were signed; they now print as codes", x.field)
	}
}

// lateCodes returns the codes whose strings were logged after some records had been signed. A signer refuses such
// a string for a number that those records hold, but it does not read all of them.
func (v *verifier) lateCodes(t *tree, c Checkpoint) (all []codeRange) {
	for _, field := range slices.Sorted(maps.Keys(t.audit.strings)) {
		slot, ok := v.snap.Versions().Slot(field)
		logged := t.audit.strings[field]
		logged = logged[:sort.Search(len(logged), func(i int) bool { return logged[i].entry >= c.AuditSize })]
		x := codeRange{field: field, slot: slot, upTo: uint64(len(logged)), problem: addedLate}
		for _, s := range logged {
			x.end = max(x.end, s.first)
		}
		x.text = func(seq, code uint64) string {
			if s := logged[code-1]; seq < s.first {
				return s.text
			}
			return ""
		}
		if ok && x.end > 0 {
			all = append(all, x)
		}
	}
	return all
}

// check returns an ErrTampered if a record of g, which is in its stored schema, shows one of the codes.
func (x codeRange) check(g segment.Segment, h *schema.History) error {
	return eachShownCode(g, h, x.field, x.after, x.end, func(seq, code uint64) error {
		if code > x.upTo {
			return nil
		}
		return checkCode(seq, code, x.field, x.text(seq, code), x.problem)
	})
}
