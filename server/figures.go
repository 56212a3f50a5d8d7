package server

import (
	"context"
	"errors"
	"maps"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Figures describe a stream for its metrics.
type Figures struct {
	info  stream.Info
	stats stream.Stats
	syncs SyncTimes
	err   error
}

// Info returns the stream's settings.
func (f Figures) Info() stream.Info { return f.info }

// Schema returns the stream's schema.
func (f Figures) Schema() *schema.Schema { return f.info.Schema }

// Stats returns the statistics of the stream and its bucket. A closed stream's writer has counted nothing.
func (f Figures) Stats() (stream.Stats, error) { return f.stats, f.err }

// SyncTimes returns the durations of the syncs that appends wait for. On a cluster's node those are the Raft log's,
// which all streams share.
func (f Figures) SyncTimes() SyncTimes { return f.syncs }

// Figures returns the stream's present figures.
func (h *Handle) Figures() Figures {
	f := Figures{info: h.Settings(), syncs: h.SyncTimes()}
	f.stats, f.err = h.Stats()
	if replica, ok := h.registry.replicaFigures(h.Name()); ok {
		w := replica.stats
		f.stats.SinceOpen, f.syncs = w.SinceOpen, replica.syncs
		f.stats.Sealing, f.stats.UniqueWindow, f.stats.Poisoned = w.Sealing, w.UniqueWindow, w.Poisoned
	}
	return f
}

// replicaFigures returns those of a node's own writer of a stream, if there is one.
func (r *Registry) replicaFigures(name string) (f Figures, ok bool) {
	if r.o.Node == nil {
		return f, false
	}
	stats, err := r.o.Node.Stats(name)
	if err != nil {
		return f, false
	}
	f = Figures{stats: stats, syncs: r.logSyncs.load()}
	f.info, f.err = stream.ReadInfo(r.dir(name))
	for _, count := range f.syncs.Counts {
		f.stats.Syncs += count
		f.stats.FileSyncs += count
	}
	return f, true
}

// Monitored returns the streams to report metrics of. The sorted names are of those to Acquire: the open ones,
// and on a cluster's node all that have a bucket or tamper evidence. All other streams are in closed.
// It waits until those have been read, or ctx ends.
func (r *Registry) Monitored(ctx context.Context) (names []string, closed map[string]Figures) {
	open := r.Open()
	closed = make(map[string]Figures)
	if r.upkeep != nil {
		select {
		case <-r.upkeep.looked:
		case <-ctx.Done():
		}
		closed = r.upkeep.figuresExcept(open)
	}
	all, _ := r.Names() // the open ones are still worth reporting
	r.idle.keepOnly(all)
	for _, name := range all {
		_, isOpen := slices.BinarySearch(open, name)
		_, isKnown := closed[name]
		if isOpen || isKnown || ctx.Err() != nil {
			continue
		}
		f, isReplica := r.replicaFigures(name)
		if !isReplica {
			f = r.idle.get(name, r.dir(name))
		}
		needsHandle := f.info.Tier != "" || f.info.Evidence
		switch {
		case errors.Is(f.err, stream.ErrNotFound):
		case isReplica && needsHandle:
			names = append(names, name)
		default:
			closed[name] = f
		}
	}
	if r.upkeep != nil {
		r.upkeep.addStateErrors(closed)
	}
	names = append(names, open...)
	slices.Sort(names)
	return names, closed
}

// figuresExcept returns the figures of the tiered or signed streams whose names are not in a sorted list.
func (u *upkeep) figuresExcept(names []string) map[string]Figures {
	u.mu.Lock()
	streams := slices.Collect(maps.Values(u.streams))
	u.mu.Unlock()
	all := make(map[string]Figures)
	for _, k := range streams {
		k.mu.Lock()
		f, w := k.figures, k.uploader
		k.mu.Unlock()
		signed := k.evidence.figures.Load()
		switch _, open := slices.BinarySearch(names, k.name); {
		case open:
		case w != nil && f.info.Schema != nil:
			if f.stats.Tier = new(w.Stats()); signed != nil {
				f.stats.Evidence = signed.stats.Evidence
			} else {
				f.info.Evidence = false // nothing is known of it yet
			}
			all[k.name] = f
		case signed != nil:
			all[k.name] = *signed
		}
	}
	return all
}
