package cli

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
)

// nodeVerb is verb for a command that takes SERVERS and a node ID. An ID that is not required and not given is 0.
func (a *app) nodeVerb(cmd *cobra.Command, required bool,
	run func(ctx context.Context, servers string, node uint64) error) *cobra.Command {
	cmd.ValidArgsFunction = cobra.NoFileCompletions
	cmd.Args = func(_ *cobra.Command, args []string) error {
		if len(args) == 0 || len(args) > 2 || required && len(args) < 2 {
			return usagef("expected SERVERS and a node ID")
		}
		a.stream = args[0]
		return nil
	}
	return a.verb(cmd, func(ctx context.Context, args []string) error {
		node, err := nodeNumber(args)
		if err != nil {
			return err
		}
		return run(ctx, args[0], node)
	})
}

func newClusterLead(a *app) *cobra.Command {
	return a.nodeVerb(&cobra.Command{
		Use: "lead SERVERS [NODE]", Aliases: []string{"transfer", "move-leader"},
		Short: "Transfer leadership to another node",
		Long: `Transfer leadership to the node with the ID NODE. Without NODE, the leader
chooses a follower. Appends pause briefly during the transfer.

` + serversHelp,
		Example: "  ledgerctl cluster lead ledger://127.0.0.1:7481,127.0.0.1:7491 2",
	}, false, func(ctx context.Context, servers string, to uint64) error {
		defer a.waiting("the new leader to catch up and be elected")()
		now, err := a.manage(ctx, servers, protocol.Change{Lead: &to})
		if err != nil {
			return err
		}
		a.note("node %d is the leader", now.Leader)
		return nil
	})
}

func newClusterDrain(a *app) *cobra.Command {
	return a.nodeVerb(&cobra.Command{
		Use:   "drain SERVERS NODE",
		Short: "Prepare a node to be stopped",
		Long: `Wait until the other voters can form an up-to-date quorum without NODE, and
transfer leadership if NODE is the leader. Run this before you stop a node for
maintenance. If the command fails, the node is not safe to stop.

` + serversHelp,
		Example: "  ledgerctl cluster drain ledger://127.0.0.1:7481,127.0.0.1:7491 2",
	}, true, func(ctx context.Context, servers string, node uint64) error {
		defer a.waiting("the other voters to be up and to catch up")()
		if _, err := a.manage(ctx, servers, protocol.Change{Drain: node}); err != nil {
			return err
		}
		a.note("node %d can be stopped", node)
		return nil
	})
}

func newClusterRemove(a *app) *cobra.Command {
	return a.nodeVerb(&cobra.Command{
		Use:   "remove SERVERS NODE",
		Short: "Permanently remove a node from the cluster",
		Long: `Permanently remove a node from the cluster. The node stops, and can only rejoin
as a new node. To remove the leader, first run ledgerctl cluster lead.

` + serversHelp,
		Example: "  ledgerctl cluster remove ledger://127.0.0.1:7481,127.0.0.1:7491 3",
	}, true, func(ctx context.Context, servers string, node uint64) error {
		now, err := a.manage(ctx, servers, protocol.Change{Remove: node})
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
		Short: "Change the set of voters",
		Long: `Change the set of voters in one step. To list, add or remove single nodes, use
ledgerctl cluster status, join and remove.`,
		Example:           "  ledgerctl cluster members set ledger://127.0.0.1:7481 1 2 3 4 5",
		ValidArgsFunction: cobra.NoFileCompletions,
		Args:              cobra.NoArgs,
		RunE:              func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(a.verb(&cobra.Command{
		Use:   "set SERVERS NODE...",
		Short: "Replace the set of voters",
		Long: `Make the given nodes the only voters, in one atomic membership change. Current
voters that are not listed are permanently removed. New voters must first join
with --learner; the command waits until they have caught up.

An interrupted change either completes or has no effect: check with ledgerctl
cluster status. It is safe to retry.

` + serversHelp,
		Example: "  ledgerctl cluster members set ledger://127.0.0.1:7481,127.0.0.1:7491 1 2 4",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) < 2 {
				return usagef("expected SERVERS and the IDs of all voters")
			}
			a.stream = args[0]
			return nil
		}, ValidArgsFunction: cobra.NoFileCompletions,
	}, a.setVoters))
	return cmd
}

