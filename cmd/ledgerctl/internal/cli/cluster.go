package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/remote/address"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/wire"
)

func newCluster(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cluster",
		Short: "Create and operate a replicated cluster",
		Long: `Replicate streams over three or five nodes with Raft. An append is acknowledged
when a quorum has it on disk. If the leader fails, the followers elect a new
one, by default in about a second or less.

Run cluster create on the first node and cluster join on the others, then start
each node with ledgerctl serve. Clients take a list of nodes and find the
leader.`,
		Example: `  ledgerctl cluster create data --node 127.0.0.1:7482
  ledgerctl serve data --node 127.0.0.1:7482 &
  ledgerctl cluster join data2 --node 127.0.0.1:7492 --member 127.0.0.1:7482
  ledgerctl serve data2 --node 127.0.0.1:7492 --wire 127.0.0.1:7491 \
    --http none &
  ledgerctl create ledger://127.0.0.1:7481,127.0.0.1:7491/orders --shape order
  ledgerctl cluster status ledger://127.0.0.1:7481,127.0.0.1:7491`,
		ValidArgsFunction: cobra.NoFileCompletions,
		Args:              cobra.NoArgs,
		RunE:              func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newClusterCreate(a), newClusterJoin(a), newClusterStatus(a), newClusterLead(a), newClusterDrain(a),
		newClusterRemove(a), newClusterMembers(a),
		newClusterRecover(a), newClusterUpgrade(a), newClusterBackup(a))
	return cmd
}

func newClusterCreate(a *app) *cobra.Command {
	f := &nodeFlags{}
	cmd := a.streamVerb(&cobra.Command{
		Use:   "create ROOT --node ADDRESS [flags]",
		Short: "Create a cluster with one node",
		Long: `Create a cluster whose only node is in the directory ROOT. Start the node with
ledgerctl serve ROOT --node ADDRESS. Other nodes can then join it.

The cluster adopts the streams and partition sets in ROOT, with their consumers,
dictionaries, buckets and import history. From then on only the cluster writes
them; ledgerctl cluster backup creates an unreplicated copy.

Streams with tamper evidence need --evidence-key, and the anchors that they had:
these show whether a restored stream has lost anything that was signed.`,
		Example: "  ledgerctl cluster create data --node 127.0.0.1:7482",
	}, func(_ context.Context, args []string) error {
		o, err := f.options()
		if err != nil {
			return err
		}
		if err := cmp.Or(f.checkReachable(), f.loaded.problem, f.loaded.damage); err != nil { // until others join
			a.note("ledgerctl: warning: %v", err)
		}
		o.OnIgnored = func(setting string) { a.note("ledgerctl: %s", setting) }
		o.Evidence = a.evidenceOptions()
		if len(o.Evidence.Keys) > 0 && len(o.Evidence.Anchors) == 0 {
			a.note("ledgerctl: without --anchor, nothing shows whether a restored stream has lost signed records")
		}
		n, err := cluster.Create(args[0], o)
		if err != nil {
			return explainAdoption(err, o.Evidence)
		}
		if err := n.LeaveSecret(); err != nil {
			a.note("ledgerctl: a node that joins may need a copy of %s/.cluster/secret: %v", args[0], err)
		}
		a.note("node 1 of a new cluster is in %s: start it with %s", args[0], serveCommand(args[0]))
		return n.Close()
	})
	f.add(cmd.Flags())
	a.addSigning(cmd)
	return cmd
}

// serveCommand returns a command that starts the node in root, and fails if root has lost it.
func serveCommand(root string) string {
	listen, _ := cluster.ListenAddress(root) // it is only for advice
	return fmt.Sprintf("ledgerctl serve %s --node %s", root, cmp.Or(listen, "ADDRESS"))
}

// explainAdoption adds the way out for a restored stream that this node cannot sign.
func explainAdoption(err error, o evidence.Options) error {
	if len(o.Keys) == 0 || !errors.Is(err, evidence.ErrKey) && !errors.Is(err, evidence.ErrTampered) {
		return err
	}
	return &hintedError{err, "if a restore has lost signed records or the old keys, run ledgerctl evidence " +
		"new-generation on each of these streams with this key and the anchors, and then this command again"}
}

