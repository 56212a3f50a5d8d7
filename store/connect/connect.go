// Package connect opens a store.Store from a location. It is the only code that parses locations:
//
//	data                                a directory
//	ledger://HOST:PORT                  a server
//	ledger://HOST:PORT,HOST:PORT,...    a cluster
//	ledger+unix:///PATH                 a server's Unix socket
//	https://HOST:PORT                   a server's HTTP port
//
// Appending "/NAME" to any of these gives the location of a stream.
package connect

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"example.com/ledger/client"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/internal/remote/address"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Options configure a Store. Each field applies to one kind of location, so that a program can pass
// the same options wherever it runs.
type Options struct {
	// Client configures the connection to a server. If Token, TLS and Credentials are unset, they are looked up as
	// ledgerctl does, and read again for each connection: see docs/serving.md.
	Client client.Options
	// Stream configures the writers of streams in a local directory. By default these writers accept commands from
	// ledgerctl, and upload segments to the stream's bucket, as a server does.
	Stream stream.OpenOptions
	// Evidence holds the keys that sign checkpoints, and the anchors that keep copies of them, for tamper-evident
	// streams in a directory. A server signs with its own keys. See package store/audit.
	Evidence evidence.Options
	// OnRecovery, if not nil, receives the crash recovery report whenever a local partition is opened for writing.
	OnRecovery func(stream.OpenReport)
	// OnNote receives warnings, such as that a query had to download its records. If it is nil, they go to slog.
	OnNote func(string)
}

// ErrLocation means that a location is malformed or has an unknown scheme.
var ErrLocation = address.ErrLocation

// IsRemote reports whether a location is on a server or cluster.
func IsRemote(location string) bool {
	scheme, _, ok := strings.Cut(location, "://")
	return ok && slices.Contains([]string{"ledger", "ledger+unix", "http", "https"}, scheme)
}

// Open opens the store at a location. If the location is empty, stream names are file system paths.
func Open(ctx context.Context, location string, o Options) (*store.Store, error) {
	switch {
	case IsRemote(location):
		return openRemote(ctx, location, o)
	case strings.Contains(location, "://"):
		return nil, fmt.Errorf("%w: %s: want a directory, ledger://HOST:PORT or https://HOST:PORT",
			ErrLocation, location)
	}
	local := host.Options{Stream: o.Stream, OnRecovery: o.OnRecovery, OnNote: o.OnNote}
	if err := local.Sign(o.Evidence); err != nil {
		return nil, err
	}
	return store.New(host.New(location, tiering.Buckets{}, local)), nil
}

// Split divides the location of a stream into arguments for Open and Store.Open.
func Split(location string) (parent, name string, err error) {
	_, rest, isURL := strings.Cut(location, "://")
	if !isURL {
		return "", location, nil
	}
	at := strings.LastIndexByte(location, '/')
	name, err = url.PathUnescape(location[at+1:])
	if err != nil || name == "" || !strings.Contains(rest, "/") || strings.ContainsAny(rest, "?#") {
		return "", "", fmt.Errorf("%w: %q is no stream on a server: want ledger://HOST:PORT/NAME",
			ErrLocation, location)
	}
	return location[:at], name, nil
}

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
