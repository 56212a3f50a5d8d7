package tier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"time"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/partition"
	"example.com/ledger/tier/bucket"
)

// removedPrefix and a stream's ID, beside the streams, is the key of a tierapi.Removal.
const removedPrefix = "removed/"

const (
	removalMax      = 4 << 10         // bytes
	removalPatience = 2 * time.Second // a bucket that is down must not hold up a removal
	removalTimeout  = 10 * time.Second
	clockSkewMax    = 15 * time.Minute // between a writer and its bucket; S3 refuses requests beyond it
)

// Removing prepares the removal of the stream or set in dir. Call record before it begins, and again when it has
// succeeded. Only the bucket's owner leaves a record, so that removing a copy has no effect. It is for Ledger's own
// packages, and not part of the supported API.
func Removing(dir string) (record func(context.Context) error) {
	owners, others := ownersIn(dir)
	return func(ctx context.Context) error {
		for _, t := range owners {
			if err := t.store.recordRemoval(ctx, tierapi.Owner{Owner: t.state.Owner, Epoch: t.state.Epoch}); err != nil {
				return err
			}
		}
		return others
	}
}

// Spared withdraws the recorded removal of what is left in dir. It is for Ledger's own packages, and not part of the
// supported API.
func Spared(ctx context.Context, dir string) error {
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()
	owners, _ := ownersIn(dir) // the others have recorded nothing
	for _, t := range owners {
		old, err := t.store.top().removal(ctx, removedPrefix+t.id())
		if err == nil && old.Owner == (tierapi.Owner{Owner: t.state.Owner, Epoch: t.state.Epoch}) {
			err = t.store.putRemoval(ctx, t.id(), tierapi.Removal{}) // the credentials may allow no deletion
		}
		if err != nil && !errors.Is(err, bucket.ErrNotFound) {
			return fmt.Errorf("%s may record the removal until the next upload: %w", t.store.b, err)
		}
	}
	return nil
}

// ownersIn returns the stream or the partitions in dir that may record their removal. The error tells of one that
// uploads, and cannot record it.
func ownersIn(dir string) (owners []*Tier, others error) {
	dirs, err := partition.Dirs(dir)
	if err != nil && !isSet(filepath.Dir(absolute(dir))) { // one partition does not stand for its set
		dirs = []string{dir}
	}
	for _, part := range dirs {
		t, settings, err := OpenStream(part, Options{Patience: removalPatience})
		if err != nil && settings.URL != "" && backup.Uploaded(part) {
			others = unrecorded(settings.URL, err)
		}
		if err != nil || t.replicated() {
			continue
		}
		t.state, err = readState(t.fsys, part, t.id())
		original, doubtful := t.original()
		switch {
		case err != nil || t.state.Owner == "" || original != "":
		case doubtful:
			others = unrecorded(settings.URL, errors.New("the directory may be a copy, and was never adopted"))
		default:
			owners = append(owners, t)
		}
	}
	return owners, others
}

// recordPredecessors stores the removals of the earlier streams of this name that had no bucket. A backup may still
// have one, and a restore could not tell otherwise that this stream has taken its name.
func (t *Tier) recordPredecessors(ctx context.Context) error {
	dir := absolute(t.dir)
	if isSet(filepath.Dir(dir)) {
		dir = filepath.Dir(dir)
	}
	own, _ := backup.Identify(t.fsys, dir) // the upload reports the error
	for _, r := range backup.Removals(filepath.Dir(dir)) {
		if r.Name != filepath.Base(dir) || r.ID == own.ID { // a stream that has returned is not its own predecessor
			continue
		}
		by := tierapi.Owner{Owner: t.state.Owner, Epoch: t.state.Epoch}
		if err := t.store.putRemoval(ctx, r.ID, tierapi.Removal{Owner: by, At: r.At}); err != nil {
			return err
		}
	}
	return nil
}

func unrecorded(where string, err error) error {
	return fmt.Errorf("the removal is not recorded in %s, so a restore may bring the stream back: %w", where, err)
}

