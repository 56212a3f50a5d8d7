package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

var backupEngine = stream.Internal(access.Key{}).BackupEngine

// A BackupReport says what a Backup has.
type BackupReport struct {
	Index   uint64                         // all entries of the log up to this one, and no other
	At      time.Time                      // when that entry was proposed
	Streams map[string]stream.BackupReport // a set appears as its partitions, such as "fills@3"
	// Complete is true if the backup has everything that was acknowledged before it began. That is not
	// known for a stopped node, unless it is the only voter, nor with BackupOptions.Stale.
	Complete bool
	// Unconfirmed counts the last entries of a stopped node's log that are in the backup although the
	// node had not recorded their commit. They may or may not have been acknowledged.
	Unconfirmed uint64
	// Older has the directories in which this run has kept copies, because other streams now have their names, or
	// other records their sequence numbers.
	Older []string
}

// BackupOptions configure BackupWith. Zero values are defaults.
type BackupOptions struct {
	// Wait is how long a running node may take to catch up and write a checkpoint: 15 seconds.
	Wait time.Duration
	// Stale copies the last checkpoint without asking the node or reading its log. It needs neither a
	// quorum nor write access to root, but the backup may lack acknowledged records.
	Stale bool
	// Adopt and StartOver have the same meaning as in stream.BackupOptions. The owner of a backup is a cluster.
	Adopt, StartOver bool
}

const backupWaitDefault = 15 * time.Second

// BackupWith copies all streams of the node in root, as they were at one entry of the cluster's log, to
// the directory dest. A later backup to the same place brings what is new; Create refuses the
// directory if one was interrupted there.
//
// A running node, leader or follower, first confirms with a quorum that it has everything that was
// acknowledged before the call; if it cannot, the error is ErrStale. Asking it needs write access to
// root. Of a stopped node it copies all that its log has: see BackupReport.Complete.
//
// The copies are read-only streams, with their consumers, producers and dictionaries. Create makes a
// new cluster of their restore. A stream that the cluster has removed stays in an older copy, but ledgerctl restore
// leaves it out. A stream that fails keeps no other from being copied, and the backup counts as interrupted. Errors:
// ErrNoCluster, ErrDiverged, those of stream.Backup; where a stream was removed meanwhile, stream.ErrNotFound;
// stream.ErrLocked while another backup to dest runs; stream.ErrExists if dest has newer records or a node, or is
// another cluster's. A stream in root that the cluster does not replicate is an error, after all others are copied.
func BackupWith(ctx context.Context, root, dest string, o BackupOptions) (BackupReport, error) {
	folder := filepath.Join(root, nodeDir)
	if !o.StartOver {
		if err := backup.CheckMounted(dest, []string{folder}, stream.ErrNotFound); err != nil {
			return BackupReport{}, err
		}
	}
	for tries := 1; ; tries++ {
		r, err := backupOnce(ctx, root, dest, o)
		for errors.Is(err, errWaited) {
			r, err = backupOnce(ctx, root, dest, o)
		}
		if err == nil {
			backuplog.Add(folder, dest)
			return r, checkAllReplicated(disk.OS(), root, dest)
		}
		if !errors.Is(err, errOvertaken) || o.Stale || tries == backupTries {
			return r, err
		}
	}
}

func backupOnce(ctx context.Context, root, dest string, o BackupOptions) (r BackupReport, err error) {
	if o.Wait < 0 {
		return r, fmt.Errorf("%w: Wait %v", ErrOption, o.Wait)
	}
	fsys := disk.OS()
	id, err := readIdentity(fsys, root)
	if err != nil {
		return r, err
	}
	if err := checkNoNode(dest); err != nil {
		return r, err
	}
	began := time.Now()
	var stopped io.Closer // the lock of a node that is not running
	if !o.Stale {
		if stopped, err = awaitCheckpoint(ctx, fsys, root, cmp.Or(o.Wait, backupWaitDefault)); err != nil {
			return r, err
		}
	}
	lock, err := lockDest(fsys, dest)
	if err != nil {
		if stopped != nil {
			_ = stopped.Close()
		}
		return r, err
	}
	defer func() { _ = lock.Close() }()
	scratch := filepath.Join(dest, replayDir)
	from := backupSource{root: root, complete: !o.Stale}
	if stopped != nil {
		from, err = stoppedSource(ctx, fsys, root, scratch, id)
		_ = stopped.Close()
	} else {
		from.state, err = readCheckpoint(fsys, root)
	}
	if err == nil && from.state.Index == 0 {
		err = fmt.Errorf("%w: the node in %s has not received the cluster's data yet", ErrStale, root)
	}
	if err == nil {
		from.node, from.began, from.adopt = root, began, o.Adopt
		r, err = from.copyInTurn(ctx, fsys, dest, id)
	}
	return r, errors.Join(err, os.RemoveAll(scratch))
}

