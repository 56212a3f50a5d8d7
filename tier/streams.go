package tier

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// catalogPrefix begins the keys that name the streams of a bucket: one object each, so that
// they are found without listing all segments.
const catalogPrefix = "catalog/"

// A StreamInfo is a stream that a bucket has.
type StreamInfo struct {
	ID    string // 32 hex digits
	Name  string // of the directory that it was uploaded from
	Root  uint64 // the newest root's number
	First stream.Seq
	End   stream.Seq
	Bytes int64 // of the segments
	Err   error // why the root can't be read

	Set *Membership // nil unless the stream is known to be a partition
}

// register puts the stream in the catalog.
func (s *store) register(ctx context.Context, id string) error {
	return s.top().putBytes(ctx, catalogPrefix+id, []byte(id))
}

// rootless returns ErrCorrupt if a stream without a root appears to have had one: it has objects that
// are stored only after a root, or segments and the catalog entry, which is stored just before.
func (s *store) rootless(ctx context.Context) error {
	_, err := s.top().head(ctx, catalogPrefix+strings.TrimSuffix(s.prefix, "/"))
	cataloged := err == nil || errors.Is(err, bucket.ErrHidden)
	if !cataloged && !errors.Is(err, bucket.ErrNotFound) {
		return err
	}
	found, err := s.findKey(ctx, "", func(key string) bool {
		folder, name, _ := strings.Cut(key, "/")
		return folder == "segments" && cataloged || folder == "tail" || strings.HasPrefix(folder, tableFolder) ||
			folder == "files" && name > fmt.Sprintf("%020d", 2)
	})
	if found != "" {
		return s.corrupt(rootPrefix, errors.New(
			"the stream has objects but no manifest: its manifests were deleted, or its first upload did not finish"))
	}
	return err
}

// Streams lists the streams of a bucket, including those whose catalog entry is missing or hidden. One
// whose newest root can't be read is listed with its error, and with the last root that is left.
func Streams(ctx context.Context, b bucket.Bucket, o Options) ([]StreamInfo, error) {
	var cataloged, folders []string
	err := newStore(b, "", o).retry.do(ctx, func() (err error) {
		cataloged = cataloged[:0]
		for object, err := range b.List(ctx, catalogPrefix) {
			if err != nil {
				return err
			}
			cataloged = append(cataloged, strings.TrimPrefix(object.Key, catalogPrefix))
		}
		if l, ok := b.(bucket.FolderLister); ok {
			if folders, err = l.Folders(ctx); errors.Is(err, bucket.ErrDenied) {
				return nil // the credentials may be for some streams only
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	var out []StreamInfo
	rootless := map[string]*store{}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(cataloged, folders)))) {
		if _, err := metafile.ParseID(id); err != nil {
			continue
		}
		s := newStore(b, id, o)
		r, err := s.newest(ctx, 0)
		if errors.Is(err, ErrNone) {
			if err = s.rootless(ctx); err == nil {
				rootless[id] = s
				continue
			}
		}
		if lost, ok := errors.AsType[*lostRoot](err); ok {
			r = lost.last
		}
		info := StreamInfo{ID: id, Err: err}
		if r != nil {
			info.Name, info.Root, info.First, info.End = r.Name, r.Number, stream.Seq(r.first()), stream.Seq(r.End)
			_, info.Bytes = r.size()
			info.Set = r.Set
		}
		out = append(out, info)
	}
	warnRootless(rootless, out)
	return out, nil
}

// warnRootless warns of the folders without a root, by ID, except those of sets, which hold only tables.
func warnRootless(folders map[string]*store, streams []StreamInfo) {
	for _, info := range streams {
		if info.Set != nil {
			delete(folders, info.Set.ID)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(folders)) {
		s := folders[id]
		s.warn.damaged(fmt.Errorf("%s has no manifest and is skipped; its first upload did not finish", s.name("")))
	}
}
