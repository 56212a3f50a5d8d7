package everywhere

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/export/tables"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/verify"
)

const markedPrice = 0x1122334455667788

// markedStream returns a stream whose record 0 is sealed, and has markedPrice.
func markedStream(t *testing.T, o stream.Options) *stream.Stream {
	o.Schema, o.Capacity = must(schema.New(schema.Nanosecond, schema.Field{Name: "px", Kind: schema.I64})), 16
	s := must(stream.Create(t.TempDir(), o))
	t.Cleanup(func() { _ = s.Close() }) // some tests have closed it
	sealPrices(t, s, markedPrice, 1, 2)
	return s
}

func sealPrices(t *testing.T, s *stream.Stream, prices ...uint64) {
	for _, px := range prices {
		record := binary.LittleEndian.AppendUint64(make([]byte, 8), uint64(time.Now().UnixNano()))
		_, _, err := s.Append(binary.LittleEndian.AppendUint64(record, px))
		check(t, errors.Join(err, s.Seal()))
	}
}

// changePrice flips a bit of markedPrice in the first file that has a suffix.
func changePrice(t *testing.T, dir, suffix string) {
	path := must(filepath.Glob(filepath.Join(dir, "*"+suffix)))[0]
	flipBit(t, path, bytes.Index(must(os.ReadFile(path)), binary.LittleEndian.AppendUint64(nil, markedPrice)))
}

// flipBit writes in place, so that mappings of the file see the change.
func flipBit(t *testing.T, path string, at int) {
	f := must(os.OpenFile(path, os.O_RDWR, 0))
	must(f.WriteAt([]byte{must(os.ReadFile(path))[at] ^ 1}, int64(at)))
	check(t, f.Close())
}

func readMarked(take func() (*stream.Snapshot, error)) error {
	snap := must(take())
	_, err := snap.Get(nil, 0)
	return errors.Join(err, snap.Close())
}

var byPrice = stream.Options{Compaction: stream.Compaction{Key: "px", Manual: true}}

func TestChecksExpire(t *testing.T) {
	for name, o := range map[string]stream.Options{
		"columns": {}, "rows": {Layout: segment.Rows}, "packed": {Layout: segment.Packed}, "base": byPrice,
	} {
		t.Run(name, func(t *testing.T) {
			s, suffix := markedStream(t, o), ".seg"
			if name == "base" {
				must(s.Compact(t.Context()))
				suffix = ".base"
			}
			dir := s.Info().Dir
			check(t, s.Close())
			for _, meanwhile := range []string{"idle", "busy", "verify"} {
				copied := t.TempDir()
				check(t, os.CopyFS(copied, os.DirFS(dir)))
				synctest.Test(t, func(t *testing.T) { checkExpiry(t, copied, suffix, meanwhile) })
			}
		})
	}
}

func checkExpiry(t *testing.T, dir, suffix, meanwhile string) {
	r := must(stream.OpenReader(dir))
	defer r.Close()
	snap := must(r.Snapshot()) // even one that is kept must notice
	defer snap.Close()
	for range 20 {
		time.Sleep(7 * time.Second)
		must(snap.Get(nil, 0))
	}
	synctest.Wait()
	changePrice(t, dir, suffix)
	switch meanwhile {
	case "idle":
		time.Sleep(time.Minute)
	case "busy":
		for range 60 {
			_, _ = snap.Get(nil, 0) // within the bound, either result is allowed
			time.Sleep(time.Second)
		}
	case "verify":
		must(verify.Stream(t.Context(), dir))
	}
	synctest.Wait()
	if _, err := snap.Get(nil, 0); !errors.Is(err, stream.ErrCorrupt) {
		t.Errorf("%s: reading a changed price gives %v", meanwhile, err)
	}
}

func signingOptions() evidence.Options {
	private, _, _ := evidence.GenerateKey("test")
	return evidence.Options{Keys: []evidence.Key{must(evidence.ParseKey([]byte(private)))}}
}

func errorOf[T any](_ T, err error) error { return err }