// errWaited means that a backup has waited for a restore or a prune, so its checkpoint may lack new streams.
var errWaited = errors.New("the backup has waited for its turn")

func (from backupSource) copyInTurn(ctx context.Context, fsys disk.FS, dest string, id identity) (BackupReport, error) {
	waited := false
	endTurn, err := backup.BeginWriting(ctx, dest, func(string) { waited = true })
	if err != nil {
		return BackupReport{}, err
	}
	defer endTurn()
	if waited {
		return BackupReport{}, errWaited
	}
	return from.copyTo(ctx, fsys, dest, id)
}

// copyTo continues after a stream that fails. The backup then stays marked as unfinished.
func (from backupSource) copyTo(ctx context.Context, fsys disk.FS, dest string, id identity) (BackupReport, error) {
	s, failed := from.state, failures{}
	pinned, release, err := from.pinCompacted(fsys, failed)
	defer release()
	if err != nil {
		return BackupReport{}, err
	}
	listing := from.listing(id.Cluster)
	replaced, err := from.checkCopies(fsys, dest, id, &listing, failed)
	if err != nil {
		return BackupReport{}, err
	}
	end, err := beginBackup(fsys, dest, s)
	if err != nil {
		return BackupReport{}, err
	}
	r := BackupReport{Index: s.Index, At: time.Unix(0, s.Clock).UTC(), Streams: make(map[string]stream.BackupReport),
		Complete: from.complete, Unconfirmed: from.unconfirmed}
	for _, old := range replaced {
		kept, err := backup.Keep(fsys, dest, old)
		failed.add(old.Name, err)
		if err == nil {
			r.Older = append(r.Older, kept)
		}
	}
	if err := listing.Record(dest); err != nil { // so that a restore names the streams that an interruption leaves out
		return r, err
	}
	refused := maps.Clone(failed) // a partition that fails from here on does not stop the others
	for _, st := range s.Streams() {
		if st.Removed || refused[setOf(st)] != nil {
			continue
		}
		x, err := from.copyStream(ctx, fsys, dest, st, pinned[st.Name])
		if x.Older != "" {
			r.Older = append(r.Older, x.Older)
		}
		if err == nil {
			r.Streams[st.Name] = x
		} else if ctx.Err() != nil {
			return r, err
		}
		failed.add(setOf(st), err)
	}
	for _, x := range s.Sets() {
		if !x.Removed() && failed[x.Name] == nil {
			failed.add(x.Name, replica.New(fsys, dest, stream.OpenOptions{}).WriteLayout(x))
		}
	}
	listing.Failed = failed
	if err := errors.Join(append(failed.list(), listing.Record(dest))...); err != nil {
		return r, err
	}
	return r, end()
}

func (from backupSource) copyStream(ctx context.Context, fsys disk.FS, dest string, st *state.Stream,
	pinned backup.SourceSnapshot) (stream.BackupReport, error) {
	consumers := make([]metafile.Consumer, len(st.Consumers))
	for i, c := range st.Consumers {
		consumers[i] = replica.ConsumerFile(st.ID, c)
	}
	end := &backup.ReplicaEnd{End: st.Next, Producers: st.ProducersFile(), Consumers: consumers, Pinned: pinned,
		HasState: st.KeptFile() != nil}
	r, err := backup.Copy(ctx, backupEngine(fsys), partition.Path(from.root, st.Name), partition.Path(dest, st.Name),
		backup.CopyOptions{Adopt: from.adopt, Replica: end})
	x := stream.BackupReport{Copied: r.Copied, Kept: r.Kept, Replaced: r.Replaced, Bytes: r.Bytes,
		FirstSeq: stream.Seq(r.FirstSeq), EndSeq: stream.Seq(r.EndSeq), Tiered: r.Tiered, Older: r.Older}
	if err != nil {
		return x, err
	}
	if uint64(x.EndSeq) != st.Next {
		return x, fmt.Errorf("%w: %s ends at %d, and the checkpoint has it up to %d",
			stream.ErrCorrupt, st.Name, x.EndSeq, st.Next)
	}
	if from.hasOvertaken(fsys, dest, st) {
		return x, fmt.Errorf("%w in %s", errOvertaken, st.Name)
	}
	copies := replica.New(fsys, dest, stream.OpenOptions{})
	err = errors.Join(copies.WriteVersions(st.Name, backupVersions(fsys, dest, st)), copies.Sidecars(st))
	if log := st.Evidence.Newest(); err == nil && log.Length > 0 {
		err = copies.CheckEvidence(st.Name, log)
	}
	return x, err
}

