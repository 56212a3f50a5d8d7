package tier

import (
	"context"
	"errors"
	"strings"

	"example.com/ledger/internal/metafile"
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

// Streams lists the streams of a bucket. One whose root can't be read is listed with its error.
func Streams(ctx context.Context, b bucket.Bucket, o Options) ([]StreamInfo, error) {
	var ids []string
	err := newStore(b, "", o).retry.do(ctx, func() error {
		ids = ids[:0]
		for object, err := range b.List(ctx, catalogPrefix) {
			if err != nil {
				return err
			}
			id := strings.TrimPrefix(object.Key, catalogPrefix)
			if _, err := metafile.ParseID(id); err == nil {
				ids = append(ids, id)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	var out []StreamInfo
	for _, id := range ids {
		r, err := newStore(b, id, o).newest(ctx, 0)
		if errors.Is(err, ErrNone) {
			continue // its first upload was interrupted
		}
		s := StreamInfo{ID: id, Err: err}
		if err == nil {
			s.Name, s.Root, s.First, s.End = r.Name, r.Number, stream.Seq(r.first()), stream.Seq(r.End)
			_, s.Bytes = r.size()
			s.Set = r.Set
		}
		out = append(out, s)
	}
	return out, nil
}
