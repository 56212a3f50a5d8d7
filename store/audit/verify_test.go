package audit_test

import (
	"context"
	"errors"
	"os"
	"testing"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/audit"
	"example.com/ledger/store/local"
)

// A lenientBackend acts like a server that ignores the caller's checkpoints when it verifies.
type lenientBackend struct{ store.Backend }

type lenientDriver struct{ store.Driver }

type lenientLog struct{ store.Log }

func (b lenientBackend) Open(ctx context.Context, name string, o store.OpenOptions) (store.Driver, error) {
	d, err := b.Backend.Open(ctx, name, o)
	return lenientDriver{d}, err
}

func (d lenientDriver) Log(index int) store.Log { return lenientLog{d.Driver.Log(index)} }

func (l lenientLog) Evidence(ctx context.Context, r evidencecall.Request) (evidencecall.Response, error) {
	r.Verify.Against = nil
	a, err := l.Log.(evidencecall.Runner).Evidence(ctx, r)
	a.Remote = true
	return a, err
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func TestClientChecksTheServersReport(t *testing.T) {
	ctx, original, fork := t.Context(), t.TempDir(), t.TempDir()
	private, public, err := evidence.GenerateKey("venue")
	key := must(evidence.ParseKey([]byte(must(private, err)(t))))(t)
	open := func(root string) *store.Store {
		db := must(local.OpenSigning(root, local.Options{}, evidence.Options{Keys: []evidence.Key{key}}))(t)
		t.Cleanup(func() { must(0, db.Close())(t) })
		return store.New(lenientBackend{db.Backend()})
	}
	db := open(original)
	must(0, db.Create(ctx, "s", store.Config{Schema: shapes.FillSchema(), Capacity: 8}))(t)
	must(audit.Enable(ctx, must(db.Open(ctx, "s", store.OpenOptions{}))(t)))(t)
	must(0, os.CopyFS(fork, os.DirFS(original)))(t)

	o := evidence.VerifyOptions{Keys: evidence.PublicKeys{public}}
	for i, db := range []*store.Store{db, open(fork)} {
		s := must(db.Open(ctx, "s", store.OpenOptions{}))(t)
		must(must(store.Bind[shapes.Fill](s))(t).Append(ctx, []shapes.Fill{{TS: int64(1 + i)}}))(t)
		if c := must(audit.Of(s).Checkpoint(ctx))(t); i == 0 {
			o.Against = append(o.Against, c)
		}
		r, err := audit.Of(s).Verify(ctx, o)
		if forked := i == 1; (err != nil) != forked || errors.Is(err, evidence.ErrTampered) != forked || r.Verified != 1 {
			t.Errorf("copy %d: got %+v, %v", i, r, err)
		}
	}
}
