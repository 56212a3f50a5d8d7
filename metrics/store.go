package metrics

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A directory is the store.Backend of a program that writes its streams itself.
type directory interface {
	Writers() map[string]*stream.Stream
	ObserveSyncs(observer func(name string, took time.Duration))
}

// AddStore shows every stream that a store has open for writing, now or later, and measures their syncs. A stream is
// open for writing from its first append or producer, or with store.OpenOptions.Write, until it is closed. A partition
// is shown as "fills@3", and the syncs of a set as "fills".
//
// The streams of one collector must have different names. For the store of a server or cluster the error is
// errors.ErrUnsupported, because the server has the writers and shows them at /metrics.
func (c *Collector) AddStore(db *store.Store) error {
	d, ok := db.Backend().(directory)
	if !ok {
		return fmt.Errorf("%w: a server writes the streams of this store; scrape its /metrics", errors.ErrUnsupported)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.Contains(c.stores, d) {
		return nil
	}
	c.stores = append(c.stores, d)
	d.ObserveSyncs(func(name string, took time.Duration) { c.syncs.WithLabelValues(name).Observe(took.Seconds()) })
	return nil
}
