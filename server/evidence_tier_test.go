package server

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func TestExpiryOfAClosedStreamIsSigned(t *testing.T) {
	root, o, ctx := newRoot(t, "a"), newSigning(t), bounded(t)
	dir := filepath.Join(root, "a")
	s, err := stream.Open(dir, stream.OpenOptions{})
	check(t, err)
	settings := tier.Settings{URL: "file://" + filepath.ToSlash(t.TempDir()), KeepDays: 1}
	check(t, errorOf(s.Alter(stream.Change{Durability: new(stream.Sealed), Tier: new(settings.String())})))
	_, _, err = s.Append(make([]byte, 3*s.Schema().Width()))
	check(t, err)
	check(t, s.Seal())
	check(t, errorOf(evidence.Enable(ctx, s, o)))
	check(t, s.Close())

	newRegistry(t, root, RegistryOptions{Evidence: o, BackgroundInterval: time.Millisecond})
	r, err := stream.OpenReader(dir)
	check(t, err)
	defer func() { check(t, r.Close()) }()
	log, err := evidence.Open(r, evidence.Options{})
	check(t, err)
	poll.Until(t, "a signed deletion", func() bool {
		entries, err := log.Entries(ctx, 0, 100)
		check(t, err)
		return slices.ContainsFunc(entries, func(e evidence.Entry) bool { return e.Kind == evidence.KindDelete })
	})
}
