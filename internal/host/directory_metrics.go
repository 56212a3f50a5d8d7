package host

import (
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// A syncObserver is told how long a sync of a stream or set took.
type syncObserver = func(name string, took time.Duration)

// Writers returns the plain streams and partitions that are open for writing, by name.
func (b *Directory) Writers() map[string]*stream.Stream {
	b.mu.Lock()
	defer b.mu.Unlock()
	writers := map[string]*stream.Stream{}
	for _, d := range b.open {
		now := d.state.Load()
		for i, m := range now.members {
			name := d.name()
			if now.layout.Partitions > 0 {
				name = partition.Name(name, i)
			}
			if w := m.writer.Load(); w != nil {
				writers[name] = w
			}
		}
	}
	return writers
}

// ObserveSyncs adds an observer for all writers, including those that are open.
func (b *Directory) ObserveSyncs(observer syncObserver) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var all []syncObserver
	if earlier := b.observers.Load(); earlier != nil {
		all = slices.Clone(*earlier)
	}
	b.observers.Store(new(append(all, observer)))
}

// name returns the name under which the stream or set was opened.
func (d *held) name() string {
	if d.backend.root == "" {
		return d.dir
	}
	return filepath.Base(d.dir)
}

// writerOptions returns the backend's options, with an OnSync that also tells its observers.
func (d *held) writerOptions() stream.OpenOptions {
	o, name := d.backend.o.Stream, d.name()
	own := o.OnSync
	o.OnSync = func(took time.Duration) {
		if own != nil {
			own(took)
		}
		if observers := d.backend.observers.Load(); observers != nil {
			for _, observe := range *observers {
				observe(name, took)
			}
		}
	}
	return o
}
