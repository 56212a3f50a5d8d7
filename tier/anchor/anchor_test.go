package anchor

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"iter"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

func noError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// listing is a store of which only the names are known.
type listing struct {
	store
	keys     []string
	requests int
}

func (l *listing) VersionsAfter(_ context.Context, _, after string) iter.Seq2[bucket.Version, error] {
	l.requests++
	i, _ := slices.BinarySearch(l.keys, after+"\x00")
	return func(yield func(bucket.Version, error) bool) {
		for _, key := range l.keys[i:] {
			if !yield(bucket.Version{Key: key}, nil) {
				return
			}
		}
	}
}

func TestSearchFindsTheLastName(t *testing.T) {
	for seed := range uint64(100) {
		r, l := rand.New(rand.NewPCG(seed, 0)), new(listing)
		c, step := evidence.Checkpoint{Generation: 1}, int64(2)<<r.IntN(30)
		for range 1 + r.IntN(3000) {
			if c.Size, c.AuditSize = c.Size+r.Int64N(step), c.AuditSize+1; r.IntN(2000) == 0 {
				c = evidence.Checkpoint{Generation: c.Generation + 1, AuditSize: 1}
			}
			l.keys = append(l.keys, evidence.AnchorName(c))
		}
		s := &search{Bucket: &Bucket{s: l, page: 4}}
		if err := s.run(t.Context()); err != nil || s.newest != c || l.requests > 60*c.Generation {
			t.Errorf("seed %d: %s after %d requests, %v", seed, evidence.AnchorName(s.newest), l.requests, err)
		}
	}
}

// checkpoints returns n checkpoints of a new stream, oldest first.
func checkpoints(t *testing.T, n int) (all []evidence.Checkpoint) {
	private, _, err := evidence.GenerateKey("venue")
	noError(t, err)
	key, err := evidence.ParseKey([]byte(private))
	noError(t, err)
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "px", Kind: schema.I64})
	noError(t, err)
	s, err := stream.Create(filepath.Join(t.TempDir(), "fills"), stream.Options{Schema: fields, Capacity: 64})
	noError(t, err)
	defer func() { noError(t, s.Close()) }()
	for range n {
		_, _, err = s.Append(make([]byte, fields.Width()))
		noError(t, err)
		c, err := evidence.Enable(t.Context(), s, evidence.Options{Keys: []evidence.Key{key}})
		noError(t, err)
		all = append(all, c)
	}
	return all
}

func TestMinIO(t *testing.T) {
	o, ctx, all := storetest.Server(t), t.Context(), checkpoints(t, 12)
	for _, url := range []string{"s3://ledger/a", "s3://locked/a"} {
		a, err := Open(url, o)
		noError(t, err)
		if _, err := a.Latest(ctx, all[0].Stream); !errors.Is(err, ErrUnlocked) ||
			!errors.Is(a.Put(ctx, all[0]), ErrUnlocked) {
			t.Errorf("%s: %v", url, err)
		}
	}
	storetest.LockByDefault(t, o, "locked")
	a, err := Open("s3://locked/a", o)
	noError(t, err)
	a.page = 2
	wantLatest := func(want evidence.Checkpoint) {
		t.Helper()
		if c, err := a.Latest(ctx, all[0].Stream); err != nil || c != want {
			t.Fatalf("%v, %v; want %v", c, err, want)
		}
	}
	wantLatest(evidence.Checkpoint{})
	for _, c := range all {
		noError(t, a.Put(ctx, c), a.Put(ctx, c))
		wantLatest(c)
	}
	last, old := all[len(all)-1], []byte(all[0].String())
	overwrite := bucket.PutOptions{SHA256: sha256.Sum256(old), Overwrite: true}
	noError(t, a.s.Delete(ctx, evidence.AnchorName(last), ""))
	wantLatest(last)
	noError(t, a.s.Put(ctx, evidence.AnchorName(last), bytes.NewReader(old), overwrite), a.Put(ctx, last))
	wantLatest(last)
	last.Size++
	noError(t, a.s.Put(ctx, evidence.AnchorName(last), bytes.NewReader(old), overwrite))
	if c, err := a.Latest(ctx, last.Stream); !errors.Is(err, evidence.ErrTampered) {
		t.Errorf("an old checkpoint under a new name: %v, %v", c, err)
	}
}

func TestDirectoryIsRefused(t *testing.T) {
	if _, err := Open("file://"+filepath.ToSlash(t.TempDir()), bucket.Options{}); !errors.Is(err, ErrUnlocked) {
		t.Error(err)
	}
}
