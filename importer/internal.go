package importer

import (
	"context"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/store"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

type internalAPI struct{}

// Check reports invalid options, which needs no store.
//
// Not public: it takes the flags of Import.
func (internalAPI) Check(o Options, f importing.Flags) error {
	return o.check(o.settings(f))
}

// Import is the function Import with all options and all counts.
//
// Not public: the further flags and counts follow the dialogue of ledgerctl, and change with it.
func (internalAPI) Import(ctx context.Context, db *store.Store, name string, o Options,
	f importing.Flags) (importing.Report, error) {
	return o.run(ctx, db, name, f)
}