// RecordRemoval implements tierapi.Remover.
func (a archiver) RecordRemoval(ctx context.Context, settings, cluster, stream string) error {
	b, err := openBucket(settings)
	if err != nil {
		return err
	}
	return newStore(b, stream, Options{Patience: removalPatience}).recordRemoval(ctx, tierapi.Owner{Owner: cluster})
}

// recordRemoval stores a removal, unless the stream has another owner. An epoch of 0 stands for any, as for a cluster.
func (s *store) recordRemoval(ctx context.Context, by tierapi.Owner) (err error) {
	defer func() {
		if err != nil {
			err = unrecorded(s.b.String(), err)
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()
	if err := s.checkUsed(ctx); err != nil {
		return err
	}
	r := tierapi.Removal{Owner: tierapi.Owner{Owner: by.Owner, Epoch: 1}} // of a first upload that is still under way
	root, err := s.newest(ctx, 0)
	if err == nil {
		r.Owner, r.Root = tierapi.Owner{Owner: root.Owner, Epoch: root.Epoch}, root.Number
		r.End, err = s.tailEnd(ctx, root)
	}
	if err != nil && !errors.Is(err, ErrNone) {
		return err
	}
	if by.Epoch == 0 { // the cluster's log has the removal, so an upload that is still under way does not void it
		by.Epoch, r.Root, r.End = r.Epoch, math.MaxUint64, math.MaxUint64
	}
	id := strings.TrimSuffix(s.prefix, "/")
	old, _ := s.top().removal(ctx, removedPrefix+id) // one that cannot be read is replaced
	recorded := old.Owner == r.Owner && old.Root == r.Root && old.End == r.End
	if r.Owner != by || recorded {
		return nil
	}
	r.At = time.Now().UTC()
	return s.putRemoval(ctx, id, r)
}

func (s *store) putRemoval(ctx context.Context, id string, r tierapi.Removal) error {
	r.Version = 1
	b, err := metafile.EncodeSidecar(r)
	if err != nil {
		return err
	}
	return s.top().replace(ctx, removedPrefix+id, bytes.NewReader(b), sha256.Sum256(b))
}

// checkUsed returns ErrUnavailable for a bucket without any object of Ledger, such as a share that is not mounted.
func (s *store) checkUsed(ctx context.Context) error {
	key, err := s.trace(ctx)
	if err == nil && key == "" {
		return fmt.Errorf("%w: %s is empty; check the URL, and that its share is mounted", ErrUnavailable, s.b)
	}
	return err
}

func (s *store) removal(ctx context.Context, key string) (r tierapi.Removal, _ error) {
	b, err := s.whole(ctx, key, removalMax)
	if err == nil {
		err = metafile.DecodeSidecar(s.name(key), b, &r)
	}
	return r, err
}

// Removals returns the removals that a bucket records, by stream ID. It warns of corrupt ones, and returns
// ErrUnavailable for an empty bucket. It is for Ledger's own packages, and not part of the supported API.
func Removals(ctx context.Context, b bucket.Bucket, o Options) (map[string]tierapi.Removal, error) {
	s := newStore(b, "", o).top()
	if err := s.checkUsed(ctx); err != nil {
		return nil, err
	}
	var keys []string
	_, err := s.findKey(ctx, removedPrefix, func(key string) bool {
		keys = append(keys, key)
		return false
	})
	if err != nil {
		return nil, err
	}
	all := make(map[string]tierapi.Removal)
	for _, key := range keys {
		r, err := s.removal(ctx, key)
		if err == nil && r.Root == 0 { // only times tell whether an upload has followed
			r.Copied, err = s.storedAfter(ctx, key, r.At.Add(clockSkewMax))
		}
		switch {
		case err == nil:
			all[strings.TrimPrefix(key, removedPrefix)] = r
		case damage(err):
			s.warn.damaged(err)
		default:
			return nil, err
		}
	}
	return all, nil
}

// storedAfter reports whether the bucket's own time of an object is later than t.
func (s *store) storedAfter(ctx context.Context, key string, t time.Time) (later bool, _ error) {
	err := s.retry.do(ctx, func() error {
		o, err := s.b.Head(ctx, s.prefix+key)
		later = o.Modified.After(t)
		return err
	})
	return later, err
}
