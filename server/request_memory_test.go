package server

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/testkit/wiretest"
	"example.com/ledger/store"
)

// withClient serves the stream "a" in a bubble, and passes the notes of its client on.
func withClient(t *testing.T, test func(*testing.T, *Registry, *store.Stream, *[]string)) {
	root := newRoot(t, "a")
	synctest.Test(t, func(t *testing.T) {
		ctx, registry := context.Background(), newRegistry(t, root, RegistryOptions{})
		registry.requests = budget.NewShares(400_000, 300_000)
		l := wiretest.NewPipes()
		s := New(registry, Options{Access: TokenAccess("secret")})
		go func() { _ = s.Serve(l) }()
		defer func() { check(t, s.Shutdown(ctx)) }()
		var notes []string
		c, err := client.Dial(ctx, l.Addr().String(),
			client.Options{Token: "secret", Dial: l.Dial, OnNote: func(text string) { notes = append(notes, text) }})
		check(t, err)
		defer func() { check(t, c.Close()) }()
		a, err := c.Store().Open(ctx, "a", store.OpenOptions{})
		check(t, err)
		defer func() { check(t, a.Close()) }()
		test(t, registry, a, &notes)
	})
}

// longCondition holds for every record, and is charged with more than half of what withClient allows.
var longCondition = "seq not in [" + strings.Repeat("99999999,", 3000) + "99999999]"

func TestListsOfTailsAreCharged(t *testing.T) {
	withClient(t, func(t *testing.T, registry *Registry, a *store.Stream, notes *[]string) {
		for _, err := range a.Scan(t.Context(), store.ScanRequest{Where: longCondition, Follow: true}) {
			check(t, err)
			found := 0
			for step, err := range a.Scan(t.Context(), store.ScanRequest{Where: longCondition}) {
				check(t, err)
				found += step.Len()
			}
			if found != 3 || len(*notes) != 1 || !strings.Contains((*notes)[0], "long conditions") {
				t.Errorf("beside a tail, a scan has %d records and the notes %q", found, *notes)
			}
			break
		}
		synctest.Wait()
		if registry.requests.Scarce() {
			t.Error("a tail that has ended is still charged")
		}
	})
}

func TestPausedReaderGivesWayAndResumes(t *testing.T) {
	withClient(t, func(t *testing.T, registry *Registry, a *store.Stream, _ *[]string) {
		total := 3
		for ; total*a.Schema().Width() < 24<<20; total += 8000 { // more than the client's credit
			_, err := a.Append(t.Context(), rows(a.Schema(), total, 8000))
			check(t, err)
		}
		found := 0
		for step, err := range a.Scan(t.Context(), store.ScanRequest{Where: longCondition}) {
			check(t, err)
			if found == 0 {
				time.Sleep(pauseTime - time.Second)
				before := registry.requests.Scarce()
				time.Sleep(2 * time.Second)
				if after := registry.requests.Scarce(); !before || after {
					t.Errorf("charged before the limit: %v, after it: %v", before, after)
				}
			}
			found += step.Len()
		}
		if found != total {
			t.Errorf("%d records of %d", found, total)
		}
	})
}
