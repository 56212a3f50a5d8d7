package server

import (
	"context"
	"maps"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Figures describe a stream that is not open, as the registry's background work last saw it.
type Figures struct {
	info  stream.Info
	stats stream.Stats
	err   error
}

// Info returns the stream's settings.
func (f Figures) Info() stream.Info { return f.info }

// Schema returns the stream's schema.
func (f Figures) Schema() *schema.Schema { return f.info.Schema }

// Stats returns what a reader of the stream would, and the figures of its bucket.
func (f Figures) Stats() (stream.Stats, error) { return f.stats, f.err }

// Monitored returns the streams to report metrics of. The sorted names are of those to Acquire: the open ones,
// and on a cluster's node all that have a bucket or tamper evidence. A standalone server has its other
// such streams in closed.
// Just after the start it waits until they have been read, or ctx ends.
func (r *Registry) Monitored(ctx context.Context) (names []string, closed map[string]Figures) {
	if r.upkeep != nil {
		select {
		case <-r.upkeep.looked:
		case <-ctx.Done():
		}
		names = r.Open()
		return names, r.upkeep.figuresExcept(names)
	}
	names = r.Open()
	if r.o.Node == nil {
		return names, nil
	}
	all, _ := r.Names() // the open ones are still worth reporting
	for _, name := range all {
		if info, err := stream.ReadInfo(r.dir(name)); err == nil && (info.Tier != "" || info.Evidence) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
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
