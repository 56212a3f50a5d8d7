package report

import (
	"context"
	"hash/maphash"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

type loader = func(context.Context) (*dictionary.Dictionary, error)

// BindNoting returns the filter of a condition. outdated is nil unless later strings can change its meaning. It then
// reports whether they have, at a cost that does not depend on the length of the condition. If onUnknown is not nil, it
// gets a note in place of the error for a string that has not traded.
func (c Condition) BindNoting(ctx context.Context, s *schema.Schema, load loader,
	onUnknown func(Event)) (f *query.Filter, outdated func(context.Context) (bool, error), err error) {
	codes := &lazyDictionary{ctx: ctx, load: load, allowUnknown: c.AllowUnknown, onUnknown: onUnknown}
	_, f, err = c.filter(s, codes)
	if err != nil || codes.awaited == nil {
		return f, nil, err
	}
	awaited := codes.awaited
	for _, a := range awaited {
		slices.Sort(a.missing)
	}
	return f, func(ctx context.Context) (bool, error) {
		d, err := load(ctx)
		if err != nil {
			return false, err
		}
		for field, a := range awaited {
			if a.arrived(d, field) {
				return true, nil
			}
		}
		return false, d.Err()
	}, nil
}

// An awaitedField is what a bound condition has assumed of the strings of one field.
type awaitedField struct {
	has     bool
	known   int      // strings that were there, or were checked since
	any     bool     // each further string matters
	missing []uint64 // hashes of the strings that were not there; a collision only costs a binding
}

var textSeed = maphash.MakeSeed()

func hashText(text string) uint64 { return maphash.String(textSeed, composer{}.Composed(text)) }

// await notes that the result depends on later strings of a field.
func (l *lazyDictionary) await(field string) *awaitedField {
	a := l.awaited[field]
	if a == nil {
		a = &awaitedField{has: l.d.Has(field), known: l.d.Len(field)}
	}
	if l.allowUnknown {
		if l.awaited == nil {
			l.awaited = map[string]*awaitedField{}
		}
		l.awaited[field] = a
	}
	return a
}

// awaitText notes a string that has no code yet.
func (l *lazyDictionary) awaitText(field, text string) {
	l.noteUnknown(field, text)
	a := l.await(field)
	a.missing = append(a.missing, hashText(text))
}

// arrived reports whether d has a string that the condition awaits. It reads each new string once, unless there are
// more of them than the condition lacks: a binding is cheaper then.
func (a *awaitedField) arrived(d *dictionary.Dictionary, field string) bool {
	const fewStrings = 64
	added := d.Len(field) - a.known
	if d.Has(field) != a.has || added < 0 || added > 0 && (a.any || a.known == 0) || added > len(a.missing)+fewStrings {
		return true
	}
	for ; a.known < d.Len(field); a.known++ {
		text, _ := d.Text(field, uint64(a.known+1))
		if _, found := slices.BinarySearch(a.missing, hashText(text)); found {
			return true
		}
	}
	return false
}
