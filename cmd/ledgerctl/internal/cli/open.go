package cli

import (
	"cmp"
	"context"
	"errors"
	"log/slog"

	"github.com/spf13/cobra"

	"example.com/ledger/partition"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// locate returns the store of a stream's location, and the stream's name in it.
func (a *app) locate(ctx context.Context, location string) (*store.Store, string, error) {
	if isFile(location) {
		return nil, "", fileAsStream(location)
	}
	parent, name, err := connect.Split(location)
	if err != nil {
		return nil, "", err
	}
	db, err := a.connect(ctx, parent)
	return db, name, err
}

// connect opens a store once per command. The store and its streams close when the command ends.
func (a *app) connect(ctx context.Context, location string) (*store.Store, error) {
	if db := a.stores[location]; db != nil {
		return db, nil
	}
	writer := a.writerOptions()
	writer.Logger = cmp.Or(writer.Logger, slog.New(slog.DiscardHandler)) // a command has its own output, and no log
	db, err := connect.Open(ctx, location, connect.Options{
		Stream:     writer,
		Evidence:   a.evidenceOptions(),
		OnRecovery: a.noteRecovery,
		OnNote:     func(text string) { a.note("ledgerctl: %s", text) },
	})
	if err == nil {
		a.stores[location] = db.KeepFlags()
	}
	return db, err
}

func (a *app) closeStores() (err error) {
	for _, db := range a.stores {
		err = errors.Join(err, db.Close())
	}
	return err
}

func (a *app) open(ctx context.Context, location string, o store.OpenOptions) (*store.Stream, error) {
	db, name, err := a.locate(ctx, location)
	if err != nil {
		return nil, err
	}
	if a.stale.set() {
		o.MaxStaleness = &a.stale.v
	} else if a.anyAge {
		o.MaxStaleness = new(store.AnyStaleness)
	}
	return db.Open(ctx, name, o)
}

// withStream calls f with the stream at a location. f reads each segment once, so few need to stay mapped.
func (a *app) withStream(ctx context.Context, location string, f func(*store.Stream) error) error {
	return a.withMapped(ctx, location, 2, f)
}

// queryMaps is the number of segments that a query keeps mapped, because it may read them in several passes.
const queryMaps = 1024

// withMapped is withStream with the number of segments that stay mapped.
func (a *app) withMapped(ctx context.Context, location string, maps int, f func(*store.Stream) error) error {
	s, err := a.open(ctx, location, store.OpenOptions{})
	if err == nil {
		s, err = a.inVersion(s)
	}
	if err != nil {
		return err
	}
	if a.shared {
		return f(s)
	}
	if info, err := stream.ReadInfo(location); err != nil || info.Tier != "" {
		const readAhead = 64 // by buckets and sets
		maps = max(maps, readAhead)
	}
	defer segment.LimitMaps(segment.LimitMaps(maps))
	return cmp.Or(f(s), s.Close())
}

// A partFunc handles a plain stream or one partition.
type partFunc func(part *store.Stream, location string) error

// eachPart calls f with each partition of a set, or once with any other stream. Listings that f
// starts are joined into one, with a column for the partition.
func (a *app) eachPart(ctx context.Context, location string, f partFunc) error {
	return a.withStream(ctx, location, func(s *store.Stream) error {
		if s.Partitions() == 0 {
			return f(s, location)
		}
		parts, err := s.Parts(ctx)
		if err != nil {
			return err
		}
		return a.eachPartition(len(parts), func(i int) error {
			a.stream = partitionLocation(location, i)
			return f(parts[i], a.stream)
		})
	})
}

func partitionLocation(set string, index int) string {
	if connect.IsRemote(set) {
		return partition.Name(set, index)
	}
	return partition.Dir(set, index)
}

// describe returns the description of a plain stream or one partition.
func describe(ctx context.Context, part *store.Stream) (store.Description, error) {
	all, err := part.Describe(ctx)
	if err != nil {
		return store.Description{}, err
	}
	return all[0], nil
}

// addStaleness adds --max-staleness to commands that read.
func (a *app) addStaleness(commands ...*cobra.Command) {
	for _, cmd := range commands {
		cmd.Flags().Var(a.stale, "max-staleness", "how far a cluster's node may lag, as in 2s, or any")
	}
}

// asUsage makes a usage error of a setting that the stream or its location refuses.
func asUsage(err error) error {
	if errors.Is(err, stream.ErrOption) || errors.Is(err, partition.ErrKey) || errors.Is(err, stream.ErrName) {
		return &usageError{err}
	}
	return err
}
