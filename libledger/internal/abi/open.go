package abi

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"example.com/ledger/internal/host"
	"example.com/ledger/internal/remote/address"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

const timeoutDefault = 30 * time.Second

type openStore struct {
	node
	db       *store.Store
	remote   bool
	location string
}

func (*openStore) kind() string   { return "store" }
func (s *openStore) close() error { return s.db.Close() }

// Open implements ledger_open.
func Open(location string, list []string) (Handle, error) {
	s := &openStore{timeout: timeoutDefault, notes: new(notes), remote: connect.IsRemote(location)}
	o := connect.Options{OnNote: s.notes.add, OnRecovery: s.noteRecovery}
	o.Stream.OnEvent, o.Stream.Logger = s.noteDrop, host.FailureLog(s.noteFailure)
	var files address.TLSFiles
	err := options{
		"notes":      into(&s.notes.keep, either("print", "keep")),
		"note_kinds": into(&s.notes.kinds, flag),
		"timeout":    into(&s.timeout, duration),
		"token":      into(&o.Client.Token, verbatim),
		"cluster":    into(&o.Client.Cluster, verbatim),
		"ca":         into(&files.CA, verbatim),
		"cert":       into(&files.Cert, verbatim),
		"key":        into(&files.Key, verbatim),
	}.parse(list)
	if err != nil {
		return 0, err
	}
	if files != (address.TLSFiles{}) {
		o.Client.Credentials = files.Credentials(o.Client.Token)
		if _, err := o.Client.Credentials(); err != nil {
			return 0, fmt.Errorf("%w: %v", ErrArgument, err)
		}
	}
	if location, err = resolve(location); err != nil {
		return 0, err
	}
	s.location = location
	if !s.remote {
		s.timeout = 0 // a disk cannot be interrupted, and a timer would cost more than an append
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	ctx, cancel := s.call()
	defer cancel()
	if s.db, err = connect.Open(ctx, location, o); err != nil {
		s.cancel()
		s.notes.close()
		return 0, err
	}
	s.noteBlockedHandlers()
	s.db.KeepFlags() // the options have the names of flags, and not of Go's fields
	return register(s)
}

// noteDrop tells the program what retention has dropped.
func (s *openStore) noteDrop(e stream.Event) {
	if e.Kind == stream.EventRetained && e.Err == nil {
		s.notes.add(fmt.Sprintf("%s: retention (%s) dropped %d records of [%d, %d)", e.Dir, e.Rule, e.Records, e.From, e.To))
	}
}

// noteFailure tells the program of work that has failed in the background, or works again.
func (s *openStore) noteFailure(r slog.Record) {
	if r.Message == "ledger: "+string(stream.EventLost) && !host.HasError(r) {
		return // see noteRecovery
	}
	text := strings.TrimPrefix(r.Message, "ledger: ")
	r.Attrs(func(a slog.Attr) bool {
		text += ", " + a.Key + ": " + a.Value.String()
		return true
	})
	s.notes.add(text)
}

// resolve makes a directory independent of the host's working directory.
func resolve(location string) (string, error) {
	switch {
	case location == "":
		return "", fmt.Errorf("%w: the location is empty", ErrArgument)
	case strings.Contains(location, "://"):
		return location, nil
	}
	return filepath.Abs(location)
}

func (s *openStore) noteRecovery(r stream.OpenReport) {
	for _, lost := range r.Lost {
		s.notes.add(fmt.Sprintf("the records from %d up to %d were never synced and are lost: see drops.json",
			lost.From, lost.To))
	}
	for _, name := range r.SetAside {
		s.notes.add(fmt.Sprintf("recovery moved %s to quarantine", name))
	}
}
