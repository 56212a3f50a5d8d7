package cli

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/cluster"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

func newClusterLead(a *app) *cobra.Command {
	return a.verb(&cobra.Command{
		Use: "lead SERVERS [NODE]", Aliases: []string{"transfer", "move-leader"},
		Short: "Let another node lead, before its machine is worked on",
		Long: `Let another node lead: NODE, or without it the best of the others. Appends wait
some milliseconds for it.

` + serversHelp,
		Example: "  ledgerctl cluster lead ledger://127.0.0.1:7481,127.0.0.1:7491 2",
		Args:    a.serversAndNode(false), ValidArgsFunction: cobra.NoFileCompletions,
	}, func(ctx context.Context, args []string) error {
		to, err := nodeNumber(args)
		if err != nil {
			return err
		}
		now, err := a.manage(ctx, args[0], wire.Change{Lead: &to})
		if err != nil {
			return err
		}
		a.note("node %d leads", now.Leader)
		return nil
	})
}

func newClusterDrain(a *app) *cobra.Command {
	return a.verb(&cobra.Command{
		Use:   "drain SERVERS NODE",
		Short: "Make sure that a node can be stopped, and doesn't lead",
		Long: `Before a node is stopped, for an upgrade say: wait until enough others are up
and have caught up for appends to go on without it, and let another one lead if
it does. An error says why it must not be stopped now.

` + serversHelp,
		Example: "  ledgerctl cluster drain ledger://127.0.0.1:7481,127.0.0.1:7491 2",
		Args:    a.serversAndNode(true), ValidArgsFunction: cobra.NoFileCompletions,
	}, func(ctx context.Context, args []string) error {
		node, err := nodeNumber(args)
		if err != nil {
			return err
		}
		if _, err := a.manage(ctx, args[0], wire.Change{Drain: node}); err != nil {
			return err
		}
		a.note("node %d can be stopped", node)
		return nil
	})
}

func newClusterRemove(a *app) *cobra.Command {
	return a.verb(&cobra.Command{
		Use:   "remove SERVERS NODE",
		Short: "Take a node out of the cluster for good",
		Long: `Take a node out of the cluster: one that is lost, or whose machine is to go. It
stops, and can only come back as a new node. Let another node lead first if it
is the one that does.

` + serversHelp,
		Example: "  ledgerctl cluster remove ledger://127.0.0.1:7481,127.0.0.1:7491 3",
		Args:    a.serversAndNode(true), ValidArgsFunction: cobra.NoFileCompletions,
	}, func(ctx context.Context, args []string) error {
		node, err := nodeNumber(args)
		if err != nil {
			return err
		}
		now, err := a.manage(ctx, args[0], wire.Change{Remove: node})
		if err != nil {
			return err
		}
		a.note("node %d is removed; %s left", node, plural(uint64(len(now.Members)), "node"))
		return nil
	})
}

func newClusterMembers(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "members",
		Short: "Change which nodes vote, in one step",
		Long: `Change which nodes of a cluster vote, in one step. ledgerctl cluster status
lists them, join adds one, and remove takes one out.`,
		Example:           "  ledgerctl cluster members set ledger://127.0.0.1:7481 1 2 3 4 5",
		ValidArgsFunction: cobra.NoFileCompletions,
		Args:              cobra.NoArgs,
		RunE:              func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(a.verb(&cobra.Command{
		Use:   "set SERVERS NODE...",
		Short: "Let these nodes vote, and take out those that did before",
		Long: `Let these nodes vote, and no others: three become five, five become three, or
other machines take over, in one step. Nodes that voted before and aren't among
them leave for good. New ones have joined before, with --learner, and are waited
for until they have caught up.

If it is interrupted the nodes finish it, or it has changed nothing: status
shows which. It can be asked for again.

` + serversHelp,
		Example: "  ledgerctl cluster members set ledger://127.0.0.1:7481,127.0.0.1:7491 1 2 4",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) < 2 {
				return usagef("want SERVERS and the numbers of all nodes that are to vote")
			}
			a.stream = args[0]
			return nil
		}, ValidArgsFunction: cobra.NoFileCompletions,
	}, a.setVoters))
	return cmd
}

