package connect

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/store"
)

func openRemote(_ context.Context, location string, _ Options) (*store.Store, error) {
	return nil, fmt.Errorf("%w: %s", errors.ErrUnsupported, location)
}
