package cli

import (
	"context"

	"example.com/ledger/client"
	"example.com/ledger/internal/address"
	"example.com/ledger/store/connect"
)

// remoteHelp describes streams on servers.
const remoteHelp = `DIR may be a stream on a server: ledger://HOST:PORT/NAME, for a Unix socket
ledger+unix:///PATH/NAME, and https://HOST:PORT/NAME where only the HTTP port
can be reached. The token is that of a server of the same user, or in the file
that LEDGER_TOKEN_FILE names. Other machines are reached by TLS. For a cluster
DIR has its nodes: ledger://HOST:PORT,HOST:PORT,HOST:PORT/NAME.`

func isRemote(location string) bool { return connect.IsRemote(location) }

// A remoteAddress is a stream on a server.
type remoteAddress struct {
	address.Servers
	stream string
}

func parseRemote(location string) (at remoteAddress, err error) {
	if location, at.stream, err = connect.Split(location); err == nil {
		at.Servers, err = address.Parse(location)
	}
	return at, err
}

func (at remoteAddress) dial(ctx context.Context) (*client.Client, error) {
	return at.Dial(ctx, client.Options{})
}
