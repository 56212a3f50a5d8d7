package partition

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// SpreadOptions are what is different in the new partitions.
type SpreadOptions struct {
	migrate.Options
	Partitions int // 1 to Max; 0 is as many as there are
	// Key is the field of the new records by which they are spread; "" is that of the old ones.
	Key string
	// KeyFunc is a function of the new records instead of a field.
	KeyFunc KeyFunc
}

// Spread copies the records of the partitions in dir, or of the one stream there, into another
// number of partitions, or ones by another key, in the directory dest. Records of a key stay in
// order and those of a partition are by time, but they get other ids: see migrate.Spread. It may be
// run again with the same options, as Migrate. When it returns nil all partitions are on disk and
// may be opened. Errors: ErrKey, migrate.ErrOther, and those of migrate.Run.
func Spread(ctx context.Context, dir, dest string, o SpreadOptions) ([]migrate.Report, error) {
	reports, err := spreadAll(ctx, dir, dest, o)
	if err != nil {
		return reports, fmt.Errorf("ledger: spread %s: %w", dir, err)
	}
	return reports, nil
}

func spreadAll(ctx context.Context, dir, dest string, o SpreadOptions) ([]migrate.Report, error) {
	set, from, err := spreadFrom(dir)
	if err != nil {
		return nil, err
	}
	old, err := sourceSchema(from, &set)
	if err != nil {
		return nil, err
	}
	if o.Schema == nil {
		o.Schema = old
	}
	of, err := o.settle(&set)
	if err != nil {
		return nil, err
	}
	rule := migrate.Rule{ID: fmt.Sprintf("%s by %q", set.ID, set.Key), Of: of}
	to := make([]string, set.Partitions)
	for i := range to {
		to[i] = Dir(dest, i)
	}
	return set.fill(dest, func() ([]migrate.Report, error) { return migrate.Spread(ctx, from, to, rule, o.Options) })
}

// settle makes the settings of the old partitions those of the new ones, and returns which one a
// record belongs to.
func (o SpreadOptions) settle(set *settings) (of func([]byte) int, err error) {
	switch {
	case o.KeyFunc != nil:
		set.Key = ""
	case o.Key != "":
		set.Key = o.Key
	case set.Key != "":
		f, err := fieldOf(set.Key, o.Options)
		if err != nil {
			return nil, err
		}
		set.Key = f.Name
	}
	if o.Partitions != 0 {
		set.Partitions = o.Partitions
	}
	if set.Partitions < 1 || set.Partitions > Max {
		return nil, fmt.Errorf("%w: partition count %d must be from 1 to %d", stream.ErrOption, set.Partitions, Max)
	}
	set.Before = nil
	key, err := set.keyOf(o.Schema, o.KeyFunc)
	if err != nil {
		return nil, err
	}
	n := set.Partitions
	return func(rec []byte) int { return Of(key(rec), n) }, nil
}

// spreadFrom returns the directories of the partitions in dir, or that of its one stream.
func spreadFrom(dir string) (set settings, from []string, err error) {
	set, err = readSettings(dir)
	if err == nil {
		from, err = Dirs(dir)
		return set, from, err
	}
	if !errors.Is(err, stream.ErrNotFound) {
		return set, nil, err
	}
	r, err := stream.OpenReader(dir)
	if err != nil {
		return set, nil, err
	}
	return settings{ID: metafile.FormatID(r.Info().ID), Partitions: 1}, []string{dir}, r.Close()
}
