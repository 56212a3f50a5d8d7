package server

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/store"
	"example.com/ledger/store/audit"
	"example.com/ledger/stream"
)

func newSigning(t *testing.T) evidence.Options {
	private, _, err := evidence.GenerateKey("venue")
	check(t, err)
	key, err := evidence.ParseKey([]byte(private))
	check(t, err)
	return evidence.Options{Keys: []evidence.Key{key}, Interval: evidence.IntervalMin}
}

func TestEvidenceRolesAndPrincipal(t *testing.T) {
	r, ctx := newRegistry(t, newRoot(t, "a"), RegistryOptions{Evidence: newSigning(t)}), bounded(t)
	who := newPrincipal("ops")
	who.setRules([]rule{{roles: RoleRead | RoleAdmin, globs: []string{"*"}}})
	s, err := r.Store(who).Open(ctx, "a", store.OpenOptions{})
	check(t, err)
	_, err = s.Alter(ctx, stream.Change{Durability: new(stream.Sealed)})
	check(t, err)
	reader := newPrincipal("desk")
	reader.setRules([]rule{{roles: RoleRead, globs: []string{"*"}}})
	read, err := r.Store(reader).Open(ctx, "a", store.OpenOptions{})
	check(t, err)
	wantError(t, "init", errorOf(audit.Enable(ctx, read)), ErrAccess)
	wantError(t, "checkpoint", errorOf(audit.Of(read).Checkpoint(ctx)), ErrAccess)
	wantError(t, "verify", errorOf(audit.Of(read).Verify(ctx, evidence.VerifyOptions{})), ErrAccess)
	_, err = audit.Enable(ctx, s)
	check(t, err)
	_, err = s.Alter(ctx, stream.Change{Capacity: new(32)})
	check(t, err)
	named := map[evidence.EntryKind]string{}
	for e, err := range audit.Of(s).Entries(ctx, 0) {
		check(t, err)
		named[e.Kind] = e.Principal
	}
	if named[evidence.KindStart] != "ops" || named[evidence.KindAlter] != "ops" {
		t.Errorf("got %v", named)
	}
	r.verifying.Lock()
	defer r.verifying.Unlock()
	_, err = audit.Of(s).Verify(ctx, evidence.VerifyOptions{})
	wantError(t, "a second verification", err, ErrVerifying)
}

func TestClosedStreamsAreSigned(t *testing.T) {
	root, o, ctx := newRoot(t, "a"), newSigning(t), bounded(t)
	dir, old := filepath.Join(root, "a"), t.TempDir()
	s, err := stream.Open(dir, stream.OpenOptions{})
	check(t, err)
	check(t, errorOf(s.Alter(stream.Change{Durability: new(stream.Sealed)})))
	_, err = evidence.Enable(ctx, s, o)
	check(t, err)
	check(t, s.Close())
	check(t, os.CopyFS(filepath.Join(old, "a"), os.DirFS(dir)))
	s, err = stream.Open(dir, stream.OpenOptions{})
	check(t, err)
	_, end, err := s.AppendWith(rows(s.Schema(), 3, 2), stream.AppendOptions{})
	check(t, err)
	check(t, s.Close())

	o.Anchors = []evidence.Anchor{evidence.DirAnchor(t.TempDir())}
	await := func(root, what string, ok func(*stream.EvidenceStats) bool) {
		r := newRegistry(t, root, RegistryOptions{Evidence: o, BackgroundInterval: time.Millisecond})
		poll.Until(t, what, func() bool {
			_, closed := r.Monitored(ctx)
			stats, _ := closed["a"].Stats()
			return stats.Evidence != nil && ok(stats.Evidence)
		})
	}
	await(root, "anchoring", func(e *stream.EvidenceStats) bool { return e.AnchoredSeq == end })
	await(old, "the alarm for a rollback", func(e *stream.EvidenceStats) bool { return e.Tampered && e.Failures > 0 })
}
