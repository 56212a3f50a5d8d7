// Package evidence measures tamper evidence: signing and verifying against bare SHA-256, and the bytes stored.
//
//	go test ./evidence -run - -bench . -benchtime 11x
package evidence

import (
	"crypto/sha256"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/evidence"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const (
	records = 32 * stream.CapacityDefault
	batch   = 1024
)

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func options(b *testing.B) evidence.Options {
	private, _, err := evidence.GenerateKey("bench")
	check(b, err)
	key, err := evidence.ParseKey([]byte(private))
	check(b, err)
	return evidence.Options{Keys: []evidence.Key{key}}
}

// create returns an empty stream of fills with evidence, and its log.
func create(b *testing.B, layout segment.Layout) (*stream.Stream, *evidence.Log) {
	s, err := stream.Create(filepath.Join(b.TempDir(), "s"),
		stream.Options{Schema: shapes.FillSchema(), Durability: stream.Sealed, Layout: layout})
	check(b, err)
	b.Cleanup(func() { check(b, s.Close()) })
	o := options(b)
	_, err = evidence.Enable(b.Context(), s, o)
	check(b, err)
	log, err := evidence.Open(s, o)
	check(b, err)
	return s, log
}

// fill appends and seals n records.
func fill(b *testing.B, s *stream.Stream, n int) {
	typed, err := stream.Bind[shapes.Fill](s)
	check(b, err)
	random, fills := rand.New(rand.NewPCG(1, 2)), make([]shapes.Fill, batch)
	for at := 0; at < n; at += batch {
		for i := range fills {
			fills[i] = shapes.Fill{TS: int64(at+i) * 1e6, Px: 6_400_000 + random.Int32N(1000), Qty: 1 + random.Int32N(500)}
		}
		_, _, err = typed.Append(fills)
		check(b, err)
	}
	check(b, s.Seal())
}

// bare hashes as many leaves and nodes as a tree over the records has, from memory that stays in the cache.
func bare() (sum [32]byte) {
	leaf, node := make([]byte, 1+3+shapes.FillSchema().Width()), make([]byte, 1+32+32)
	for i := range records {
		leaf[4] = byte(i)
		sum = sha256.Sum256(leaf)
		copy(node[1:], sum[:])
		sum = sha256.Sum256(node)
	}
	return sum
}

func timed(f func()) float64 {
	start := time.Now()
	f()
	return time.Since(start).Seconds()
}

// BenchmarkHashing times a checkpoint over new sealed records, with its syncs, and a verification of them.
func BenchmarkHashing(b *testing.B) {
	for _, layout := range []segment.Layout{segment.Columns, segment.Packed} {
		b.Run(layout.String(), func(b *testing.B) {
			var signing, verifying, rate measure.Series
			for b.Loop() {
				s, log := create(b, layout)
				fill(b, s, records)
				floor := timed(func() { bare() })
				took := timed(func() {
					_, err := log.Checkpoint(b.Context())
					check(b, err)
				})
				signing, rate = append(signing, took/floor), append(rate, records/took/1e6)
				verifying = append(verifying, timed(func() {
					report, err := log.Verify(b.Context(), evidence.VerifyOptions{})
					if check(b, err); report.Verified != records {
						b.Fatalf("verified %d records", report.Verified)
					}
				})/floor)
			}
			b.ReportMetric(signing.Median(), "sign/sha256")
			b.ReportMetric(verifying.Median(), "verify/sha256")
			b.ReportMetric(rate.Median(), "Mrecords/s")
		})
	}
}

// BenchmarkStoredBytes signs a checkpoint after each full segment.
func BenchmarkStoredBytes(b *testing.B) {
	for b.Loop() {
		s, log := create(b, segment.Packed)
		for range records / stream.CapacityDefault {
			fill(b, s, stream.CapacityDefault)
			_, err := log.Checkpoint(b.Context())
			check(b, err)
		}
		files, err := os.ReadDir(filepath.Join(s.Info().Dir, "evidence"))
		check(b, err)
		var bytes int64
		for _, f := range files {
			info, err := f.Info()
			check(b, err)
			bytes += info.Size()
		}
		b.ReportMetric(float64(bytes)/records, "bytes/record")
	}
}