// hasOvertaken reports whether the node has dropped records after the checkpoint, which are then neither in the copy of
// a stream nor in the checkpoint's kept.json.
func (from backupSource) hasOvertaken(fsys disk.FS, dest string, st *state.Stream) bool {
	now, _ := statefile.Read(fsys, partition.Path(from.root, st.Name), st.StreamID()) // the copy gets the checkpoint's
	reached, hasCheckpoints := now.Covered()
	included := st.Carried.Reach.Covered
	drops, _ := backup.ReadDrops(fsys, partition.Path(dest, st.Name)) // they have just been written
	return hasCheckpoints && reached > included && slices.ContainsFunc(drops.Ranges, func(d metafile.Drop) bool {
		return d.To > included && !d.Tiered() && metafile.KindOf(d.Reason).ByRetention()
	})
}

// backupVersions returns the schema versions for the copy of a stream. The node may be changing the schema, so
// they are those of the checkpoint. But the copied evidence log may be newer, and the copy verifies only with the
// versions that the log signs at its last record.
func backupVersions(fsys disk.FS, dest string, st *state.Stream) *schema.History {
	h := st.Versions()
	info, err := stream.ReadInfoOn(fsys, partition.Path(dest, st.Name))
	if err != nil || !info.Evidence { // WriteVersions reports the error
		return h
	}
	for copied := info.Versions(); copied.Len() > h.Len() && copied.Version(h.Len()+1).From <= st.Next; {
		h = copied.Prefix(h.Len() + 1)
	}
	return h
}

// unfinishedFile is in a backup's directory while some of its streams are newer than others.
const unfinishedFile = metafile.UnfinishedBackup

// beginBackup marks a directory until end is called: streams of different backups don't belong together.
func beginBackup(fsys disk.FS, dest string, s *state.State) (end func() error, err error) {
	path := filepath.Join(dest, unfinishedFile)
	text := fmt.Sprintf("A backup of entry %d has begun and not ended. Run it again.\n", s.Index)
	return func() error {
		return errors.Join(fsys.Remove(path), fsys.SyncDir(dest))
	}, disk.Replace(fsys, path, disk.Content([]byte(text)))
}

// checkFinished returns ErrExists for a directory with a backup that hasn't ended.
func checkFinished(fsys disk.FS, root string) error {
	if err := backup.CheckRestored(root); err != nil {
		return fmt.Errorf("%w: %w", ErrExists, err)
	}
	for _, name := range []string{unfinishedFile, replayDir} {
		path := filepath.Join(root, name)
		if _, err := fsys.Stat(path); err == nil {
			return fmt.Errorf("%w: a backup to %s is unfinished, and its streams are inconsistent: "+
				"run it again, or remove %s", ErrExists, root, path)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// errOvertaken means that a stream no longer has the records of a backup's checkpoint.
var errOvertaken = fmt.Errorf("%w: compaction or retention has passed the node's last checkpoint", ErrStale)

// backupTries bounds the checkpoints that one backup asks for.
const backupTries = 5

// pinCompacted takes a snapshot of each compacted stream, by name. Once it has succeeded, no pass can overtake
// the backup. The caller calls release in any case.
func (from backupSource) pinCompacted(fsys disk.FS,
	failed failures) (_ map[string]backup.SourceSnapshot, release func(), _ error) {
	pinned := map[string]backup.SourceSnapshot{}
	var releases []func()
	release = func() {
		for _, f := range releases {
			f()
		}
	}
	for _, st := range from.state.Streams() {
		if st.Removed || st.Compaction.IsZero() {
			continue
		}
		snap, f, err := backup.Pin(backupEngine(fsys), partition.Path(from.root, st.Name))
		if err != nil {
			failed.add(setOf(st), fmt.Errorf("backup of %s: %w", st.Name, err))
			continue
		}
		pinned[st.Name], releases = snap, append(releases, f)
		if horizon := snap.State().Horizon; horizon > 0 && horizon >= st.Next {
			return nil, release, fmt.Errorf("%w in %s", errOvertaken, st.Name)
		}
	}
	return pinned, release, nil
}
