package restore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// A scene is a directory of closed streams with a backup and a bucket. Its records have only a time.
type scene struct {
	t                       *testing.T
	root, backup, bucketDir string
	bucket                  tier.Settings
	clock                   int64
}

var timeOnly = must(schema.New(schema.Nanosecond))

func newScene(t *testing.T) *scene {
	s := &scene{t: t, root: t.TempDir(), backup: t.TempDir(), bucketDir: t.TempDir()}
	s.bucket.URL = "file://" + filepath.ToSlash(s.bucketDir)
	check(bucket.Probe(t.Context(), must(bucket.Open(s.bucket.URL, bucket.Options{}))))
	return s
}

// createIn returns the ID of a new stream.
func (s *scene) createIn(root, name string) string {
	created := must(stream.Create(filepath.Join(root, name), stream.Options{Schema: timeOnly, Capacity: 4}))
	defer func() { check(created.Close()) }()
	return metafile.FormatID(created.Info().ID)
}

// appendTo appends and seals some records, and returns their times.
func (s *scene) appendTo(dir string, n int) (times []int64) {
	var rows []byte
	for range n {
		s.clock++
		times = append(times, s.clock)
		rows = binary.LittleEndian.AppendUint64(append(rows, make([]byte, 8)...), uint64(s.clock))
	}
	writer := must(stream.Open(dir, stream.OpenOptions{}))
	_, _, err := writer.Append(rows)
	check(errors.Join(err, writer.Seal(), writer.Close()))
	return times
}

func (s *scene) tierOf(dir string) *tier.Tier {
	t, _, err := tier.OpenStream(dir, tier.Options{})
	return must(t, err)
}

func (s *scene) uploadFrom(dir string) error {
	if must(stream.ReadInfo(dir)).Tier == "" {
		must(stream.Alter(dir, stream.Change{Tier: new(s.bucket.String())}, stream.OpenOptions{}))
	}
	_, err := s.tierOf(dir).Upload(s.t.Context())
	return err
}

func (s *scene) saveAll() {
	check(local.Backup(s.t.Context(), s.root, s.backup, local.BackupOptions{}))
}

// adopt is the first backup of a restored or moved store.
func (s *scene) adopt() {
	check(local.Backup(s.t.Context(), s.root, s.backup, local.BackupOptions{Adopt: true}))
}

func (s *scene) removeFrom(root, name string) error {
	d := host.New(root, tiering.Buckets{}, host.Options{OnNote: func(text string) { s.t.Log(text) }})
	return errors.Join(d.Remove(s.t.Context(), name), d.Close())
}

// An outcome is what a restore has done.
type outcome struct {
	times map[string][]int64 // by the ID of each stream or partition
	said  string             // its warnings and problems, one in each line
}

func (s *scene) restore(o Options) outcome {
	var said strings.Builder
	o.Warn = func(text string) { fmt.Fprintln(&said, text) }
	if o.Dest == "" {
		o.Dest = s.t.TempDir()
		defer func() { check(os.RemoveAll(o.Dest)) }()
	}
	plan := must(NewPlan(s.t.Context(), o))
	for _, line := range plan.LeftOut() {
		o.Warn(line)
	}
	result, err := plan.Run(s.t.Context(), noProgress)
	if err := errors.Join(append(result.Problems, err)...); err != nil {
		o.Warn(err.Error())
	}
	return outcome{timesIn(result.Restored), said.String()}
}

// timesIn reads the records on the disk of some streams and sets.
func timesIn(restored []string) map[string][]int64 {
	all := map[string][]int64{}
	for _, dir := range restored {
		dirs, err := partition.Dirs(dir)
		if err != nil {
			dirs = []string{dir}
		}
		for _, part := range dirs {
			r := must(stream.OpenReader(part))
			snap := must(r.Snapshot())
			var times []int64
			for seq := range snap.End() {
				if row, err := snap.Get(nil, seq); !errors.Is(err, stream.ErrDropped) {
					times = append(times, int64(binary.LittleEndian.Uint64(must(row, err)[8:])))
				}
			}
			all[metafile.FormatID(r.Info().ID)] = times
			check(errors.Join(snap.Close(), r.Close()))
		}
	}
	return all
}
