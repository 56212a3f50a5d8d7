package partition

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Migrate copies the partitions in dir into ones with another schema, capacity or layout
// in the directory dest: see migrate.Run, which it is for each partition. Their number
// stays, and with it the id of each record. It may be run again, as there, also after
// partitions were added. When it returns nil all are on disk and may be opened.
//
// The field that is the key must go along, under any name, with the same values. A key
// function is called with the new records from then on, and must return what it did.
// Errors: ErrKey, migrate.ErrOther, and those of migrate.Run.
func Migrate(ctx context.Context, dir, dest string, o migrate.Options) ([]migrate.Report, error) {
	reports, err := migrateAll(ctx, dir, dest, o)
	if err != nil {
		return reports, fmt.Errorf("ledger: migrate %s: %w", dir, err)
	}
	return reports, nil
}

func migrateAll(ctx context.Context, dir, dest string, o migrate.Options) ([]migrate.Report, error) {
	set, err := readSettings(dir)
	if err != nil {
		return nil, err
	}
	dirs, err := Dirs(dir)
	if err != nil {
		return nil, err
	}
	old, err := sourceSchema(dirs, &set)
	if err != nil {
		return nil, err
	}
	if !o.WithoutEvidence && hasEvidence(dir, set.Partitions) {
		return nil, migrate.ErrEvidence
	}
	if set.Key != "" {
		if set.Key, err = movedKey(set.Key, o, old); err != nil {
			return nil, err
		}
	}
	return set.fill(dest, func() ([]migrate.Report, error) {
		reports := make([]migrate.Report, set.Partitions)
		for i := range reports {
			if reports[i], err = migrate.Run(ctx, Dir(dir, i), Dir(dest, i), o); err != nil {
				return reports, fmt.Errorf("partition %d: %w", i, err)
			}
		}
		return reports, nil
	})
}

// fill makes dest partitions with these settings, whose streams are there when copied returns nil.
func (s settings) fill(dest string, copied func() ([]migrate.Report, error)) ([]migrate.Report, error) {
	if err := makeDir(dest); err != nil {
		return nil, err
	}
	lock, err := disk.OS().Lock(dest)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if err := vacant(dest); err != nil {
		return nil, err
	}
	if s.ID, err = migratedID(dest, s); err != nil {
		return nil, err
	}
	reports, err := copied()
	if err != nil {
		return reports, err
	}
	return reports, s.write(dest)
}

// movedKey returns the name that the key has in the new schema, with the same values.
func movedKey(key string, o migrate.Options, old *schema.Schema) (string, error) {
	if o.Schema == nil {
		return key, nil
	}
	i, _ := old.Index(key)
	was := old.Field(i)
	f, err := fieldOf(key, o)
	if err != nil {
		return "", err
	}
	if f.Kind.IsID() {
		return "", idKeyError(f)
	}
	if f.Scale != was.Scale || f.IsTime() && old.Unit() != o.Schema.Unit() {
		return "", fmt.Errorf("%w: %s would get other values, and its records belong to other partitions",
			ErrKey, key)
	}
	return f.Name, nil
}

// fieldOf returns the field of the new schema that has the values of an old one.
func fieldOf(old string, o migrate.Options) (schema.Field, error) {
	for _, f := range o.Schema.Members() {
		from, renamed := o.Renamed[f.Name]
		if !renamed {
			from = f.Name
		}
		if _, constant := o.Values[f.Name]; !constant && from == old {
			return f.Field, nil
		}
	}
	return schema.Field{}, fmt.Errorf("%w: the key field %s must be kept", ErrKey, old)
}

// migratedID returns the id of the new partitions: that of an earlier run, if there was one.
func migratedID(dest string, set settings) (string, error) {
	was, err := readSettings(dest)
	if errors.Is(err, stream.ErrNotFound) {
		var id [16]byte
		_, _ = rand.Read(id[:]) // never fails
		return metafile.FormatID(id), nil
	}
	if err == nil && (was.Key != set.Key || was.Partitions > set.Partitions) {
		err = fmt.Errorf("%w: %s has %d partitions by %q", migrate.ErrOther, dest, was.Partitions, was.Key)
	}
	return was.ID, err
}
