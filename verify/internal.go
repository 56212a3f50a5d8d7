package verify

import (
	"context"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

// internalAPI holds the operations that Internal returns. Each method is documented at the function that it calls.
type internalAPI struct{}

func (internalAPI) Stream(ctx context.Context, fsys disk.FS, dir string,
	progress func(done, total int64)) (*Report, error) {
	return streamOn(ctx, fsys, dir, progress)
}

func (internalAPI) Inspect(fsys disk.FS, path string) (*FileMap, error) {
	return inspectOn(fsys, path)
}