func (a *app) setVoters(ctx context.Context, args []string) error {
	var do wire.Change
	for i := range args[1:] {
		node, err := nodeNumber(args[i : i+2])
		if err != nil {
			return err
		}
		do.Voters = append(do.Voters, node)
	}
	now, err := a.manage(ctx, args[0], do)
	if err != nil {
		return err
	}
	a.note("%d of %s vote", len(do.Voters), plural(uint64(len(now.Members)), "node"))
	return nil
}

func newClusterUpgrade(a *app) *cobra.Command {
	return a.verb(&cobra.Command{
		Use:   "upgrade SERVERS",
		Short: "Let a cluster use what a new release can do",
		Long: `Raise the level of the log's format to the newest one that the release of the
node that leads knows. Call it when all nodes run the new release: it is refused
before. What needs the new level begins then, and nodes of an older release
can't join any more, nor can a node go back to one.

` + serversHelp,
		Example: "  ledgerctl cluster upgrade ledger://127.0.0.1:7481,127.0.0.1:7491",
		Args:    a.oneStream, ValidArgsFunction: cobra.NoFileCompletions,
	}, func(ctx context.Context, args []string) error {
		now, err := a.manage(ctx, args[0], wire.Change{Raise: true})
		if err == nil {
			a.note("the cluster is at format level %d", now.Level)
		}
		return err
	})
}

func newClusterBackup(a *app) *cobra.Command {
	var o cluster.BackupOptions
	wait := durationFlag()
	cmd := a.verb(&cobra.Command{
		Use:   "backup ROOT DEST [flags]",
		Short: "Copy all streams of a node as they were at one moment",
		Long: `Copy all streams of the cluster's node in ROOT to the directory DEST, as they
were at one entry of the log: an order and its fill are both there, or
neither. A later run brings what is new.

If the node is running, leader or follower, the copy has everything that was
acknowledged before the command began, or the command fails. If it is stopped,
the copy has all that the node's log has.

The copies are ordinary streams. To restore a cluster, ledgerctl cluster create
DEST makes a new one of them; copy DEST first if it is to stay.`,
		Example: `  ledgerctl cluster backup data /backup/data
  ledgerctl cluster create /backup/data --node 127.0.0.1:7482`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return usagef("want ROOT and DEST")
			}
			a.stream = args[0]
			return nil
		},
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		if o.Wait = wait.v; wait.set() && o.Wait <= 0 {
			return usagef("--wait must be longer than 0")
		}
		r, err := cluster.BackupWith(ctx, args[0], args[1], o)
		if errors.Is(err, cluster.ErrStale) && !o.Stale {
			return &hintedError{err, "--stale copies the node's last checkpoint, which may lack acknowledged records"}
		}
		if errors.Is(err, stream.ErrExists) { // the usual hint would suggest removing ROOT
			return &hintedError{err, "the conflict is in " + args[1]}
		}
		if err != nil {
			return err
		}
		a.note("%s copied to %s as of %s, entry %d of the log", plural(uint64(len(r.Streams)), "stream"), args[1],
			r.At.Format(time.RFC3339), r.Index)
		a.noteGaps(r, o)
		for _, name := range slices.Sorted(maps.Keys(r.Streams)) {
			if n := r.Streams[name].Tiered; n > 0 {
				a.warnTier("the copy of %s depends on the bucket for %s", name, plural(n, "record"))
			}
		}
		return nil
	})
	cmd.Flags().Var(wait, "wait", "how long a running node may take to catch up (15s)")
	cmd.Flags().BoolVar(&o.Stale, "stale", false, "copy the last checkpoint, without asking the node")
	cmd.MarkFlagsMutuallyExclusive("wait", "stale")
	return cmd
}

// noteGaps says what a backup may lack.
func (a *app) noteGaps(r cluster.BackupReport, o cluster.BackupOptions) {
	switch {
	case o.Stale:
		a.note("ledgerctl: the copy lacks whatever was acknowledged after that checkpoint")
	case !r.Complete:
		a.note("ledgerctl: the node is stopped, so the copy lacks whatever other nodes acknowledged without it")
	}
	if r.Unconfirmed > 0 {
		a.note("ledgerctl: the copy includes the log from entry %d on, which may not have been acknowledged",
			r.Index-r.Unconfirmed+1)
	}
	for _, name := range r.Skipped {
		a.note("ledgerctl: %s is not replicated and was skipped; use ledgerctl backup", name)
	}
}
