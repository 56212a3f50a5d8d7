package tables

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// A Version is the schema version whose columns all files of a table have.
//
// Engines read a column that a file lacks as NULL, and not as the field's default. A table therefore keeps
// its version when the stream's schema changes, until Options.NewestSchema writes all its files again.
type Version struct {
	Number int            // from 1
	Newest int            // the newest version that the stream, or every partition, has
	Schema *schema.Schema // with the retired fields, so that no column's field ID changes

	history *schema.History
}

// VersionOf returns the version of the table that has the files of these streams. A table without files
// gets the newest one.
func VersionOf(ctx context.Context, tiers ...*tier.Tier) (Version, error) {
	var v Version
	for _, t := range tiers {
		h, err := t.Versions()
		if err != nil {
			return Version{}, err
		}
		if v.history == nil || h.Len() < v.Newest {
			v.history, v.Newest = h, h.Len()
		}
	}
	if v.history == nil {
		return Version{}, fmt.Errorf("%w: a table needs a stream", stream.ErrOption)
	}
	begun := false
	for _, t := range tiers {
		state, err := t.TableState(ctx)
		if err != nil && !errors.Is(err, tier.ErrNone) {
			return Version{}, err
		}
		v.Number, begun = max(v.Number, state.Version), begun || state.Begun
	}
	if v.Number > v.Newest {
		return Version{}, fmt.Errorf("%w: the table has schema version %d, and this copy of the stream only %d; "+
			"in a cluster, use another node or wait for this one to catch up", stream.ErrRange, v.Number, v.Newest)
	}
	if !begun {
		return v.at(v.Newest), nil
	}
	return v.at(v.Number), nil
}

func (v Version) at(number int) Version {
	v.Number, v.Schema = number, v.history.Version(number).Stored
	return v
}

func tiersOf(members []member) (tiers []*tier.Tier) {
	for _, m := range members {
		tiers = append(tiers, m.tier)
	}
	return tiers
}

// chooseVersion returns the version of a run. It also sets errs for the members whose bucket cannot be read, and
// gives the tables of the others that version.
func (a *Archive) chooseVersion(ctx context.Context, o Options, errs []error) (v Version, err error) {
	var readable []member
	unknown := false
	for i, m := range a.members {
		if errs[i] = m.err; errs[i] == nil {
			_, errs[i] = m.tier.TableState(ctx)
		}
		if errs[i] == nil {
			readable = append(readable, m)
		}
		unknown = unknown || errs[i] != nil && !errors.Is(errs[i], tier.ErrNone)
	}
	if len(readable) == 0 {
		return v, nil
	}
	if v, err = VersionOf(ctx, tiersOf(readable)...); err != nil {
		return v, err
	}
	if o.NewestSchema {
		v = v.at(v.Newest)
	}
	for _, m := range readable {
		state, err := m.tier.TableState(ctx)
		switch {
		case err != nil || state.Version >= v.Number:
		case unknown: // it may have files of an earlier version
			err = fmt.Errorf("schema version %d needs the buckets of all partitions", v.Number)
		default:
			err = m.tier.RestartTables(ctx, v.Number)
		}
		if err != nil {
			return v, err
		}
	}
	return v, nil
}
