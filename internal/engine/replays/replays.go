// Package replays finds out which streams of a directory a replay derives from which, for backups and buckets.
//
// Nothing declares that. The newest snapshot in a stream names the input and the output by their IDs, and a consumer
// with the default name names the output of a replay that keeps its snapshots elsewhere.
package replays

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// A Log is a plain stream or one partition.
type Log struct {
	Name string // such as fills or fills@3
	Set  string // the same without a partition
	Info stream.Info
}

// A Replay is the streams of one state. Each is nil if the replay has none, or the directory lacks it.
type Replay struct {
	Input, Output, Snapshots *Log
}

// A Survey is the streams and the replays of a directory.
type Survey struct {
	Logs    []*Log
	Replays []Replay

	remote func(dir string) stream.Remote // may be nil
}

// RootOf returns the directory that has the stream or partition in dir, and its neighbours.
func RootOf(dir string) string {
	root := filepath.Dir(dir)
	if isSet, _ := partition.Is(root); isSet { // one that cannot be read has no neighbours either way
		return filepath.Dir(root)
	}
	return root
}

// Find surveys the streams in root. It leaves out what it cannot read, which the work on that stream reports. remote,
// if not nil, reaches the records that are only in a bucket.
func Find(root string, remote func(dir string) stream.Remote) *Survey {
	s := &Survey{Logs: logsIn(root), remote: remote}
	byConsumer := map[string]*Log{}
	for _, l := range s.Logs {
		byConsumer[snapshotlog.DefaultConsumer(l.Name)] = l
		if !snapshotlog.Is(l.Info.Schema) {
			continue
		}
		if c, ok := s.newestCommit(l); ok {
			s.Replays = append(s.Replays, Replay{Input: s.ByID(c.Input), Output: s.ByID(c.Output), Snapshots: l})
		}
	}
	for _, l := range s.Logs {
		files, _ := os.ReadDir(filepath.Join(l.Info.Dir, metafile.Consumers)) // most streams have none
		for _, f := range files {
			output := byConsumer[strings.TrimSuffix(f.Name(), ".json")]
			if output == nil || snapshotlog.Is(output.Info.Schema) {
				continue
			}
			if !slices.ContainsFunc(s.Replays, func(r Replay) bool { return r.Input == l && r.Output == output }) {
				s.Replays = append(s.Replays, Replay{Input: l, Output: output})
			}
		}
	}
	return s
}

func logsIn(root string) (logs []*Log) {
	add := func(name, set, dir string) {
		if info, err := stream.ReadInfo(dir); err == nil {
			logs = append(logs, &Log{Name: name, Set: set, Info: info})
		}
	}
	entries, _ := os.ReadDir(root) // it returns those that it can read
	for _, e := range entries {
		if e.Type().IsRegular() || strings.HasPrefix(e.Name(), ".") {
			continue
		}
		dir := filepath.Join(root, e.Name())
		if isSet, _ := partition.Is(dir); !isSet {
			add(e.Name(), e.Name(), dir)
			continue
		}
		dirs, _ := partition.Dirs(dir)
		for i, part := range dirs {
			add(partition.Name(e.Name(), i), e.Name(), part)
		}
	}
	return logs
}

// ByID returns the log with an ID, or nil.
func (s *Survey) ByID(id [16]byte) *Log {
	if i := slices.IndexFunc(s.Logs, func(l *Log) bool { return l.Info.ID == id }); i >= 0 {
		return s.Logs[i]
	}
	return nil
}

// Read calls f with the present records of a log.
func (s *Survey) Read(l *Log, f func(*stream.Snapshot) error) error {
	var o stream.ReadOptions
	if s.remote != nil && l.Info.Tier != "" {
		o.Remote = s.remote(l.Info.Dir)
	}
	r, err := stream.OpenReaderWith(l.Info.Dir, o)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }() // it was only read
	snap, err := r.Snapshot()
	if err != nil {
		return err
	}
	defer func() { _ = snap.Close() }() // likewise
	return f(snap)
}

// End returns the sequence number after the last record of a log.
func (s *Survey) End(l *Log) (end uint64, err error) {
	err = s.Read(l, func(snap *stream.Snapshot) error {
		end = uint64(snap.End())
		return nil
	})
	return end, err
}

func (s *Survey) newestCommit(l *Log) (newest snapshotlog.Commit, found bool) {
	_ = s.Read(l, func(snap *stream.Snapshot) error { // after an error nothing is found
		for record, err := range snapshotlog.Records(snap, snap.Oldest(), snap.End()) {
			if err != nil {
				return err
			}
			if snapshotlog.Kind(record) != snapshotlog.KindCommit {
				continue
			}
			if newest, found = snapshotlog.DecodeCommit(record); found {
				break
			}
		}
		return nil
	})
	return newest, found
}

// Sources returns the logs that the one with an ID follows from. It leaves out a source that in turn follows from
// that log, so a caller can recurse.
func (s *Survey) Sources(id [16]byte) []*Log {
	return slices.DeleteFunc(s.directSources(id), func(source *Log) bool {
		return s.follows(source.Info.ID, id, map[[16]byte]bool{})
	})
}

func (s *Survey) directSources(id [16]byte) (sources []*Log) {
	for _, r := range s.Replays {
		chain := slices.DeleteFunc([]*Log{r.Snapshots, r.Output, r.Input}, func(l *Log) bool { return l == nil })
		i := slices.IndexFunc(chain, func(l *Log) bool { return l.Info.ID == id })
		if i >= 0 {
			sources = append(sources, chain[i+1:]...)
		}
	}
	return sources
}

// follows reports whether a is b, or follows from it through any streams.
func (s *Survey) follows(a, b [16]byte, seen map[[16]byte]bool) bool {
	if a == b || seen[a] {
		return a == b
	}
	seen[a] = true
	return slices.ContainsFunc(s.directSources(a), func(l *Log) bool { return s.follows(l.Info.ID, b, seen) })
}
