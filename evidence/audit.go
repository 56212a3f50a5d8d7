package evidence

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/schema"
)

// An auditLog is the entries of a generation, their tree, and what they add up to.
type auditLog struct {
	entries [][]byte
	tree    auditTree

	start     Entry
	keys      PublicKeys // that may sign now
	retired   PublicKeys
	history   *schema.History
	schemas   []int64 // the entry of each version
	strings   map[string][]loggedString
	imports   map[importKey]bool
	partition *Partition
	counts    []int // of partitions, as the set grew
	gaps      journal.Ranges
	open      map[int64]Entry // intents without an outcome
	settings  *Settings       // after the last completed alteration

	authorized  grants
	unannounced []int // versions of the schema that a signer logged without an alteration
}

type loggedString struct {
	text  string
	entry int64
	first uint64 // see Entry.First
}

type importKey struct {
	sha256   string
	imported uint64
}

// An auditTree has all hashes of a tree, in the order of tlog.StoredHashIndex.
type auditTree []Hash

func (t auditTree) ReadHashes(indexes []int64) ([]Hash, error) {
	hashes := make([]Hash, len(indexes))
	for i, index := range indexes {
		if index >= int64(len(t)) {
			return nil, fmt.Errorf("the audit log has no hash %d", index)
		}
		hashes[i] = t[index]
	}
	return hashes, nil
}

// with returns the tree of n entries with one more.
func (t auditTree) with(n int64, entry []byte) auditTree {
	more, _ := tlog.StoredHashes(n, entry, t) // t has all that it reads
	return append(t, more...)
}

// root returns the root of the first n entries, or zero if there are fewer.
func (t auditTree) root(n int64) Hash {
	root, _ := tlog.TreeHash(n, t)
	return root
}

func (a *auditLog) size() int64 { return int64(len(a.entries)) }

// add appends an entry. It refuses one that redefines what an earlier one says.
func (a *auditLog) add(data []byte) (e Entry, err error) {
	index := a.size()
	if err := json.Unmarshal(data, &e); err != nil {
		return e, err
	}
	if (e.Kind == KindStart) != (index == 0) {
		return e, errors.New("the start must be the first entry")
	}
	switch e.Kind {
	case KindStart:
		a.start, a.keys, a.settings = e, e.AddKeys, e.Settings
		a.strings, a.imports, a.open = map[string][]loggedString{}, map[importKey]bool{}, map[int64]Entry{}
	case KindBaseline:
		a.settings = e.Settings
	case KindKeys:
		a.keys, a.retired = a.keys.changed(e), slices.Concat(a.retired, e.RetireKeys)
	case KindSchema:
		n := len(a.schemas)
		if e.Schemas == nil || e.Schemas.Len() != n+1 || n > 0 && !sameJSON(e.Schemas.Prefix(n), a.history) {
			return e, fmt.Errorf("it does not add version %d to the schemas before it", n+1)
		}
		if s := a.start.Settings; s != nil && n >= s.SchemaVersion && !a.authorized.allowsVersion(e.Schemas) {
			a.unannounced = append(a.unannounced, n+1)
		}
		a.history, a.schemas = e.Schemas, append(a.schemas, index)
	case KindString:
		if e.Code != uint64(len(a.strings[e.Field]))+1 {
			return e, fmt.Errorf("code %d of field %q is not the next one", e.Code, e.Field)
		}
		a.strings[e.Field] = append(a.strings[e.Field], loggedString{e.Text, index, e.First})
	case KindImport:
		a.imports[importKey{e.SHA256, e.Imported}] = true
	case KindPartition:
		a.partition = e.Partition
		if e.Partition != nil {
			a.counts = append(a.counts, e.Partition.Count)
		}
	case KindGap:
		for _, r := range e.Ranges {
			a.gaps = a.gaps.Add(r.From, r.To)
		}
	case KindAlter, KindDelete, KindTier, KindReinstate, KindState:
		a.open[index] = e
	case KindCompleted:
		switch intent := a.open[e.Intent]; intent.Kind {
		case KindAlter:
			a.settings = intent.Settings
		case KindReinstate:
			a.authorized = a.authorized.reinstated(e.Intent, intent)
		default:
		}
		delete(a.open, e.Intent)
	case KindCancelled:
		if _, open := a.open[e.Intent]; open {
			a.authorized = a.authorized.without(e.Intent)
		}
		delete(a.open, e.Intent)
	}
	a.authorized = a.authorized.with(index, e)
	a.entries, a.tree = append(a.entries, slices.Clone(data)), a.tree.with(index, data)
	return e, nil
}
