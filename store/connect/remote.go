package connect

import (
	"context"

	"example.com/ledger/internal/remote/address"
	"example.com/ledger/store"
)

func openRemote(ctx context.Context, location string, o Options) (*store.Store, error) {
	servers, err := address.Parse(location)
	if err != nil {
		return nil, err
	}
	if o.OnNote != nil {
		o.Client.OnNote = o.OnNote
	}
	c, err := servers.Dial(ctx, o.Client)
	if err != nil {
		return nil, err
	}
	return c.Store(), nil
}
