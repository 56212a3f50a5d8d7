// Package metrics shows streams to Prometheus.
//
//	c := metrics.NewCollector()
//	err := c.AddStore(db) // or c.Add("fills", s) for a *stream.Stream
//	prometheus.MustRegister(c)
//
// A scrape asks each stream for its figures (Stream.Stats), which
// holds up appends for less than a microsecond. Nothing is counted between
// scrapes but the times of syncs, for which see SyncObserver. The metrics and what
// they mean are in docs/reference/operations.md, a dashboard and alerts in docs/operations.
package metrics

import (
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A Collector is a prometheus.Collector of any number of streams, told apart by
// the label "stream". Its methods may be called from any number of goroutines.
type Collector struct {
	syncs *prometheus.HistogramVec

	mu      sync.Mutex
	sources map[string]source
	stores  []directory // it only grows
	roots   []string    // likewise
}

var _ prometheus.Collector = (*Collector)(nil)

// A source is what a stream and a reader have in common.
type source = interface {
	Info() stream.Info
	Schema() *schema.Schema
	Stats() (stream.Stats, error)
}

// syncBuckets reach from a disk with a write cache that needs no flush to one that
// is about to fail, in seconds.
var syncBuckets = prometheus.ExponentialBuckets(25e-6, 2, 18) // to 3.3 s

// NewCollector returns a Collector of no streams.
func NewCollector() *Collector {
	return &Collector{
		sources: make(map[string]source),
		syncs: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "ledger_sync_duration_seconds",
			Help:    "How long syncs of journals took, where the program measures them.",
			Buckets: syncBuckets,
		}, []string{"stream"}),
	}
}

// Add shows a stream under a name, which is the value of the label "stream". It
// panics if there is one of that name. Remove it before it is closed:
// afterwards it shows what it was last.
func (c *Collector) Add(name string, s *stream.Stream) { c.AddSource(name, s) }

// AddReader shows what a reader knows of a stream that another process writes:
// sizes, sequence numbers and consumers, but nothing of the writer's own work.
func (c *Collector) AddReader(name string, r *stream.Reader) { c.AddSource(name, r) }

// AddSource is Add for the figures of a stream that the caller keeps, as a server does.
func (c *Collector) AddSource(name string, s source) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ok := c.sources[name]; ok {
		panic(fmt.Sprintf("metrics: two streams with the name %q", name))
	}
	c.sources[name] = s
}

// Remove ends the showing of a stream. It does nothing if there is none.
func (c *Collector) Remove(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.sources, name)
	c.syncs.DeleteLabelValues(name)
}

// SyncObserver returns a function that counts how long one sync of the stream of
// that name took, in the histogram ledger_sync_duration_seconds. It may be called
// from any number of goroutines, and waits for nothing.
func (c *Collector) SyncObserver(name string) func(time.Duration) {
	h := c.syncs.WithLabelValues(name)
	return func(d time.Duration) { h.Observe(d.Seconds()) }
}

// Describe is for the registry.
func (c *Collector) Describe(ch chan<- *prometheus.Desc) {
	for _, m := range both {
		ch <- m.desc
	}
	for _, m := range written {
		ch <- m.desc
	}
	for _, m := range tiered {
		ch <- m.desc
	}
	for _, m := range consumed {
		ch <- m.desc
	}
	for _, m := range signed {
		ch <- m.desc
	}
	ch <- signerUp
	ch <- asked
	ch <- up
	ch <- about
	ch <- identity
	ch <- leaked
	ch <- goroutines
	ch <- freeBytes
	ch <- backupTime
	c.syncs.Describe(ch)
}

// Collect is for the registry.
func (c *Collector) Collect(ch chan<- prometheus.Metric) {
	c.mu.Lock()
	sources, stores, roots := maps.Clone(c.sources), c.stores, c.roots
	c.mu.Unlock()
	var lost int64
	infos := map[string]stream.Info{}
	for name, s := range sources {
		lost, infos[name] = max(lost, collect(ch, name, s)), s.Info()
	}
	for _, d := range stores {
		for name, s := range d.Writers() {
			lost, infos[name] = max(lost, collect(ch, name, s)), s.Info()
		}
	}
	collectStorage(ch, roots, infos)
	ch <- prometheus.MustNewConstMetric(leaked, prometheus.CounterValue, float64(lost))
	ch <- prometheus.MustNewConstMetric(goroutines, prometheus.GaugeValue, float64(runtime.NumGoroutine()))
	c.syncs.Collect(ch)
}

// collect sends a stream's metrics. It returns the process's count of snapshots
// that nobody closed.
func collect(ch chan<- prometheus.Metric, name string, s source) (lost int64) {
	info := s.Info()
	st, err := s.Stats()
	ok := err == nil && st.FilesErr == nil && st.ConsumersErr == nil
	ch <- prometheus.MustNewConstMetric(up, prometheus.GaugeValue, number(ok), name)
	if s.Schema() == nil { // not even its settings can be read
		return 0
	}
	ch <- prometheus.MustNewConstMetric(about, prometheus.GaugeValue, 1, name,
		info.Durability.String(), info.Layout.String())
	ch <- prometheus.MustNewConstMetric(identity, prometheus.GaugeValue, 1, name, hex.EncodeToString(info.ID[:]))
	perSecond := float64(s.Schema().Unit().PerSecond())
	if err == nil {
		f := figures{st, perSecond, info.Tier}
		for _, m := range both {
			ch <- prometheus.MustNewConstMetric(m.desc, m.kind, m.value(f), name)
		}
		if st.Tier != nil {
			for _, m := range tiered {
				ch <- prometheus.MustNewConstMetric(m.desc, m.kind, m.value(f), name)
			}
			for _, r := range st.Tier.Requests {
				ch <- requests(name, r)
			}
		}
		if info.Evidence && writes(s) {
			collectEvidence(ch, name, f)
		}
		if writes(s) {
			for _, m := range written {
				ch <- prometheus.MustNewConstMetric(m.desc, m.kind, m.value(f), name)
			}
		}
	}
	for _, i := range st.Consumers {
		for _, m := range consumed {
			ch <- prometheus.MustNewConstMetric(m.desc, prometheus.GaugeValue,
				m.value(consumerFigures{i, perSecond}), name, i.Name)
		}
	}
	return st.Leaked
}

// writes reports whether this process is the one to write a stream. No other knows of its appends or its signer.
func writes(s source) bool {
	if served, ok := s.(interface{ ReadOnly() bool }); ok {
		return !served.ReadOnly()
	}
	_, seals := s.(interface{ Seal() error })
	return seals
}

func number(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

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