// TestChangedBitsGetNoNewChecksum is not parallel, because another test's failed verify would end its checks.
func TestChangedBitsGetNoNewChecksum(t *testing.T) {
	ctx, events := t.Context(), make(chan error, 16)
	type path func(*stream.Stream, *stream.Reader) error
	run := func(name string, o stream.Options, suffix string, rewrite path) {
		t.Run(name, func(t *testing.T) {
			s := markedStream(t, o)
			if suffix == ".base" {
				must(s.Compact(ctx))
				sealPrices(t, s, 3, 4)
			}
			r := must(stream.OpenReader(s.Info().Dir))
			defer r.Close()
			check(t, errors.Join(readMarked(s.Snapshot), readMarked(r.Snapshot)))
			changePrice(t, s.Info().Dir, suffix)
			wantError(t, rewrite(s, r), stream.ErrCorrupt)
		})
	}
	for _, suffix := range []string{".seg", ".base"}[:longtest.Pick(1, 2, 2)] {
		run("compact"+suffix, byPrice, suffix, func(s *stream.Stream, _ *stream.Reader) error {
			return errorOf(s.Compact(ctx))
		})
		run("backup"+suffix, byPrice, suffix, func(s *stream.Stream, _ *stream.Reader) error {
			return errorOf(stream.Backup(ctx, s.Info().Dir, t.TempDir()))
		})
		run("migrate"+suffix, byPrice, suffix, func(s *stream.Stream, _ *stream.Reader) error {
			return errorOf(migrate.Run(ctx, s.Info().Dir, t.TempDir(), migrate.Options{}))
		})
	}
	run("sign", stream.Options{}, ".seg", func(s *stream.Stream, _ *stream.Reader) error {
		return errorOf(evidence.Enable(ctx, s, signingOptions()))
	})
	run("index", stream.Options{}, ".seg", func(_ *stream.Stream, r *stream.Reader) error {
		return errorOf(r.BuildIndex(ctx, stream.IndexOptions{Integers: []string{"px"}}))
	})
	run("upload", stream.Options{}, ".seg", func(s *stream.Stream, _ *stream.Reader) error {
		return errorOf(newBucket(t, s).Upload(ctx))
	})
	listening := stream.Options{OnEvent: func(e stream.Event) {
		if e.Kind == stream.EventRetained {
			events <- e.Err
		}
	}}
	run("save keys", listening, ".seg", func(s *stream.Stream, _ *stream.Reader) error {
		check(t, stream.Internal(access.Key{}).DeclareKeys(s, savedkeys.Window{Fields: "px", Span: int64(time.Hour)}))
		must(s.Retain(retention.Policy{BeforeSeq: 1}, false))
		return <-events
	})
}

func newBucket(t *testing.T, s *stream.Stream) *tier.Tier {
	must(s.Alter(stream.Change{Tier: new(`{"url":"file://` + filepath.ToSlash(t.TempDir()) + `"}`)}))
	bucket, _, err := tier.OpenStream(s.Info().Dir, tier.Options{})
	check(t, err)
	return bucket
}

func TestChangedBitsReachNoTable(t *testing.T) {
	longtest.Slow(t)
	s := markedStream(t, stream.Options{})
	bucket := newBucket(t, s)
	must(bucket.Upload(t.Context()))
	r := must(stream.OpenReader(s.Info().Dir))
	defer r.Close()
	check(t, readMarked(r.Snapshot))
	changePrice(t, s.Info().Dir, ".seg")
	wantError(t, errorOf(tables.Update(t.Context(), bucket, r, tables.Options{Remainder: true})), stream.ErrCorrupt)
}

func TestChangedBitsReachNoTail(t *testing.T) {
	longtest.Slow(t)
	s := markedStream(t, stream.Options{})
	bucket := newBucket(t, s)
	must(bucket.Upload(t.Context()))
	sealPrices(t, s, markedPrice)
	snap := must(s.Snapshot())
	defer snap.Close()
	must(snap.Get(nil, 3))
	changePrice(t, s.Info().Dir, "3.seg")
	wantError(t, errorOf(bucket.ShipTail(t.Context())), stream.ErrCorrupt)
}
