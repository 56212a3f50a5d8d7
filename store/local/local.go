// Package local opens a store.Store on a directory, for programs that need no server and no bucket.
//
//	db, err := local.Open("data", local.Options{})
//
// It is package store/connect without the modules for S3 and the client. Everything in package store works as it
// does there, except that opening a stream with a bucket fails with errors.ErrUnsupported.
package local

import (
	"fmt"
	"strings"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/host"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Options configure a Store.
type Options struct {
	// Stream configures the streams' writers, which by default accept commands from ledgerctl. If its Logger is nil,
	// they log background failures to slog.Default. If its OnEvent is nil too, they also log what retention drops.
	Stream stream.OpenOptions
	// OnRecovery, if not nil, receives the crash recovery report whenever a partition is opened for writing.
	OnRecovery func(stream.OpenReport)
	// OnNote receives warnings. If it is nil, they go to slog's default logger.
	OnNote func(string)
}

func (o Options) host() host.Options {
	return host.Options{Stream: o.Stream, OnRecovery: o.OnRecovery, OnNote: o.OnNote}
}

// Open opens the streams below dir, which need not exist yet. If dir is a URL, the error is stream.ErrOption.
func Open(dir string, o Options) (*store.Store, error) { return open(dir, o.host()) }

// OpenSigning is like Open, but takes the signing keys and other settings for tamper-evident streams: see package
// store/audit. It is a separate function so that programs that call only Open do not link the cryptography.
func OpenSigning(dir string, o Options, e evidence.Options) (*store.Store, error) {
	signing := o.host()
	if err := signing.Sign(e); err != nil {
		return nil, err
	}
	return open(dir, signing)
}

func open(dir string, o host.Options) (*store.Store, error) {
	if strings.Contains(dir, "://") {
		return nil, fmt.Errorf("%w: store/local opens only directories; use store/connect for a URL", stream.ErrOption)
	}
	return store.New(host.New(dir, host.NoBuckets{}, o)), nil
}
