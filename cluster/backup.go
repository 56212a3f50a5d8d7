package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/access"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

var makeDirs = stream.Internal(access.Key{}).MakeDirs

var backupReplica = stream.Internal(access.Key{}).BackupReplica

// A BackupReport says what a Backup has.
type BackupReport struct {
	Index   uint64                         // all entries of the log up to this one, and no other
	At      time.Time                      // when that entry was proposed
	Streams map[string]stream.BackupReport // a set appears as its partitions, such as "fills@3"
	// Skipped names the streams and sets in the node's directory that the cluster does not replicate.
	// The backup does not contain them.
	Skipped []string
}

// Backup copies all streams of the node in root, as they were at one entry of the cluster's log, to
// the directory dest. The node may be running: Backup asks it nothing, and goes by its last
// checkpoint, which is 30 seconds old at most unless more than Options.CheckpointBytes arrive in
// that time. A later Backup to the same place brings what is new; Create refuses the directory if
// one was interrupted there.
//
// The copies are ordinary streams, with their consumers, producers and dictionaries. Create makes a
// new cluster of them. A stream that the cluster has removed stays in an older copy. Errors:
// ErrNoCluster, ErrDiverged, those of stream.Backup; where a stream was removed meanwhile, stream.ErrNotFound.
func Backup(ctx context.Context, root, dest string) (BackupReport, error) {
	fsys := disk.OS()
	id, err := readIdentity(fsys, root)
	if err != nil {
		return BackupReport{}, err
	}
	s, err := readCheckpoint(fsys, root)
	if err != nil {
		return BackupReport{}, err
	}
	end, err := beginBackup(fsys, dest, s, id.Node)
	if err != nil {
		return BackupReport{}, err
	}
	r := BackupReport{Index: s.Index, At: time.Unix(0, s.Clock).UTC(), Streams: make(map[string]stream.BackupReport)}
	for _, st := range s.Streams() {
		if st.Removed {
			continue
		}
		consumers := make([]metafile.Consumer, len(st.Consumers))
		for i, c := range st.Consumers {
			consumers[i] = replica.ConsumerFile(st.ID, c)
		}
		x, err := backupReplica(ctx, fsys, partition.Path(root, st.Name), partition.Path(dest, st.Name), st.Next,
			st.ProducersFile(), consumers)
		if err == nil && uint64(x.EndSeq) != st.Next {
			err = fmt.Errorf("%w: %s ends at %d, and the checkpoint has it up to %d",
				stream.ErrCorrupt, st.Name, x.EndSeq, st.Next)
		}
		if err == nil {
			err = replica.New(fsys, dest, stream.OpenOptions{}).Sidecars(st)
		}
		if err != nil {
			return r, err
		}
		r.Streams[st.Name] = x
	}
	if err := replica.New(fsys, dest, stream.OpenOptions{}).WriteLayouts(s); err != nil {
		return r, err
	}
	r.Skipped = unreplicated(fsys, root)
	return r, end()
}

// unfinishedFile is in a backup's directory while some of its streams are newer than others.
const unfinishedFile = ".unfinished"

// beginBackup marks a directory until end is called: streams of different backups don't belong together.
func beginBackup(fsys disk.FS, dest string, s *state.State, node uint64) (end func() error, err error) {
	for _, st := range s.Streams() { // before anything is changed
		if len(st.WrongOf(node)) > 0 {
			return nil, fmt.Errorf("%w: %s; back up another node", ErrDiverged, st.Name)
		}
		info, err := readInfo(fsys, partition.Path(dest, st.Name))
		if err == nil && !st.Removed && info.ID != st.StreamID() {
			return nil, fmt.Errorf("%w: %s has another stream, which the cluster has removed: back up to another directory",
				stream.ErrExists, partition.Path(dest, st.Name))
		}
	}
	if err := checkSets(fsys, dest, s); err != nil {
		return nil, err
	}
	if err := makeDirs(fsys, filepath.Clean(dest)); err != nil {
		return nil, err
	}
	path := filepath.Join(dest, unfinishedFile)
	text := fmt.Sprintf("A backup of entry %d has begun and not ended. Run it again.\n", s.Index)
	return func() error {
		return errors.Join(fsys.Remove(path), fsys.SyncDir(dest))
	}, disk.Replace(fsys, path, disk.Content([]byte(text)))
}

// checkSets refuses a destination in which a set would be mixed with a stream, another set, or a
// later state of itself.
func checkSets(fsys disk.FS, dest string, s *state.State) error {
	copies := replica.New(fsys, dest, stream.OpenOptions{})
	for _, st := range s.Streams() {
		name, index, _ := partition.SplitName(st.Name)
		if st.Removed || index > 0 {
			continue
		}
		found, err := copies.ReadSet(name)
		conflict := err == nil
		if x := st.Set(); x != nil {
			conflict = copies.Occupied(x) || err == nil && found.Partitions > x.Partitions
		}
		if conflict {
			return fmt.Errorf("%w: %s holds different or newer data: back up to another directory",
				stream.ErrExists, copies.Dir(name))
		}
	}
	return nil
}

// checkFinished returns ErrExists for a directory with a backup that hasn't ended.
func checkFinished(fsys disk.FS, root string) error {
	path := filepath.Join(root, unfinishedFile)
	if _, err := fsys.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return fmt.Errorf("%w: a backup to %s hasn't ended, and its streams are of different times: run it again, or remove %s",
		ErrExists, root, path)
}
