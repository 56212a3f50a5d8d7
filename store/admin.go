package store

import (
	"context"
	"fmt"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// Describe returns the settings and statistics of each partition.
func (s *Stream) Describe(ctx context.Context) ([]Description, error) {
	var configs []Config
	all, err := each(ctx, s, func(l Log) (Description, error) {
		d, err := l.Describe(ctx)
		d.Config, configs = s.withLayout(d.Config), append(configs, d.Config)
		return d, err
	})
	if err == nil {
		s.learnVersions(configs)
	}
	return all, err
}

func (s *Stream) withLayout(c Config) Config {
	if c.Partitions = s.Partitions(); c.Partitions > 0 {
		c.Key = s.driver.Layout().KeyIn(c.History, c.Schema)
	}
	return c
}

// Segments lists each partition's segments, oldest first, including those in the bucket.
func (s *Stream) Segments(ctx context.Context) ([][]stream.SegmentInfo, error) {
	return each(ctx, s, func(l Log) ([]stream.SegmentInfo, error) { return l.Segments(ctx) })
}

// Seal ends the active segment of each partition, and returns the ranges of records that it sealed.
func (s *Stream) Seal(ctx context.Context) ([]partition.Range, error) {
	sealed, err := each(ctx, s, func(l Log) (r partition.Range, err error) {
		r.First, r.End, err = l.Seal(ctx)
		return r, err
	})
	for i := range sealed {
		sealed[i].Partition = i
	}
	return sealed, err
}

// Retain drops the sealed segments that the policy selects in each partition, and returns them.
// With dryRun it changes nothing. See stream.Stream.Retain.
func (s *Stream) Retain(ctx context.Context, p retention.Policy, dryRun bool) ([][]retention.Dropped, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	dropped, err := each(ctx, s, func(l Log) ([]retention.Dropped, error) { return l.Retain(ctx, p, dryRun) })
	return dropped, s.store.reworded(err, configNames)
}

// Alter changes the settings of each partition in turn, and returns the new settings of the first partition. If Alter
// is interrupted, call it again.
//
// After a schema change, open handles keep their version: to use the new one, pass the result's Schema to WithSchema.
// c.Schema and c.Meanings cannot be changed for a single partition of a set. If a change is refused, no setting in c is
// applied. The error is stream.ErrOption, which also matches schema.ErrNeedsMigration if a value could be lost.
func (s *Stream) Alter(ctx context.Context, c stream.Change) (Config, error) {
	config, err := s.alter(ctx, c)
	return config, s.store.reworded(err, configNames)
}

func (s *Stream) alter(ctx context.Context, c stream.Change) (Config, error) {
	shared := roles.SharedSetting(c.Schema, c.Meanings)
	switch {
	case shared != "" && s.member != whole:
		return Config{}, fmt.Errorf("%w: %s is one partition; change the %s of the whole set %s",
			stream.ErrOption, s.Name(), shared, s.name)
	case shared != "" && s.Partitions() > 0:
		return s.alterSet(ctx, c)
	}
	configs, err := each(ctx, s, func(l Log) (Config, error) { return l.Alter(ctx, c) })
	if err != nil {
		return Config{}, err
	}
	s.learnVersions(configs)
	return s.withLayout(configs[0]), nil
}

// Grow adds partitions to a partitioned stream (a set) until the given total is reached. See partition.GrowWith.
func (s *Stream) Grow(ctx context.Context, partitions int) error {
	if err := s.usable(ctx); err != nil {
		return err
	}
	if s.Partitions() == 0 {
		return fmt.Errorf("%w: %s is not a set of partitions", stream.ErrOption, s.Name())
	}
	if err := s.driver.Grow(ctx, partitions); err != nil {
		return err
	}
	return s.driver.Refresh(ctx)
}

// Verify checks each partition's files where they are stored: in a cluster, on the node that the client is connected
// to. The optional progress callback receives the bytes checked so far, and the total, for the current partition.
func (s *Stream) Verify(ctx context.Context, progress func(done, total int64)) ([]*verify.Report, error) {
	if progress == nil {
		progress = func(_, _ int64) {}
	}
	return each(ctx, s, func(l Log) (*verify.Report, error) { return l.Verify(ctx, progress) })
}

// Imports returns each partition's imports.json, the importer's progress file, or nil for a partition without the file.
func (s *Stream) Imports(ctx context.Context) ([][]byte, error) {
	return each(ctx, s, func(l Log) ([]byte, error) { return l.Imports(ctx) })
}

// DeclareSides declares that 0 means buy and 1 means sell, if the stream has had no record yet, and nothing says what the
// integers of its side mean. A writer calls it before it stores the first word as such a number. So it needs only the
// right to append. If it fails, the writer continues, and a query then asks what the numbers mean.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (s *Stream) DeclareSides(ctx context.Context) error {
	if err := s.usable(ctx); err != nil {
		return err
	}
	return s.driver.DeclareSides(ctx)
}
