package report

import (
	"context"
	"sync"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// lazyNames is a stream's dictionary, which few queries need for its sides and kinds. If it cannot be read it is empty:
// the failure is reported where the dictionary is required.
type lazyNames func() *dictionary.Dictionary

func newLazyNames(ctx context.Context, load loader) lazyNames {
	return sync.OnceValue(func() *dictionary.Dictionary {
		if d, err := load(ctx); err == nil {
			return d
		}
		return dictionary.New([16]byte{})
	})
}

func (l lazyNames) Has(field string) bool                         { return l().Has(field) }
func (l lazyNames) Len(field string) int                          { return l().Len(field) }
func (l lazyNames) Text(field string, code uint64) (string, bool) { return l().Text(field, code) }
func (l lazyNames) Number(field, text string) (uint64, bool)      { return l().Number(field, text) }

// useNames makes the dictionary of a new view known to rolesOf and from.
func (x *execution) useNames(source Source, v *View) {
	if x.strings == nil {
		x.strings = map[[16]byte]query.Dictionary{}
	}
	names := newLazyNames(x.request, source.Dictionary)
	for _, snap := range v.Snapshots {
		x.strings[snap.Position(0).Stream] = names
	}
}

func (x *execution) rolesOf(snap *stream.Snapshot) roles.Resolver {
	r := roles.Resolve(snap.Versions(), snap.Schema(), x.strings[snap.Position(0).Stream], x.stated)
	if snap == x.view.Snapshots[0] {
		r.HoldsFlag = x.args["holds"]
	}
	return r
}

func (x *execution) roles() roles.Resolver { return x.own.Resolver }

// isImported reports whether an import has written to a source, and so has converted its sides. A source that
// cannot tell gets no warning either: it is a downloaded copy.
func isImported(ctx context.Context, source Source) bool {
	imported, ok := source.(importedSource)
	return !ok || imported.HasImports(ctx)
}

// Meanings returns all that queries know about a stream, for clients.
//
// Not public: the resolver and the summary are internal types.
func (internalAPI) Meanings(ctx context.Context, source Source, r roles.Resolver) *roles.Summary {
	r.Dictionary = newLazyNames(ctx, source.Dictionary)
	return r.Summary(func() bool { return isImported(ctx, source) })
}

// NetFilters is fills.Stream.NetFilters for a scan of the sequence numbers [from, to). q is a query of v within the
// scan's limits.
//
// Not public: the filters are valid only for the windows of a scan that package store pins.
func (internalAPI) NetFilters(ctx context.Context, v *View, load loader, q query.Query, where *query.Filter,
	from, to stream.Seq, ends []stream.Seq) ([]*query.Filter, []string, error) {
	first := v.Snapshots[0]
	r := roles.Resolve(first.Versions(), first.Schema(), newLazyNames(ctx, load), nil)
	s := fills.Open(v.Snapshots, r, fills.Request{Begin: func() *query.Query { return new(q) },
		Strings: func() (roles.Dictionary, error) { return load(ctx) }})
	s.From, s.To = from, to
	return s.NetFilters(ctx, where, ends)
}

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

type internalAPI struct{}