func (a *app) setVoters(ctx context.Context, args []string) error {
	var do protocol.Change
	for i := range args[1:] {
		node, err := nodeNumber(args[i : i+2])
		if err != nil {
			return err
		}
		do.Voters = append(do.Voters, node)
	}
	defer a.waiting("the new voters to be up and to catch up")()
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
		Short: "Enable the features of a new release",
		Long: `Raise the cluster's format level to the newest one that the leader supports,
which enables the features that need it. The command fails unless all nodes run
the new release. It cannot be undone: afterwards no node can run an older
release.

` + serversHelp,
		Example: "  ledgerctl cluster upgrade ledger://127.0.0.1:7481,127.0.0.1:7491",
		Args:    a.oneStream, ValidArgsFunction: cobra.NoFileCompletions,
	}, func(ctx context.Context, args []string) error {
		now, err := a.manage(ctx, args[0], protocol.Change{Raise: true})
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
		Short: "Take a consistent backup of all streams of a node",
		Long: `Copy all streams of the node in ROOT to the directory DEST, as of one log entry,
so that they are consistent with each other. Later runs are incremental.

If the node is running, as leader or follower, the backup has everything that
was acknowledged before the command began, or the command fails. If the node is
stopped, the backup has everything in its log.

If one stream fails, the other streams are still copied. The copy of a removed
stream is kept, and moves to DEST/.older/ID when its name is used again.

The copies are read-only. To restore, run ledgerctl restore, and then ledgerctl
cluster create. The new cluster's first backup to DEST needs --adopt, because a
backup belongs to one cluster.`,
		Example: `  ledgerctl cluster backup data /backup/data
  ledgerctl restore /backup/data restored
  ledgerctl cluster create restored --node 127.0.0.1:7482`,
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
		wasTiered := backup.DependsOnBucket(args[1])
		stop := a.waiting("the node to confirm with a quorum that it is up to date, and for the copy")
		r, err := cluster.BackupWith(ctx, args[0], args[1], o)
		stop()
		a.noteDestination(args[1], r, err != nil)
		if errors.Is(err, cluster.ErrStale) && !o.Stale {
			return &hintedError{err, "--stale copies the node's last checkpoint, which may lack acknowledged records"}
		}
		if errors.Is(err, stream.ErrExists) && !errors.Is(err, backup.ErrRefused) { // the error has its own remedy
			return &hintedError{err, "the conflict is in " + args[1]}
		}
		if err != nil {
			return err
		}
		a.note("%s copied to %s as of %s, entry %d of the log", plural(uint64(len(r.Streams)), "stream"), args[1],
			r.At.Format(time.RFC3339), r.Index)
		a.noteGaps(r, o)
		for _, name := range slices.Sorted(maps.Keys(r.Streams)) {
			if n := r.Streams[name].Tiered; n > 0 && !wasTiered {
				a.warnTier("the copy of %s depends on the bucket for %s", name, plural(n, "record"))
			}
		}
		return nil
	})
	cmd.Flags().Var(wait, "wait", "how long a running node may take to catch up (15s)")
	cmd.Flags().BoolVar(&o.Stale, "stale", false, "copy the last checkpoint, without asking the node")
	addDestinationFlags(cmd, &o.Adopt, &o.StartOver)
	cmd.MarkFlagsMutuallyExclusive("wait", "stale")
	return cmd
}

// noteDestination says what a backup has found and left in dest, even if it has failed.
func (a *app) noteDestination(dest string, r cluster.BackupReport, failed bool) {
	for _, kept := range r.Older {
		a.warnTier("%s", backup.OlderNote(kept))
	}
	if failed && len(r.Streams) > 0 {
		a.note("%s copied to %s, but the backup is unfinished", plural(uint64(len(r.Streams)), "stream"), dest)
	}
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
}