func newClusterJoin(a *app) *cobra.Command {
	f, j, wait := &nodeFlags{}, cluster.JoinOptions{}, durationFlag()
	cmd := a.streamVerb(&cobra.Command{
		Use:   "join ROOT --node ADDRESS --member ADDRESS... [flags]",
		Short: "Add a node to a running cluster",
		Long: `Add a node in the empty directory ROOT to a running cluster. Start the node with
ledgerctl serve ROOT --node ADDRESS. It catches up as a learner, and then votes.
--replace removes another node in the same membership change.

While no member responds or leads, the command says so and keeps trying, for
the time of --wait if that is given. It is safe to run it again.`,
		Example: `  ledgerctl cluster join data2 --node 127.0.0.1:7492 --member 127.0.0.1:7482
  ledgerctl cluster join data4 --node 127.0.0.1:7512 --member 127.0.0.1:7482 \
    --replace 2`,
	}, func(ctx context.Context, args []string) error {
		o, err := f.options()
		if err == nil {
			err = f.checkReachable()
		}
		if err != nil {
			return err
		}
		if len(j.Members) == 0 {
			return usagef("--member is required: give the node address of a current member")
		}
		if wait.set() && wait.v <= 0 {
			return usagef("--wait must be longer than 0")
		}
		n, err := a.join(ctx, args[0], j, o, wait.v)
		if own := cluster.CheckTLS(o.TLS, f.address()); errors.Is(err, cluster.ErrTLS) && own != nil &&
			!wording.Mentions(err, own.Error()) {
			return &hintedError{err, own.Error()}
		}
		if err != nil {
			return err
		}
		a.note("node %d of the cluster is in %s: start it with %s", n.Status().Node, args[0], serveCommand(args[0]))
		return n.Close()
	})
	f.add(cmd.Flags())
	cmd.Flags().StringSliceVar(&j.Members, "member", nil, "advertised node `addresses` of current members")
	cmd.Flags().BoolVar(&j.Learner, "learner", false, "stay a non-voting learner until cluster members set promotes it")
	cmd.Flags().Uint64Var(&j.Replaces, "replace", 0, "ID of the `node` to replace after catching up")
	cmd.Flags().Var(wait, "wait", "give up if no member leads within this time")
	return cmd
}

// join is cluster.Join that says what it waits for, and gives up after wait unless that is 0.
func (a *app) join(ctx context.Context, root string, j cluster.JoinOptions, o cluster.Options,
	wait time.Duration) (*cluster.Node, error) {
	waiting := "waiting"
	if wait > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, wait)
		defer cancel()
		waiting = fmt.Sprint("waiting up to ", wait)
	}
	var last error
	said := make(map[string]bool)
	j.OnWait = func(member string, reason error) {
		last = reason
		if !said[member] {
			said[member] = true
			a.note("ledgerctl: %s for the cluster: %s", waiting, oneLine(reason))
		}
	}
	n, err := cluster.Join(ctx, root, j, o)
	if err == nil || !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return n, err
	}
	return nil, &hintedError{fmt.Errorf("could not join within %v: %w", wait, cmp.Or(last, err)),
		"--member takes the --node address of a member whose ledgerctl serve is running, and a quorum must be up"}
}

const serversHelp = `SERVERS lists the cluster's nodes: ledger://HOST:PORT,HOST:PORT,HOST:PORT.`

