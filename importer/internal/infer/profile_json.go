package infer

import (
	"bytes"
	"encoding/json/jsontext"
	"maps"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
)

const (
	keysMax     = 512
	restartsMax = 32
)

// jsonKeys are the paths that the objects of a file have shown so far.
type jsonKeys struct {
	paths    []string        // of plain values, in the order of their appearance
	outer    map[string]bool // the names of the objects' own members
	restarts int

	chosen        string // the list that has the rows; "" leaves that to rowList
	prefersTrades bool
}

func recognizeJSON(f *source.File) (string, *table, error) {
	keys := &jsonKeys{outer: map[string]bool{}}
	if err := f.FirstDocuments(firstRows, keys.learn); err != nil {
		return "", nil, err
	}
	if len(keys.paths) == 0 {
		return "", nil, undecided("it is JSON without named values: give --preset jsonl, --time-column and --map")
	}
	lacks := func(key string) bool { return !keys.outer[key] }
	if !slices.ContainsFunc([]string{"type", "maker_order_id", "taker_order_id", "product_id", "sequence"}, lacks) {
		return "coinbase", nil, nil
	}
	t := newTable(f, nil)
	t.keys = keys
	t.open = func(f *source.File) (*source.Cells, error) { return f.JSONCells(namesOf(t.columns)) }
	t.useKeys()
	return "jsonl", t, nil
}

func (k *jsonKeys) learn(document []byte) {
	d := jsontext.NewDecoder(bytes.NewReader(document), jsontext.AllowDuplicateNames(true))
	if d.PeekKind() == '{' {
		_ = k.walk(d, "") // the import reports a malformed object, with its line
	}
}

var plainKey = lazyregexp.New(`^[^.\["]+$`)

func (k *jsonKeys) walk(d *jsontext.Decoder, path string) error {
	token, err := d.ReadToken()
	if err != nil {
		return err
	}
	kind := token.Kind()
	if kind != '{' && kind != '[' {
		if len(k.paths) <= keysMax && !slices.Contains(k.paths, path) {
			k.paths = append(k.paths, path)
		}
		return nil
	}
	for d.PeekKind() != '}' && d.PeekKind() != ']' {
		inner := path + "[]"
		if kind == '{' {
			inner, err = k.member(d, path)
			if err != nil {
				return err
			}
		}
		if err := k.walk(d, inner); err != nil {
			return err
		}
	}
	_, err = d.ReadToken()
	return err
}

// member reads a name, and returns the path of its value.
func (k *jsonKeys) member(d *jsontext.Decoder, path string) (string, error) {
	token, err := d.ReadToken()
	if err != nil {
		return "", err
	}
	name := token.String()
	if path == "" && len(k.outer) <= keysMax {
		k.outer[name] = true
	}
	if !plainKey.MatchString(name) {
		name = strconv.Quote(name)
	}
	return strings.TrimPrefix(path+"."+name, "."), nil
}

// envelope matches the part of a path that only wraps the record.
var envelope = lazyregexp.New(`^(.*\[\]|data|result|payload|message|msg)\.`)

func listOf(path string) string { return path[:max(0, strings.LastIndex(path, "[]"))] }

// keyOf returns the first path in the elements of a list, or for "" in the objects themselves, with such a name.
func (k *jsonKeys) keyOf(list string, p *pattern) string {
	for _, path := range k.paths {
		if listOf(path) == list && p.names(titled(envelope.ReplaceAllString(path, ""))) {
			return path
		}
	}
	return ""
}

// listsTrades reports whether the elements of a list have the keys of a trade.
func (k *jsonKeys) listsTrades(list string) bool {
	has := func(p *pattern) bool { return k.keyOf(list, p) != "" }
	return has(anyPrice) && has(anyQuantity) && has(anyTime) && !strings.Contains(list, "[]")
}

