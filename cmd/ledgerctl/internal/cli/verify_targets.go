package cli

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/partition"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// A verifyTarget is a stream or set to verify, or a place that cannot pass, with the reason.
type verifyTarget struct {
	location string
	err      error
}

// A streamSearch has what an argument of verify stands for. Its notes say what will not be checked.
type streamSearch struct {
	targets []verifyTarget
	notes   []verify.Note
	visited []fs.FileInfo // so that links lead neither in a circle, nor to one stream twice
}

func (s *streamSearch) add(location string, err error) {
	s.targets = append(s.targets, verifyTarget{location, err})
}

func (s *streamSearch) note(location, text string) {
	s.notes = append(s.notes, verify.Note{File: location, Detail: text})
}

// searchStreams returns at least one target, so that an empty mount point does not pass.
func (a *app) searchStreams(ctx context.Context, location string) streamSearch {
	if isServer(location) {
		return a.searchServer(ctx, location)
	}
	if isFile(location) {
		return streamSearch{targets: []verifyTarget{{location, fileAsStream(location)}}}
	}
	var s streamSearch
	if !connect.IsRemote(location) {
		// Verifying the location itself gives the error if it cannot be read, or if it has no stream.
		// A stream or set that is named stands for itself alone, whatever else lies in its directory.
		entries, err := os.ReadDir(location)
		named := hasFile(entries, metafile.StreamFile) || hasFile(entries, partition.SettingsFile)
		if err == nil && len(entries) > 0 && !named {
			s.visit(ctx, location)
		}
	}
	if len(s.targets) == 0 {
		return streamSearch{targets: []verifyTarget{{location: location}}}
	}
	return s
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

func (a *app) searchServer(ctx context.Context, server string) streamSearch {
	var s streamSearch
	err := a.eachStream(ctx, server, func(location string) error {
		s.add(location, nil)
		return nil
	})
	if err == nil && len(s.targets) == 0 {
		err = fmt.Errorf("%w: %s has no stream that you can read", stream.ErrNotFound, server)
	}
	if err != nil {
		return streamSearch{targets: []verifyTarget{{server, err}}}
	}
	s.note(server, "one node checks the streams that it lists for you; "+
		"only verifying its directory finds a stream that has lost its settings")
	return s
}

// visit adds the streams and sets at or below a path. The search of ls would not do: it misses a stream without its
// stream.json and a set's lost partition, and those are what verify must report.
func (s *streamSearch) visit(ctx context.Context, path string) {
	info, err := os.Stat(path)
	if err != nil { // such as a link into a volume that is not mounted
		s.add(path, err)
		return
	}
	same := func(other fs.FileInfo) bool { return os.SameFile(info, other) }
	if !info.IsDir() || slices.ContainsFunc(s.visited, same) || ctx.Err() != nil {
		return
	}
	s.visited = append(s.visited, info)
	entries, err := os.ReadDir(path)
	if err != nil {
		s.add(path, err)
		return
	}
	newVolume := len(entries) == 1 && entries[0].Name() == lostAndFound
	migrating := hasFile(entries, metafile.MigrationFile) && !hasFile(entries, metafile.StreamFile)
	switch {
	case len(entries) == 0, newVolume:
		s.add(path, &hintedError{fmt.Errorf("%s is empty", path),
			"mount its volume or restore its stream, or remove it if it should hold none"})
	case hasFile(entries, partition.SettingsFile):
		s.visitSet(ctx, path, entries)
	case migrating: // it is not corrupt, and must not be repaired
		s.add(path, &hintedError{fmt.Errorf("the migration to %s is unfinished", path),
			"wait for ledgerctl migrate, or run it again"})
	case slices.ContainsFunc(entries, isStreamFile):
		s.add(path, nil)
		s.visitInsideStream(ctx, path, entries)
	default:
		s.visitContainer(ctx, path, entries)
	}
}

// visitSet adds a set, and any stream that lies beside or inside its partitions.
func (s *streamSearch) visitSet(ctx context.Context, dir string, entries []fs.DirEntry) {
	s.add(dir, nil)
	parts, err := partition.Dirs(dir)
	if err != nil {
		return // verifying the set reports it
	}
	for _, part := range parts {
		inside, _ := os.ReadDir(part) // verifying the set reports an error
		s.visitInsideStream(ctx, part, inside)
	}
	isPartition := func(e fs.DirEntry) bool { return slices.Contains(parts, filepath.Join(dir, e.Name())) }
	s.visitEntries(ctx, dir, slices.DeleteFunc(entries, isPartition))
}

// visitInsideStream searches those directories of a stream that are not the stream's own.
func (s *streamSearch) visitInsideStream(ctx context.Context, dir string, entries []fs.DirEntry) {
	isOwn := func(e fs.DirEntry) bool { return metafile.StreamFolder(e.Name()) || streamdir.Owns(e.Name()) }
	s.visitEntries(ctx, dir, slices.DeleteFunc(entries, isOwn))
}

// visitContainer searches a directory that is neither a stream nor a set.
func (s *streamSearch) visitContainer(ctx context.Context, dir string, entries []fs.DirEntry) {
	targets, notes := len(s.targets), len(s.notes)
	if i := slices.IndexFunc(entries, isPartitionName); i >= 0 { // each partition would pass by itself
		lost := fmt.Errorf("%s has the partition %s but no %s", dir, entries[i].Name(), partition.SettingsFile)
		s.add(dir, &hintedError{lost, "finish the command that creates the set, or restore that file from a " +
			"backup; if this is no set, name its streams"})
	}
	s.visitEntries(ctx, dir, entries)
	if len(s.targets) == targets { // one note serves for all that is below
		s.notes = s.notes[:notes]
		s.note(dir, "no stream was found in this directory")
	}
}

func (s *streamSearch) visitEntries(ctx context.Context, dir string, entries []fs.DirEntry) {
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		// Such directories hold a node's log, an unfinished import, or a file system's snapshots and fragments.
		hidden := strings.HasPrefix(e.Name(), ".") || e.Name() == lostAndFound
		switch {
		case e.Name() == metafile.UnfinishedBackup:
			unfinished := fmt.Errorf("the backup to %s is unfinished, and its streams are inconsistent", dir)
			s.add(dir, &hintedError{unfinished, "run ledgerctl cluster backup again"})
		case e.Name() == backup.Restoring:
			s.add(dir, backup.CheckRestored(dir))
		case e.Type().IsRegular(), e.Type() == fs.ModeSocket: // a running writer may remove it meanwhile
		case e.Name() == backup.Turn: // only a lock
		case hidden:
			s.note(path, "this directory is not checked")
		default:
			s.visit(ctx, path)
		}
	}
}

// lostAndFound is all that a new ext4 volume has.
const lostAndFound = "lost+found"

func hasFile(entries []fs.DirEntry, name string) bool {
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == name && !e.IsDir() })
}

// isStreamFile reports whether a file shows that its directory is a stream, or what remains of one.
func isStreamFile(e fs.DirEntry) bool { return !e.IsDir() && streamdir.Owns(e.Name()) }

// partitionName matches the first hundred partitions. A name such as 700 is more likely that of a stream.
var partitionName = lazyregexp.New(`^0[0-9][0-9]$`)

func isPartitionName(e fs.DirEntry) bool {
	return !e.Type().IsRegular() && partitionName.MatchString(e.Name())
}
