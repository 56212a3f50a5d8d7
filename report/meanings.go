package report

import (
	"context"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// useNames makes the dictionary of a new view known to rolesOf and from.
func (x *execution) useNames(source Source, v *View) {
	if x.strings == nil {
		x.strings = map[[16]byte]query.Dictionary{}
	}
	names := fills.LoadLazily(x.request, source.Dictionary)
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
	r.Dictionary = fills.LoadLazily(ctx, source.Dictionary)
	return r.Summary(func() bool { return isImported(ctx, source) })
}

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

type internalAPI struct{}
