package report

import (
	"cmp"
	"errors"
	"slices"
	"sync"

	"example.com/ledger/query"
	"example.com/ledger/stream"
)

const (
	checkpointBytes  = 64 << 20 // of memory for checkpoints of order books, about
	checkpointTracks = 16       // streams and conditions that have some
)

// A BookCache keeps about 64 MiB of order book checkpoints, so that repeated queries need not replay
// the whole journal. The zero value is ready, and safe for concurrent use.
type BookCache struct {
	mu     sync.Mutex
	tracks []*track // the one that was used last comes last
	size   int
	most   int // bytes; 0 means checkpointBytes
}

// A track is the checkpoints of one condition on one stream.
type track struct {
	key  trackKey
	list []savedBook // by number
	size int
}

type trackKey struct {
	stream  [16]byte
	where   string
	partial bool
}

type savedBook struct {
	*query.BookCheckpoint
	at stream.Position // where it is in the stream's history
}

// before returns the last checkpoint that isn't after a number, nil if there is none. Those
// of records that aren't there any more are forgotten.
func (c *BookCache) before(key trackKey, snap *stream.Snapshot, at stream.Seq) *savedBook {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.tracks, func(t *track) bool { return t.key == key })
	if i < 0 {
		return nil
	}
	t := c.tracks[i]
	c.tracks = append(slices.Delete(c.tracks, i, i+1), t)
	for k, b := range slices.Backward(t.list) {
		if b.Seq() > at {
			continue
		}
		if err := snap.Check(b.at); err == nil {
			return &b
		} else if !errors.Is(err, stream.ErrRewound) {
			return nil
		}
		c.drop(t, k)
	}
	return nil
}

// add keeps a checkpoint. Where there are too many, every other one of the longest list
// goes, and the lists that were used least recently.
func (c *BookCache) add(key trackKey, b savedBook) {
	if b.Size() > cmp.Or(c.most, checkpointBytes) {
		return // it would evict all others, and then itself
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.tracks, func(t *track) bool { return t.key == key })
	if i < 0 {
		i = len(c.tracks)
		c.tracks = append(c.tracks, &track{key: key})
	}
	t := c.tracks[i]
	k, found := slices.BinarySearchFunc(t.list, b.Seq(),
		func(old savedBook, seq stream.Seq) int { return int(int64(old.Seq()) - int64(seq)) })
	if found {
		return
	}
	t.list = slices.Insert(t.list, k, b)
	t.size += b.Size()
	c.size += b.Size()
	for c.size > cmp.Or(c.most, checkpointBytes) || len(c.tracks) > checkpointTracks {
		oldest := c.tracks[0]
		if len(c.tracks) == 1 && len(oldest.list) > 1 {
			for k := len(oldest.list) - 2; k >= 0; k -= 2 {
				c.drop(oldest, k)
			}
			continue
		}
		c.size -= oldest.size
		c.tracks = c.tracks[1:]
	}
}

// drop forgets a checkpoint. Under mu.
func (c *BookCache) drop(t *track, k int) {
	t.size -= t.list[k].Size()
	c.size -= t.list[k].Size()
	t.list = slices.Delete(t.list, k, k+1)
}