func newClusterStatus(a *app) *cobra.Command {
	l := &listFlags{}
	cmd := a.verb(&cobra.Command{
		Use:   "status SERVERS [flags]",
		Short: "List a cluster's nodes and their roles",
		Long: `List the nodes of a cluster as the leader sees them. If there is no leader, list
them as the first node to respond sees them, and exit with 1.

lag is the number of log entries that a node lacks, and free_bytes is its free
disk space. applied is the last log entry that is in its streams: a node whose
number stays below the leader's is stalled, for example by a full disk.
release is what a node runs; it is empty if the node does not respond.
cluster_level is the level that ledgerctl cluster upgrade raises.
Connection and TLS failures between nodes are reported on standard error.

` + serversHelp,
		Example: "  ledgerctl cluster status ledger://127.0.0.1:7481",
		Args:    a.oneStream, ValidArgsFunction: cobra.NoFileCompletions,
	}, func(ctx context.Context, args []string) error { return a.clusterStatus(ctx, args[0], l) })
	l.addFormat(cmd)
	return cmd
}

// clusterStatus prints what the node that leads knows.
func (a *app) clusterStatus(ctx context.Context, servers string, l *listFlags) error {
	at, err := address.Parse(servers)
	if err != nil {
		return err
	}
	best, heard, err := clusterOfAll(ctx, at)
	if best == nil {
		return err
	}
	w := a.listing(l, []listing.Column{{Name: "node", Kind: listing.Exact}, {Name: "role"}, {Name: "state"},
		{Name: "lag", Kind: listing.Number}, {Name: "node_address"}, {Name: "address"},
		{Name: "free_bytes", Kind: listing.Exact}, {Name: "applied", Kind: listing.Exact},
		{Name: "release"}, {Name: "cluster_level", Kind: listing.Number}})
	releases := releasesOf(ctx, at, best, heard)
	var row listing.Row
	err = writeRows(w, &row, best.Members, func(m protocol.Member) {
		row.Uint(m.ID)
		row.Text(best.Role(m))
		state, lag := best.State(m)
		row.Text(state)
		row.UintIf(state == "up", lag)
		row.Text(m.Address)
		row.Text(m.Service)
		row.UintIf(m.Free >= 0, uint64(m.Free))
		if m.Applied != nil {
			row.Uint(*m.Applied)
		} else {
			row.Empty()
		}
		row.Text(releases[m.ID])
		row.UintIf(best.Level > 0, uint64(best.Level))
	})
	if err != nil {
		return err
	}
	for _, m := range best.Members {
		if len(m.Diverged) > 0 {
			a.note("node %d has diverged from the quorum on %s, and serves no reads of it until it is repaired",
				m.ID, strings.Join(m.Diverged, ", "))
		}
	}
	a.noteConnections(best)
	if best.Leader == 0 {
		return errors.New("the cluster has no leader: appends wait until a quorum is up")
	}
	return nil
}

// noteConnections explains why members are down.
func (a *app) noteConnections(c *protocol.Cluster) {
	for _, m := range c.Members {
		if m.Error != "" {
			a.note("node %d cannot connect to node %d: %s", c.Node, m.ID, printable(m.Error))
		}
	}
	if c.Refused != "" {
		a.note("node %d reports a failed %s", c.Node, printable(c.Refused))
	}
}

// printable quotes text that has control characters: it may come from a stranger's certificate.
func printable(text string) string {
	if strings.ContainsFunc(text, unicode.IsControl) {
		return strconv.Quote(text)
	}
	return text
}

// clusterOfAll asks all servers at once, and returns what the one that leads says, or else the first
// one. Servers that don't answer are waited for only as long as nobody says that he leads. heard has all answers.
func clusterOfAll(ctx context.Context, at address.Servers) (best *protocol.Cluster, heard []*protocol.Cluster, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		now *protocol.Cluster
		err error
	}
	servers := at.Nodes
	answers := make(chan answer, len(servers))
	for _, one := range servers {
		go func() {
			at := at
			at.Nodes = []string{one}
			now, err := clusterOfOne(ctx, at)
			answers <- answer{now, err}
		}()
	}
	var late <-chan time.Time
	for range servers {
		select {
		case a := <-answers:
			err = errors.Join(err, a.err)
			if a.now == nil {
				continue
			}
			heard = append(heard, a.now)
			leads := a.now.Leader == a.now.Node
			if best == nil || leads && a.now.Term >= best.Term {
				best = a.now
			}
			if leads && late == nil { // another one may lead since, and this one not know it yet
				late = time.After(clusterLate)
			}
		case <-late:
			return best, heard, nil
		}
	}
	if best != nil && len(servers) > 1 { // a single address asks for that node's own view
		best = askUnlistedLeader(ctx, servers, best)
	}
	return best, heard, errors.Join(err, ctx.Err())
}

