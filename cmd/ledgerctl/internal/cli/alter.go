package cli

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type alterFlags struct {
	durability flagValue[stream.Durability]
	capacity   flagValue[int]
	layout     flagValue[segment.Layout]
	journals   flagValue[int]
	syncEvery  *flagValue[time.Duration]
	policy     policyFlags
	keepAll    bool
	noState    bool
	yes        bool
	partitions int
	backlog    backlogFlags
	fields     fieldFlags
	meanings   meaningFlags
}

func newAlter(a *app) *cobra.Command {
	f := &alterFlags{}
	cmd := a.streamVerb(&cobra.Command{
		Use:   "alter DIR [flags]",
		Short: "Change a stream's schema, meanings or settings",
		Long: `Change a stream's schema, settings or retention policy. A change of schema,
durability, capacity or layout seals the active segment. Raising the durability
syncs all existing records. On a cluster, the durability, layout and sync
settings cannot change.

Retention flags replace the whole policy, so give every rule that should apply.
The command drops nothing itself, and says what the next writer will drop. If a
writer is running, the command asks for confirmation on a terminal unless you
pass --yes. docs/reference/state.md says which positions and orders outlive the
dropped records.

--add, --change, --rename and --drop create a new schema version. No record is
rewritten, and programs built for earlier versions can still append and read.
Earlier records have the default of an added field, which counts as absent if
--null declares that value. An ID field has no default and cannot be widened,
and field names cannot be reused. For any other change, use migrate.

--partitions adds partitions to a partition set. Some keys then map to the new
partitions. Existing records are not moved, so only ts orders the old and the
new records of those keys. If the command is interrupted, run it again.`,
		Example: `  ledgerctl alter data/fills --add fee:i64:8=0
  ledgerctl alter data/fills --change px:i64:2 --rename qty=size
  ledgerctl alter data/fills --values 'side:{1=buy,0=sell}' --null fee=0
  ledgerctl alter data/fills --durability sealed --sync-every 100ms
  ledgerctl alter data/fills --max-age 30d --max-bytes 10GiB
  ledgerctl alter data/fills --keep-all`,
	}, func(ctx context.Context, args []string) error { return a.alter(ctx, args[0], f) })
	f.durability = flagValue[stream.Durability]{name: "mode", parse: stream.ParseDurability}
	f.syncEvery = durationFlag()
	flags := cmd.Flags()
	f.fields.register(cmd, "hide the field with this `name`; its values are kept", "widen a `field`, as in px:i64:2")
	flags.Var(&f.durability, "durability", "durability mode: commit, sealed or os")
	f.capacity = flagValue[int]{name: "records", parse: parseCapacity}
	flags.Var(&f.capacity, "capacity", "`records` per segment, starting with the next one")
	f.layout = flagValue[segment.Layout]{name: "layout", parse: segment.ParseLayout}
	flags.Var(&f.layout, "layout", "layout of newly sealed segments: columns, packed or rows")
	f.journals = flagValue[int]{name: "n", parse: parseCapacity}
	flags.Var(&f.journals, "journals", journalsUsage)
	flags.Var(f.syncEvery, "sync-every", "sync interval for the modes sealed and os, as in 100ms; 0 disables it")
	f.policy.add(cmd)
	flags.BoolVar(&f.keepAll, "keep-all", false, "remove the retention policy")
	flags.BoolVar(&f.noState, "no-state", false, "erase the kept positions and orders, and keep none from now on")
	flags.BoolVarP(&f.yes, "yes", "y", false, "do not ask for confirmation")
	flags.IntVar(&f.partitions, "partitions", 0, "increase the partition count to `n`; stop a local writer first")
	f.backlog.add(cmd)
	f.meanings.add(cmd)
	complete(cmd, "durability", "commit", "sealed", "os")
	complete(cmd, "layout", layouts...)
	return cmd
}

