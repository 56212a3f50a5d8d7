package evidence

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"example.com/ledger/internal/journal"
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
	gaps      journal.Ranges
	removals  []Removal       // gaps, deletions and repairs
	open      map[int64]Entry // intents without an outcome

	unannounced []int // versions of the schema that the signer found without an intent
}

type loggedString struct {
	text  string
	entry int64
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
		a.start, a.keys = e, e.AddKeys
		a.strings, a.imports, a.open = map[string][]loggedString{}, map[importKey]bool{}, map[int64]Entry{}
	case KindKeys:
		a.keys, a.retired = a.keys.changed(e), slices.Concat(a.retired, e.RetireKeys)
	case KindSchema:
		n := len(a.schemas)
		if e.Schemas == nil || e.Schemas.Len() != n+1 || n > 0 && !sameJSON(e.Schemas.Prefix(n), a.history) {
			return e, fmt.Errorf("it does not add version %d to the schemas before it", n+1)
		}
		if s := a.start.Settings; s != nil && n >= s.SchemaVersion && a.checkIntended(n+1) != nil {
			a.unannounced = append(a.unannounced, n+1)
		}
		a.history, a.schemas = e.Schemas, append(a.schemas, index)
	case KindString:
		if e.Code != uint64(len(a.strings[e.Field]))+1 {
			return e, fmt.Errorf("code %d of field %q is not the next one", e.Code, e.Field)
		}
		a.strings[e.Field] = append(a.strings[e.Field], loggedString{e.Text, index})
	case KindImport:
		a.imports[importKey{e.SHA256, e.Imported}] = true
	case KindPartition:
		a.partition = e.Partition
	case KindAlter, KindDelete, KindTier:
		a.open[index] = e
	case KindCompleted, KindCancelled:
		delete(a.open, e.Intent)
	}
	a.addRemovals(e)
	a.entries, a.tree = append(a.entries, slices.Clone(data)), a.tree.with(index, data)
	return e, nil
}

func (a *auditLog) addRemovals(e Entry) {
	if e.Kind != KindGap && e.Kind != KindDelete && e.Kind != KindRepair {
		return
	}
	for _, r := range e.Ranges {
		a.removals = append(a.removals, Removal{Range: r, Kind: e.Kind, At: e.At, Principal: e.Principal, Reason: e.Reason})
		if e.Kind == KindGap {
			a.gaps = a.gaps.Add(r.From, r.To)
		}
	}
}

// explained returns the sequence numbers whose absence the removals account for.
func explained(removals []Removal) journal.Ranges {
	all := make([]journal.Range, len(removals))
	for i, r := range removals {
		all[i] = journal.Range{From: r.From, To: r.To}
	}
	return journal.Union(all)
}