// askUnlistedLeader returns the view of a leader that has moved or joined, and otherwise the one that is known.
func askUnlistedLeader(ctx context.Context, asked []string, known *protocol.Cluster) *protocol.Cluster {
	i := slices.IndexFunc(known.Members, func(m protocol.Member) bool { return m.ID == known.Leader })
	if i < 0 || known.Leader == known.Node {
		return known
	}
	service := known.Members[i].Service
	at, err := address.Parse("ledger://" + service)
	if err != nil || service == "" || slices.Contains(asked, service) {
		return known
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	now, err := clusterOfOne(ctx, at)
	if err != nil || now.ID != known.ID {
		return known
	}
	return now
}

// clusterLate is how long others may take after the one that leads has answered.
const clusterLate = 300 * time.Millisecond

// clusterOfOne asks one server.
func clusterOfOne(ctx context.Context, at address.Servers) (*protocol.Cluster, error) {
	c, err := at.Dial(ctx, client.Options{})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	now, err := c.Cluster(ctx)
	if err == nil && now == nil {
		err = usagef("%s is not a cluster node", at.Nodes[0])
	}
	return now, err
}

func nodeNumber(args []string) (uint64, error) {
	if len(args) < 2 {
		return 0, nil
	}
	n, err := strconv.ParseUint(args[1], 10, 64)
	if err != nil || n == 0 {
		return 0, usagef("%q is not a node ID; ledgerctl cluster status lists them", args[1])
	}
	return n, nil
}

// manage has a cluster make a change. If servers names only followers, it connects to their leader.
func (a *app) manage(ctx context.Context, servers string, do protocol.Change) (*protocol.Cluster, error) {
	at, err := address.Parse(servers)
	if err != nil {
		return nil, err
	}
	now, err := manageAt(ctx, at, do)
	leader, ok := errors.AsType[*wire.LeaderError](err)
	if !ok || leader.Service == "" || slices.Contains(at.Nodes, leader.Service) {
		return now, err
	}
	at.Nodes = append([]string{leader.Service}, at.Nodes...)
	if now, err = manageAt(ctx, at, do); err != nil {
		err = fmt.Errorf("the leader is at %s: %w", leader.Service, err)
	}
	return now, err
}

func manageAt(ctx context.Context, at address.Servers, do protocol.Change) (*protocol.Cluster, error) {
	c, err := at.Dial(ctx, client.Options{})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Manage(ctx, do)
}

func newClusterRecover(a *app) *cobra.Command {
	var yes bool
	cmd := a.streamVerb(&cobra.Command{
		Use:   "recover ROOT [flags]",
		Short: "Recover from one node after permanent loss of the quorum",
		Long: `Turn the stopped node in ROOT into the only node of a new cluster. This is the
last resort after a majority of the nodes is permanently lost. Records that only
the lost nodes had are lost, even if they were acknowledged.

Choose the most up-to-date node. Do not restart the other surviving nodes with
their data: empty their directories and join them to the new cluster.`,
		Example: "  ledgerctl cluster recover data",
	}, func(_ context.Context, args []string) error {
		if !yes && (!a.inTerminal || !a.ask("discard records that only other nodes have, and continue with %s alone?",
			args[0])) {
			return &hintedError{errDeclined, "pass --yes to confirm that the quorum is permanently lost"}
		}
		if err := cluster.RecoverAlone(args[0]); err != nil {
			return err
		}
		a.note("%s is the only node of a new cluster: start it with %s", args[0], serveCommand(args[0]))
		return nil
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}
