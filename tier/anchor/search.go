package anchor

import (
	"context"
	"fmt"
	"math"
	"strings"

	"example.com/ledger/evidence"
)

// A search finds the last name of a stream's checkpoints. S3 lists only in ascending order, so it skips ahead
// in doubling steps, and bisects once it has passed the end.
type search struct {
	*Bucket
	newest evidence.Checkpoint // only what its name says
}

func (s *search) run(ctx context.Context) error {
	beyond := int64(math.MaxInt64) // no checkpoint of newest's generation has this size
	for skip := int64(0); ; {
		from := s.newest
		if skip > 0 {
			from.Size, from.AuditSize = from.Size+skip, 0
		}
		generation := s.newest.Generation
		found, more, err := s.readPage(ctx, from)
		switch {
		case err != nil || !more && (found || skip == 0):
			return err
		case !found:
			beyond = from.Size
		case s.newest.Generation != generation:
			beyond = math.MaxInt64
		}
		skip = min(s.newest.Size, (beyond-s.newest.Size)/2)
	}
}

// readPage moves newest over the names after that of from, and reports whether there were any and may be more.
func (s *search) readPage(ctx context.Context, from evidence.Checkpoint) (found, more bool, err error) {
	prefix, after, n := fmt.Sprintf("%x/", from.Stream), evidence.AnchorName(from), 0
	for v, err := range s.s.VersionsAfter(ctx, prefix, after) {
		if err != nil {
			return false, false, err
		}
		c := evidence.Checkpoint{Stream: from.Stream}
		_, err := fmt.Sscanf(strings.TrimPrefix(v.Key, prefix), "%4d-%19d-%19d", &c.Generation, &c.Size, &c.AuditSize)
		if err != nil || v.Marker || v.Key <= after || evidence.AnchorName(c) != v.Key || c.Size < 0 {
			continue
		}
		if s.newest, n = c, n+1; n == s.page {
			return true, true, nil
		}
	}
	return n > 0, false, nil
}
