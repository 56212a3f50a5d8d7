package cli

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/partition"
	"example.com/ledger/segment"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// A verifyTarget is a stream or set to verify, or a place that may hide one, with the reason.
type verifyTarget struct {
	location string
	err      error
}

// verifyTargets returns the streams and sets that an argument of verify stands for. It never returns none, so that an
// empty mount point does not pass.
func (a *app) verifyTargets(ctx context.Context, location string) []verifyTarget {
	itself := []verifyTarget{{location: location}}
	if isServer(location) {
		return a.streamsOfServer(ctx, location)
	}
	if connect.IsRemote(location) {
		return itself
	}
	// Verifying the location itself gives the error if it cannot be read, or if it has no stream.
	entries, err := os.ReadDir(location)
	if err != nil || slices.ContainsFunc(entries, marksStream) {
		return itself
	}
	found := searchStreams(ctx, location, entries)
	if len(found.targets) == 0 {
		return itself
	}
	for _, text := range found.notes {
		a.note("%s", text)
	}
	return found.targets
}

// isServer reports whether a URL names a server, and no stream of it.
func isServer(location string) bool {
	if path, ok := strings.CutPrefix(location, "ledger+unix://"); ok {
		info, err := os.Stat(path)
		if err == nil && info.Mode().Type() == fs.ModeSocket {
			return true
		}
	}
	_, _, err := connect.Split(location)
	return err != nil && connect.IsRemote(location)
}

func (a *app) streamsOfServer(ctx context.Context, server string) []verifyTarget {
	var targets []verifyTarget
	err := a.eachStream(ctx, server, func(location string) error {
		targets = append(targets, verifyTarget{location: location})
		return nil
	})
	if err == nil && len(targets) == 0 {
		err = fmt.Errorf("%w: %s has no stream that you can read", stream.ErrNotFound, server)
	}
	if err != nil {
		return []verifyTarget{{server, err}}
	}
	return targets
}

// A streamSearch is the result of searching a directory. Its notes name the directories that were left out.
type streamSearch struct {
	targets []verifyTarget
	notes   []string
}

// searchStreams finds the streams and sets at any depth below a directory that is neither. The search of ls would not
// do: it misses a stream without its stream.json and a set's lost partition, which are what verify must report.
func searchStreams(ctx context.Context, dir string, entries []fs.DirEntry) streamSearch {
	var found streamSearch
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if path == partition.Dir(dir, 0) && e.IsDir() { // each partition would pass by itself
			lost := fmt.Errorf("%w: %s has the partition %s but no %s", stream.ErrNotFound, dir, e.Name(),
				partition.SettingsFile)
			remedy := "restore that file from a backup; if this is no set, name its streams"
			found.targets = append(found.targets, verifyTarget{dir, &hintedError{lost, remedy}})
		}
		// Hidden directories hold a node's log, an unfinished import or the snapshots of a file system.
		hidden := strings.HasPrefix(e.Name(), ".") || e.Name() == "lost+found"
		if !hidden && ctx.Err() == nil {
			found.visit(ctx, path, e.Type())
		}
	}
	return found
}

// visit adds one entry of a directory.
func (s *streamSearch) visit(ctx context.Context, path string, kind fs.FileMode) {
	info, err := os.Stat(path)
	if err == nil && !info.IsDir() {
		return
	}
	entries, err := os.ReadDir(path)
	switch {
	case err != nil: // also for a link into a volume that is not mounted
		s.targets = append(s.targets, verifyTarget{path, err})
	case slices.ContainsFunc(entries, marksStream):
		s.targets = append(s.targets, verifyTarget{location: path})
	case kind == fs.ModeSymlink: // it could lead in a circle, or to the whole disk
		s.notes = append(s.notes, path+": note: a link to a directory that is no stream is not followed")
	default:
		below := searchStreams(ctx, path, entries)
		if len(below.targets) == 0 {
			below.notes = []string{path + ": note: there is no stream in this directory"}
		}
		s.targets = append(s.targets, below.targets...)
		s.notes = append(s.notes, below.notes...)
	}
}

// marksStream reports whether a file shows that its directory is a stream or a set, or what remains of one.
func marksStream(e fs.DirEntry) bool {
	_, isSegment := segment.ParseName(e.Name())
	_, isJournal := journal.ParseName(e.Name())
	isMetadata := slices.Contains([]string{metafile.StreamFile, metafile.DropsFile, partition.SettingsFile}, e.Name())
	return !e.IsDir() && (isSegment || isJournal || isMetadata)
}