// rowList returns the list whose elements are the rows, or "". They have more keys than the object around them, as the
// trades of a message do, and the fees of a trade do not. A list of trades goes before a larger list of something else.
func (k *jsonKeys) rowList() (rows string) {
	if k.chosen != "" {
		return k.chosen
	}
	sizes := map[string]int{}
	for _, path := range k.paths {
		list := listOf(path)
		sizes[list]++
		if sizes[list] > sizes[rows] && !strings.Contains(list, "[]") {
			rows = list
		}
	}
	trades := k.tradeLists()
	if k.prefersTrades && rows != "" && !k.listsTrades(rows) && len(trades) > 0 {
		return trades[0]
	}
	return rows
}

func (k *jsonKeys) tradeLists() []string { return where(k.lists(), k.listsTrades) }

func (k *jsonKeys) lists() []string {
	lists := map[string]bool{}
	for _, path := range k.paths {
		lists[listOf(path)] = true
	}
	return slices.Sorted(maps.Keys(lists))
}

// chooseList takes the rows from the list that a flag names, because the import makes a record of each element. Else
// it takes a list whose mapping the stream remembers. A stream without prices has been filled from the largest list,
// and keeps that list.
func (pf *profile) chooseList() {
	t, k := pf.table, pf.table.keys
	k.prefersTrades = pf.hasField(pf.field(roles.Price))
	use := func(list string) {
		k.chosen = list
		t.useKeys()
	}
	named := []string{pf.given.TimeColumn}
	for _, pair := range pf.given.Maps {
		_, spec, _ := strings.Cut(pair, "=")
		named = append(named, columnOf(spec))
	}
	for _, change := range pf.given.Change {
		named = append(named, leftOf(change))
	}
	for _, path := range named {
		if list := listOf(path); list != "" && slices.Contains(k.paths, path) && !strings.Contains(list, "[]") {
			use(list)
			return
		}
	}
	for _, list := range slices.Concat([]string{""}, k.tradeLists(), k.lists()) {
		if slices.Contains(k.paths, pf.given.TimeColumn) || strings.Contains(list, "[]") {
			continue
		}
		use(list)
		if pf.lastText(t.headerID()) != "" {
			return
		}
	}
	use("")
}

// useKeys makes columns of the paths.
func (t *table) useKeys() {
	rows := t.keys.rowList()
	t.columns, t.lists = nil, nil
	for _, path := range t.keys.paths {
		hasInner := slices.ContainsFunc(t.keys.paths, func(other string) bool {
			return strings.HasPrefix(other, path+".") || strings.HasPrefix(other, path+"[]")
		})
		switch list := listOf(path); {
		case hasInner: // it was null once
		case list == "", list == rows:
			t.addColumn(path, envelope.ReplaceAllString(path, ""))
		default:
			t.lists = append(t.lists, path)
		}
	}
}

// watchKeys returns errRestart if the current object has a member that the first ones lacked.
func (t *table) watchKeys(cells *source.Cells) error {
	if t.keys == nil {
		return nil
	}
	if len(t.keys.paths) > keysMax || t.keys.restarts > restartsMax {
		return undecided("its objects have too many different keys: give --preset jsonl, --time-column and --map")
	}
	if !slices.ContainsFunc(cells.Keys(), func(key string) bool { return !t.keys.outer[key] }) {
		return nil
	}
	t.keys.restarts++
	t.keys.learn(cells.Document())
	t.useKeys()
	return errRestart
}

// unreadLists returns the lists of JSON that are no columns, with their keys as values.
func (t *table) unreadLists() (lists []importing.Column) {
	for _, path := range t.lists {
		name := listOf(path) + "[]"
		i := slices.IndexFunc(lists, func(c importing.Column) bool { return c.Name == name })
		if i < 0 {
			i, lists = len(lists), append(lists, importing.Column{Name: name})
		}
		lists[i].Values = append(lists[i].Values, strings.TrimPrefix(path[len(name):], "."))
	}
	return lists
}
