package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/status"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// consumerFlags say what is to be done to one consumer; without a name the
// consumers are listed.
type consumerFlags struct {
	name     string
	position string
	hold     uint64
	remove   bool
	yes      bool

	setPosition, setHold bool
}

func newConsumers(a *app) *cobra.Command {
	l, f := &listFlags{}, &consumerFlags{}
	var cmd *cobra.Command
	cmd = a.verb(&cobra.Command{
		Use:   "consumers DIR... [flags]",
		Short: "List, create, change or remove named consumers",
		Long: `List the named consumers of streams, with their positions and retention holds.
The writer can keep running.

  position      sequence number of the next record to read
  lag           records that the consumer has not committed
  lag_time      time from the first uncommitted record to the newest, by ts;
                in a sealed segment, from that segment's smallest ts
  hold          maximum number of unread records that retention keeps
  held_from     first sequence number that retention currently keeps
  committed_at  time of the last commit

With --name, change one consumer of one stream, creating it if necessary. A
running consumer moves to the new position after its next batch. After --remove
its next commit fails. --remove asks for confirmation, and requires --yes if
there is no terminal.`,
		Example: `  ledgerctl consumers data/fills data/orders
  ledgerctl consumers data/fills --name risk --hold 1000000
  ledgerctl consumers data/fills --name risk --position oldest  # from the start
  ledgerctl consumers data/fills --name late --position end     # new records
  ledgerctl consumers data/fills --name old --remove --yes`,
		Args: func(_ *cobra.Command, args []string) error {
			if err := someStreams(args); err != nil {
				return err
			}
			if len(args) == 1 {
				a.stream = args[0]
			}
			return nil
		},
		ValidArgsFunction: directories(false),
	}, func(ctx context.Context, args []string) error {
		f.setPosition, f.setHold = cmd.Flags().Changed("position"), cmd.Flags().Changed("hold")
		if err := f.check(len(args), cmd.Flags().Changed("name")); err != nil {
			return err
		}
		if f.name != "" {
			return a.eachPart(ctx, args[0], func(part *store.Stream, location string) error {
				return asUsage(a.changeConsumer(ctx, part, location, f))
			})
		}
		return a.consumers(ctx, args, l)
	})
	flags := cmd.Flags()
	flags.StringVar(&f.name, "name", "", "`name` of the consumer to create, change or remove")
	flags.StringVar(&f.position, "position", "", "`where` to resume: a sequence number, a time, oldest or end")
	flags.Uint64Var(&f.hold, "hold", 0,
		"protect up to this many unread `records` from retention; 0 removes the hold")
	flags.BoolVar(&f.remove, "remove", false, "remove the consumer and its hold")
	flags.BoolVarP(&f.yes, "yes", "y", false, "do not ask for confirmation")
	completeWith(cmd, "name", completeConsumers)
	l.addFormat(cmd)
	l.addRaw(cmd, "print times as integers, committed_at in milliseconds")
	return cmd
}

// check reports whether the flags go together.
func (f *consumerFlags) check(dirs int, named bool) error {
	change := f.setPosition || f.setHold || f.remove
	switch {
	case !named && (change || f.yes):
		return usagef("--name is required to change a consumer")
	case !named:
		return nil
	case f.name == "":
		return usagef("--name must not be empty")
	case !change:
		return usagef("nothing to change: give --position, --hold or --remove")
	case f.remove && (f.setPosition || f.setHold):
		return usagef("--remove cannot be combined with --position or --hold")
	case f.yes && !f.remove:
		return usagef("--yes applies only to --remove")
	case dirs > 1:
		return usagef("--name requires exactly one stream")
	}
	return nil
}

// consumers lists. A stream whose consumers can't be read doesn't keep the others
// from being listed.
func (a *app) consumers(ctx context.Context, dirs []string, l *listFlags) error {
	row := status.Row{Raw: l.rawValues}
	w := a.listing(l, append([]listing.Column{{Name: "stream"}}, row.ConsumerColumns()...))
	var errs []error
	for _, dir := range dirs {
		if err := ctx.Err(); err != nil {
			return err
		}
		err := a.eachPart(ctx, dir, func(part *store.Stream, location string) error {
			d, err := describe(ctx, part)
			if d.Stats.ConsumersErr != nil {
				errs = append(errs, fmt.Errorf("consumers of %s: %w", location, d.Stats.ConsumersErr))
			}
			for _, c := range d.Stats.Consumers {
				row.Reset()
				row.Text(location)
				row.Consumer(c, part.Schema().Unit())
				err = cmp.Or(err, w.Write(&row.Row))
			}
			return err
		})
		errs = append(errs, err)
	}
	return errors.Join(append(errs, w.Close())...)
}

