package tier

import (
	"bytes"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// wantSame fails unless each segment and stream.json of a restored stream is that of the
// original, byte for byte, and the stream is valid.
func wantSame(t testing.TB, dir, dest string) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	if err != nil || len(names) == 0 {
		t.Fatalf("%v, %v", names, err)
	}
	for _, path := range append(names, filepath.Join(dir, metafile.StreamFile)) {
		want, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(filepath.Join(dest, filepath.Base(path)))
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s isn't the original: %v", filepath.Base(path), err)
		}
	}
	report, err := verify.Stream(t.Context(), dest)
	if err != nil || len(report.Problems) > 0 {
		t.Errorf("the restored stream: %+v, %v", report.Problems, err)
	}
}

// TestRestore: an empty machine gets the stream that was uploaded, with its consumers; it goes
// on there, and uploads only once it was adopted. The old copy is fenced then.
func TestRestore(t *testing.T) {
	m := new(storetest.Memory)
	dir := newStream(t, 40)
	c, err := stream.OpenConsumer(dir, "reports")
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Commit(17); err != nil {
		t.Fatal(err)
	}
	old := openTier(t, dir, m, Options{})
	if _, err := old.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	list, err := Streams(t.Context(), m, Options{})
	if err != nil || len(list) != 1 || list[0].Name != "fills" || list[0].End != 40 {
		t.Fatalf("%+v, %v", list, err)
	}
	dest := filepath.Join(t.TempDir(), "restored")
	r, err := Restore(t.Context(), m, list[0].ID, dest, Options{})
	if err != nil || r.Segments != 5 || r.End != 40 {
		t.Fatalf("%+v, %v", r, err)
	}
	wantSame(t, dir, dest)
	if _, err := Restore(t.Context(), m, list[0].ID, dest, Options{}); !errors.Is(err, stream.ErrExists) {
		t.Errorf("over a stream: %v", err)
	}
	s, err := stream.Open(dest, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	appendRecords(t, s, 8, 7)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	reader, err := stream.OpenReader(dest)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if cs, err := reader.Consumers(); err != nil || len(cs) != 1 || cs[0].Position.Seq != 17 {
		t.Errorf("consumers: %+v, %v", cs, err)
	}
	fresh := openTier(t, dest, m, Options{})
	if _, err := fresh.Upload(t.Context()); !errors.Is(err, ErrFenced) {
		t.Errorf("before the adoption: %v", err)
	}
	if err := fresh.Adopt(t.Context()); err != nil {
		t.Fatal(err)
	}
	if r, err := fresh.Upload(t.Context()); err != nil || r.End != 48 {
		t.Errorf("after the adoption: %+v, %v", r, err)
	}
	if _, err := old.Upload(t.Context()); err != nil {
		t.Errorf("without news the old copy asks nothing: %v", err)
	}
	if _, err := openTier(t, dir, m, Options{}).Upload(t.Context()); !errors.Is(err, ErrFenced) {
		t.Errorf("the old copy: %v, want ErrFenced", err)
	}
}

// TestRestoreKilled: a restore that dies at any request leaves no stream, and the next one
// finishes it.
func TestRestoreKilled(t *testing.T) {
	m := new(storetest.Memory)
	dir := newStream(t, 32)
	tr := openTier(t, dir, m, Options{})
	if _, err := tr.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	for k := 0; ; k++ {
		dest := filepath.Join(t.TempDir(), "restored")
		from := m.Requests()
		m.Decide = func(n int, _, _ string) storetest.Fate {
			if n-from >= k {
				return storetest.Lost
			}
			return storetest.Fine
		}
		_, err := Restore(t.Context(), m, tr.id(), dest, Options{Patience: -1})
		m.Decide = nil
		if err == nil {
			if k < 8 {
				t.Fatalf("a restore of %d requests", k)
			}
			break
		}
		if _, err := os.Stat(filepath.Join(dest, metafile.StreamFile)); !errors.Is(err, os.ErrNotExist) {
			t.Fatalf("killed at request %d it left a stream: %v", k, err)
		}
		if _, err := Restore(t.Context(), m, tr.id(), dest, Options{}); err != nil {
			t.Fatal(err)
		}
		wantSame(t, dir, dest)
	}
}

// TestAdoptRefuses: a copy that lacks what the bucket has can't take it over.
func TestAdoptRefuses(t *testing.T) {
	m := new(storetest.Memory)
	dir := newStream(t, 16)
	copied := filepath.Join(t.TempDir(), "copy")
	engine := stream.Internal(access.Key{}).BackupEngine(disk.OS())
	if err := backup.Restore(t.Context(), engine, dir, copied); err != nil {
		t.Fatal(err)
	}
	s, err := stream.Open(dir, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	appendRecords(t, s, 16, 7)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := openTier(t, dir, m, Options{}).Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := openTier(t, copied, m, Options{}).Adopt(t.Context()); !errors.Is(err, ErrForked) {
		t.Errorf("%v, want ErrForked", err)
	}
	if _, err := openTier(t, dir, m, Options{}).Upload(t.Context()); err != nil {
		t.Errorf("the owner was fenced: %v", err)
	}
}

// TestExpire: old segments aren't listed any more at once, stay as long as readers may need
// them, and are deleted by a later expiry; what is left is all there, and can be restored.
func TestExpire(t *testing.T) {
	m := new(storetest.Memory)
	dir := newStream(t, 80)
	tr := openTier(t, dir, m, Options{entriesMax: 4})
	if _, err := tr.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	segments := func() (n int) {
		for key := range m.Objects() {
			if strings.Contains(key, "/segments/") {
				n++
			}
		}
		return n
	}
	o := ExpireOptions{Before: 60_000} // records below 60: their ts is the number times 1000
	dry := o
	dry.DryRun = true
	before := len(m.Objects())
	if r, err := tr.Expire(t.Context(), dry); err != nil || r.Segments != 7 || len(m.Objects()) != before {
		t.Fatalf("a dry run: %+v, %v", r, err)
	}
	r, err := tr.Expire(t.Context(), o)
	if err != nil || r.Segments != 7 || r.Deleted != 0 || r.First != 56 || segments() != 10 {
		t.Fatalf("%+v, %v, %d segments", r, err, segments())
	}
	m.Tick(time.Hour)
	if r, err = tr.Expire(t.Context(), o); err != nil || r.Deleted != 0 {
		t.Errorf("within the grace: %+v, %v", r, err)
	}
	m.Tick(25 * time.Hour)
	if r, err = tr.Expire(t.Context(), o); err != nil || r.Deleted < 8 || segments() != 3 {
		t.Errorf("after the grace: %+v, %v, %d segments", r, err, segments())
	}
	m.Tick(40 * 24 * time.Hour)
	if _, err = tr.Expire(t.Context(), ExpireOptions{Before: math.MinInt64}); err != nil {
		t.Error(err)
	}
	v, err := openTier(t, dir, m, Options{}).Verify(t.Context(), VerifyOptions{Deep: true, Orphans: true})
	if err != nil || len(v.Problems) > 0 || len(v.Orphans) > 0 || v.Segments != 3 {
		t.Errorf("%+v, %v", v, err)
	}
	dest := filepath.Join(t.TempDir(), "restored")
	if _, err := Restore(t.Context(), m, tr.id(), dest, Options{}); err != nil {
		t.Fatal(err)
	}
	s, err := stream.Open(dest, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	snap, err := s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	if snap.First() != 56 || snap.End() != 80 {
		t.Errorf("restored [%d, %d)", snap.First(), snap.End())
	}
	if _, err := snap.Get(nil, 3); !errors.Is(err, stream.ErrDropped) {
		t.Errorf("an expired record: %v", err)
	}
}

// TestVerify: an object that is gone, cut or changed is a problem with its records.
func TestVerify(t *testing.T) {
	m := new(storetest.Memory)
	dir := newStream(t, 40)
	tr := openTier(t, dir, m, Options{entriesMax: 4})
	if _, err := tr.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	es, err := tr.store.part(t.Context(), tr.seen().Parts[0])
	if err != nil {
		t.Fatal(err)
	}
	key := tr.store.prefix + es[1].key()
	good := m.Objects()[key]
	for name, body := range map[string][]byte{"gone": nil, "cut": good[:len(good)-1], "right": good} {
		m.Set(key, body)
		r, err := tr.Verify(t.Context(), VerifyOptions{})
		want := 1
		if name == "right" {
			want = 0
		}
		if err != nil || len(r.Problems) != want || want == 1 && r.Problems[0].From != 8 {
			t.Errorf("%s: %+v, %v", name, r, err)
		}
	}
}

// TestHeal: damaged and missing segments come back from the bucket, what was dropped doesn't,
// and the stream has all its records again.
func TestHeal(t *testing.T) {
	m := new(storetest.Memory)
	tr, s := newTiered(t, 96, 60, m)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	names, err := filepath.Glob(filepath.Join(tr.dir, "*.seg"))
	if err != nil || len(names) < 6 {
		t.Fatalf("%v, %v", names, err)
	}
	slices.Sort(names)
	want, err := os.ReadFile(names[1])
	if err != nil {
		t.Fatal(err)
	}
	bad := bytes.Clone(want)
	bad[segment.HeaderSize]++
	if err := errors.Join(os.WriteFile(names[1], bad, 0o640), os.Remove(names[2])); err != nil {
		t.Fatal(err)
	}
	r, err := tr.Heal(t.Context(), true)
	if err != nil || len(r.Healed) != 2 {
		t.Fatalf("a dry run: %+v, %v", r, err)
	}
	if r, err = tr.Heal(t.Context(), false); err != nil || len(r.Healed) != 2 || len(r.Aside) != 1 {
		t.Fatalf("%+v, %v", r, err)
	}
	if got, err := os.ReadFile(names[1]); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the healed file isn't what it was: %v", err)
	}
	if after, _ := filepath.Glob(filepath.Join(tr.dir, "*.seg")); !slices.Equal(after, names) {
		t.Errorf("files %v, want %v", after, names)
	}
	reader, _ := newReader(t, tr, 0)
	snap, err := reader.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	wantRecords(t, snap, 96)
}

// TestServe: in the background of an open stream segments go up and are dropped here, while
// appends go on, and readers miss nothing.
func TestServe(t *testing.T) {
	home := filepath.ToSlash(t.TempDir())
	if !strings.HasPrefix(home, "/") {
		home = "/" + home
	}
	settings := Settings{URL: "file://" + home}
	dir := newStream(t, 16)
	s, err := stream.Open(dir, stream.OpenOptions{Tier: func(s *stream.Stream, _ stream.Tier) (stream.Tier, error) {
		return newHost(s, nil, Options{}, time.Millisecond)
	}})
	if err != nil {
		t.Fatal(err)
	}
	policy := retention.Policy{KeepRecords: 16}
	if _, err := s.Alter(stream.Change{Tier: new(settings.String()), Retention: &policy}); err != nil {
		t.Fatal(err)
	}
	for range 10 {
		appendRecords(t, s, 8, 7)
	}
	poll.Until(t, "the records before 64 have left the disk", func() bool {
		snap, err := s.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		list, err := snap.Segments()
		if err != nil {
			t.Fatal(err)
		}
		local := list[0].First >= 64
		if local {
			wantRecords(t, snap, 96)
		}
		if err := snap.Close(); err != nil {
			t.Fatal(err)
		}
		return local
	})
	st, err := s.Stats()
	if err != nil || st.Tier == nil || st.Tier.EndSeq < 64 || st.Tier.Uploaded == 0 {
		t.Errorf("%+v, %v", st.Tier, err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}
