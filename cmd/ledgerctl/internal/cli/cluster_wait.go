package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/remote/address"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/store/connect"
	"example.com/ledger/wire"
)

const (
	noticeAfter = 2 * time.Second  // a command that has waited so long says what for
	quorumWait  = 10 * time.Second // how long signing waits for nodes that are down
)

// needLeader lists the commands that say so while a cluster has no leader. They keep waiting, because scripts run
// them while the nodes start. Only the evidence commands give up.
var needLeader = []string{"create", "alter", "seal", "retain", "compact", "rm",
	"evidence init", "evidence checkpoint", "evidence new-generation",
	"cluster lead", "cluster drain", "cluster remove", "cluster members set", "cluster upgrade"}

const quorumHint = "start the nodes that are down, and run it again"

// waiting says what the command waits for, unless stop is called soon.
func (a *app) waiting(what string) (stop func()) {
	return background(a.ctx, func(ctx context.Context) {
		if wait.Sleep(ctx, noticeAfter) == nil {
			a.note("ledgerctl: waiting for %s", what)
		}
	})
}

// background runs f until stop is called, which waits for it.
func background(ctx context.Context, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { f(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// withQuorum returns run such that it gives the reason if the command needs a cluster that has no quorum.
func (a *app) withQuorum(cmd *cobra.Command,
	run func(context.Context, []string) error) func(context.Context, []string) error {
	return func(ctx context.Context, args []string) error {
		name := commandName(cmd)
		if !slices.Contains(needLeader, name) || len(args) == 0 || !connect.IsRemote(args[0]) {
			return run(ctx, args)
		}
		at, err := serversOf(name, args[0])
		if err != nil { // the command reports it
			return run(ctx, args)
		}
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		stop := background(ctx, func(ctx context.Context) {
			if err := a.watchQuorum(ctx, at, strings.HasPrefix(name, "evidence ")); err != nil {
				cancel(err)
			}
		})
		err = run(ctx, args)
		stop()
		if lost, ok := errors.AsType[*hintedError](context.Cause(ctx)); ok && err != nil {
			return lost
		}
		return err
	}
}

// serversOf returns the servers in a command's first argument, which names a stream except for cluster commands.
func serversOf(command, location string) (address.Servers, error) {
	if strings.HasPrefix(command, "cluster ") {
		return address.Parse(location)
	}
	servers, _, err := connect.Split(location)
	if err != nil {
		return address.Servers{}, err
	}
	return address.Parse(servers)
}

// watchQuorum says so while a cluster has no leader. With giveUp, it returns an error once too few voters have been
// up for quorumWait. An election among enough voters may take as long as their settings say.
func (a *app) watchQuorum(ctx context.Context, at address.Servers, giveUp bool) error {
	said, lastQuorum := false, time.Now()
	for wait.Sleep(ctx, noticeAfter) == nil {
		asking, cancel := context.WithTimeout(ctx, noticeAfter)
		now, _, err := clusterOfAll(asking, at)
		cancel()
		if _, standalone := errors.AsType[*usageError](err); standalone || ctx.Err() != nil {
			return nil
		}
		if now == nil || now.Leader == now.Node { // a server that is busy may not respond in time
			lastQuorum = time.Now()
			continue
		}
		up, voters := votersUp(now)
		if now.Leader != 0 || 2*up > voters {
			lastQuorum = time.Now()
		}
		if giveUp && time.Since(lastQuorum) >= quorumWait {
			return &hintedError{fmt.Errorf("the cluster has no quorum: node %d reaches %d of %d voters; a change that "+
				"was already sent may still take effect", now.Node, up, voters), quorumHint}
		}
		if now.Leader == 0 && !said {
			said = true
			a.note("ledgerctl: waiting for a quorum to elect a leader: node %d reaches %d of %d voters",
				now.Node, up, voters)
		}
	}
	return nil
}

// leaderless reports whether a node has refused a request and knows no leader to ask instead.
func leaderless(err error) bool {
	if e, ok := errors.AsType[*wire.LeaderError](err); ok {
		return e.Service == ""
	}
	return errors.Is(err, cluster.ErrNotLeader) // a tier request, which the node has retried at every leader
}

// votersUp counts the voters that a node is connected to, with itself, and all voters.
func votersUp(c *protocol.Cluster) (up, voters int) {
	for _, m := range c.Members {
		if !m.Voter {
			continue
		}
		voters++
		if m.Connected || m.ID == c.Node {
			up++
		}
	}
	return up, voters
}