func (a *app) alter(ctx context.Context, dir string, f *alterFlags) error {
	return a.withStream(ctx, dir, func(s *store.Stream) error {
		c, err := f.change(a, s.Schema().Unit())
		if err == nil && f.meanings.given() {
			c.Meanings, err = f.meanings.apply(versionsAfter(s.Versions(), c.Schema))
		}
		switch unchanged := c == (stream.Change{}); {
		case err != nil:
			return err
		case f.partitions != 0 && (!unchanged || s.Partitions() == 0):
			return usagef("--partitions requires a partition set and cannot be combined with other flags")
		case f.partitions != 0:
			return a.grow(ctx, s, dir, f.partitions)
		case unchanged:
			return usagef("nothing to change: give at least one flag")
		}
		if err := a.confirmPolicy(ctx, s, dir, c, f.yes); err != nil {
			return err
		}
		if c.Schema != nil || c.Meanings != nil {
			return a.alterSchemaAndPolicy(ctx, s, dir, c)
		}
		return a.eachPart(ctx, dir, func(part *store.Stream, location string) error {
			now, err := part.Alter(ctx, c)
			if err == nil {
				a.note("altered %s: %s", location, settings(now))
			}
			return asUsage(err)
		})
	})
}

// alterSchemaAndPolicy is alterSchema, and then asks what a new policy still needs under the new meanings.
func (a *app) alterSchemaAndPolicy(ctx context.Context, s *store.Stream, dir string, c stream.Change) error {
	if err := a.alterSchema(ctx, s, dir, c); err != nil || c.Retention == nil {
		return err
	}
	return a.withStream(ctx, dir, func(changed *store.Stream) error {
		if err := a.checkKeptState(ctx, changed, c); err != nil {
			return usagef("the stream is changed, but %w", err)
		}
		return nil
	})
}

// versionsAfter returns h after the change c, which may be nil. It leaves an invalid change for Alter to refuse.
func versionsAfter(h *schema.History, c *schema.Change) *schema.History {
	if c == nil {
		return h
	}
	after, err := h.With(*c, h.Newest().From)
	if err != nil {
		return h
	}
	return after
}

func (a *app) grow(ctx context.Context, s *store.Stream, dir string, n int) error {
	err := s.Grow(ctx, n)
	if errors.Is(err, stream.ErrOption) && n > 0 && n <= s.Partitions() && isPartitions(dir) {
		return usagef("%w; ledgerctl migrate %s NEW --partitions %d repartitions the records", err, dir, n)
	}
	if err == nil {
		a.note("%s has %d partitions; some keys now map to the new ones, and existing records were not moved", dir, n)
	}
	return asUsage(err)
}

func parseCapacity(s string) (int, error) {
	n, err := strconv.Atoi(s)
	if err != nil || n < 1 {
		return 0, errors.New("want a whole number from 1")
	}
	return n, nil
}

// change is what the flags ask for.
func (f *alterFlags) change(a *app, u schema.Unit) (stream.Change, error) {
	c := stream.Change{NoState: f.noState}
	if fields, err := f.fields.parse(); err != nil {
		return c, err
	} else if !fields.IsZero() {
		c.Schema = &fields
	}
	if f.durability.set() {
		c.Durability = &f.durability.v
	}
	if f.capacity.set() {
		c.Capacity = &f.capacity.v
	}
	if f.layout.set() {
		c.Layout = &f.layout.v
	}
	if f.journals.set() {
		c.Journals = &f.journals.v
	}
	if f.syncEvery.set() {
		c.SyncEvery = &f.syncEvery.v
	}
	if f.backlog.given() {
		b, err := f.backlog.value()
		if err != nil {
			return c, err
		}
		c.Backlog = &b
	}
	switch {
	case f.keepAll && f.policy.given():
		return c, usagef("--keep-all cannot be combined with a retention rule")
	case f.keepAll:
		c.Retention = &retention.Policy{}
	case f.policy.given():
		p, err := f.policy.policy(a, u)
		if err != nil {
			return c, err
		}
		c.Retention = &p
	}
	return c, nil
}