// changeConsumer applies the flags to a consumer of one partition, and creates it if necessary.
func (a *app) changeConsumer(ctx context.Context, part *store.Stream, dir string, f *consumerFlags) error {
	c, err := part.Consumer(ctx, f.name)
	if err != nil {
		return err
	}
	d, err := describe(ctx, part)
	if err != nil {
		return err
	}
	hold := f.hold
	for _, old := range d.Stats.Consumers {
		if old.Name == f.name && !f.setHold {
			hold = old.Hold
		}
	}
	if f.remove {
		return a.removeConsumer(ctx, c, dir, hold, f)
	}
	at, exists, err := c.Position(ctx)
	if err == nil && f.setPosition {
		if at.Seq, err = a.positionIn(ctx, part, f.position); err == nil {
			err = c.Reset(ctx, at.Seq)
		}
	}
	if err == nil && !exists && isTimePosition(f.position) && at.Seq < d.Stats.Base.Horizon {
		// A new consumer has no records, so it needs none of the tombstones that the base file omits.
		at, _, err = c.Position(ctx)
		if err == nil {
			at.Horizon = d.Stats.Base.Horizon
			err = c.Commit(ctx, at)
		}
	}
	if err == nil && f.setHold {
		err = c.Hold(ctx, hold)
	}
	if err != nil {
		return err
	}
	what, held := "consumer", "nothing held for it"
	if hold > 0 {
		held = plural(hold, "record") + " held for it at most"
	}
	if !exists { // a name with a slip in it shows
		what = "new consumer"
	}
	a.note("%s %s of %s reads %d next, %s", what, f.name, dir, at.Seq, held)
	return nil
}

func (a *app) removeConsumer(ctx context.Context, c store.Consumer, dir string, hold uint64, f *consumerFlags) error {
	if !f.yes && !a.inTerminal {
		return usagef("--remove needs confirmation, and there is no terminal: pass --yes")
	}
	at, exists, err := c.Position(ctx)
	state := fmt.Sprintf("reads %d next, %s held", at.Seq, plural(hold, "record"))
	if err != nil {
		state, exists = "can't be read", !errors.Is(err, stream.ErrName)
	}
	if !f.yes && exists && !a.ask("remove consumer %s of %s: %s?", f.name, dir, state) {
		return errDeclined
	}
	if err = c.Remove(ctx); errors.Is(err, stream.ErrNotFound) {
		return &hintedError{err, "ledgerctl consumers " + dir + " lists them"}
	} else if err == nil {
		a.note("removed consumer %s of %s", f.name, dir)
	}
	return err
}

// isTimePosition reports whether --position is given as a time.
func isTimePosition(text string) bool {
	_, err := parseSeq(text)
	return err != nil && text != "" && text != "end" && text != "oldest"
}

// positionIn returns the sequence number that --position means. One beyond the end is refused.
func (a *app) positionIn(ctx context.Context, part *store.Stream, text string) (stream.Seq, error) {
	if seq, err := parseSeq(text); err == nil {
		end, err := part.Locate(ctx, store.Start{End: true})
		if err == nil && stream.Seq(seq) > end {
			err = usagef("--position %d is past the end: the next sequence number is %d", seq, end)
		}
		return stream.Seq(seq), err
	}
	start := store.Start{End: text == "end"}
	if text != "end" && text != "oldest" {
		ts, err := a.parseBound(text, part.Schema().Unit())
		if err != nil {
			return 0, usagef("--position: %q is not a sequence number, a time, oldest or end: %w", text, err)
		}
		start.Since = &ts
	}
	return part.Locate(ctx, start)
}

// completeConsumers completes with the consumers of the stream that the command
// line names already.
func completeConsumers(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	r, err := stream.OpenReader(args[0])
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	defer r.Close()
	list, err := r.Consumers()
	if err != nil && len(list) == 0 {
		return nil, cobra.ShellCompDirectiveError
	}
	names := make([]string, len(list))
	for i, c := range list {
		names[i] = c.Name
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}
