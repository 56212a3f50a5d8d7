package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"syscall"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/cluster/internal/transport"
	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/errno"
)

// transport is what the node does with what other nodes send.
func (n *Node) transport(l net.Listener, seeds []string) transport.Config {
	return transport.Config{
		Listener: l, TLS: n.o.TLS, MessageBytesMax: messageMax, Receive: n.screen, Serve: n.serve, Dial: n.o.dial,
		Removed:    func(node uint64) bool { return n.members().Removed(node) },
		Expelled:   func() { n.fail(ErrRemoved) },
		Duplicate:  func() { n.fail(ErrDuplicate) },
		Failed:     n.connectionFailed,
		Seeds:      seeds,
		Secret:     n.secret.text,
		Offered:    n.secret.offered,
		OfferInUse: n.secret.requireOffered,
		Lost: func(node uint64, refused bool) {
			e := n.running()
			if e == nil {
				return
			}
			kind := core.Unreachable
			if refused {
				kind = core.Gone
			}
			e.step(core.Input{Reports: []core.Report{{Node: node, Kind: kind}}}, true)
			if refused {
				e.died(node)
			}
		},
	}
}

// isDown reports whether the last attempt to connect found no process at a node's address. A node that starts
// connects to the others, which then try again at once.
func (n *Node) isDown(node uint64) bool {
	return errno.Is(n.net.Link(node).Err, syscall.ECONNREFUSED)
}

// messageMax bounds what another node may send in one piece: an entry with the largest batch, or
// core.Config.MessageBytes of small ones.
const messageMax = BatchBytesMax + 2<<20

// died is called while nobody listens where a node was. If it led, this one tries to lead, without
// waiting for the election's time; those that still hear the leader refuse.
func (e *engine) died(node uint64) {
	e.mu.Lock()
	led := e.lead.Leader == node || e.lead.Leader == 0 && e.dead == node
	if led {
		e.dead = node
		_ = e.stepLocked(core.Input{Dead: node})
	}
	e.mu.Unlock()
	if !led {
		return
	}
	pause(e.n.ctx, rand.N(campaignWithin)) // the others do the same: one of them is to be first
	e.mu.Lock()
	if e.lead.Leader == 0 {
		_ = e.stepLocked(core.Input{Campaign: true})
	}
	e.mu.Unlock()
	signal(e.toWrite)
}

const campaignWithin = 12 * time.Millisecond

// setMembers takes in who the members are, and where.
func (n *Node) setMembers(m state.Members) {
	old := n.membership.Swap(&m)
	if n.net == nil { // RecoverAlone works without the others
		return
	}
	for _, x := range m.All {
		n.net.SetPeer(x.ID, x.Address)
	}
	if old == nil {
		return
	}
	for _, x := range old.All {
		if m.Removed(x.ID) {
			n.net.SetPeer(x.ID, "")
		}
	}
	if m.Removed(n.id.Node) {
		n.fail(ErrRemoved)
	}
}

func (n *Node) members() state.Members {
	if m := n.membership.Load(); m != nil {
		return *m
	}
	return state.Members{}
}

// peers returns the members other than this node.
func (n *Node) peers() []state.Member {
	return slices.DeleteFunc(slices.Clone(n.members().All), func(m state.Member) bool { return m.ID == n.id.Node })
}

func (n *Node) addressOf(node uint64) string {
	if node == n.id.Node {
		return n.id.Address
	}
	return n.net.Address(node)
}

// JoinOptions say how a node joins.
type JoinOptions struct {
	// Members are addresses of some of the cluster's nodes.
	Members []string
	// Learner makes the node a copy that no append waits for, and that votes only when SetVoters
	// says so.
	Learner bool
	// Replaces, if it isn't 0, is the node that leaves for good when this one has caught up and
	// votes, in one step: see SetVoters.
	Replaces uint64
	// OnWait, unless it is nil, is told why an attempt at an address has failed, before Join tries again.
	OnWait func(address string, reason error)

	secret string // that the operator has put in the new directory
}

// Join adds a node with an empty directory to a cluster, and opens it. It begins as a learner,
// fetches what the others have, and votes once it has caught up. If Join fails, or the program
// ends meanwhile, it can be called again: the node gets one id. With another directory it gets a new
// one, and the member that was at its address leaves for good: at once or, if that has a vote, when
// this one votes. Errors: ErrExists, ErrOption, ErrTLS, ctx's, and why the last of the members
// refused, such as ErrMember while another node is up at the address.
func Join(ctx context.Context, root string, j JoinOptions, o Options) (*Node, error) {
	return joinOn(ctx, disk.OS(), root, j, o)
}

func joinOn(ctx context.Context, fsys disk.FS, root string, j JoinOptions, o Options) (_ *Node, failure error) {
	if err := o.withDefaults().validate(); err != nil {
		return nil, err
	}
	if j.Learner && j.Replaces != 0 {
		return nil, fmt.Errorf("%w: a learner does not vote, so it cannot replace node %d", ErrOption, j.Replaces)
	}
	if err := j.checkMembers(o.address()); err != nil {
		return nil, err
	}
	if err := checkServing(o.TLS, o.address()); err != nil { // no member could reach the node
		return nil, fmt.Errorf("cluster: join: %w", err)
	}
	id, err := readIdentity(fsys, root)
	if errors.Is(err, ErrNoCluster) {
		if err = prepare(fsys, root); err == nil {
			id = identity{Version: 1, Token: randomID(), Address: o.address()}
			err = id.write(fsys, root)
		}
	}
	if err == nil && id.Cluster != "" {
		err = fmt.Errorf("%w: %s has a node", ErrExists, root)
	}
	if err == nil {
		err = checkEmpty(fsys, root)
	}
	if err != nil {
		return nil, err
	}
	id.Address = o.address() // an earlier attempt may have had another one
	if o.Listener == nil {   // an address that can't be had is no member's
		o.Advertise = id.Address
		descriptors.Reserve()
		if o.Listener, err = net.Listen("tcp", o.Listen); err != nil {
			return nil, fmt.Errorf("cluster: join: %w", err)
		}
		defer func() {
			if failure != nil {
				_ = o.Listener.Close()
			}
		}()
	}
	o.foldsCase = foldsCase(fsys, root)
	if j.secret, err = readSecret(fsys, root, secretFile); err != nil {
		return nil, fmt.Errorf("cluster: join: %w", err)
	}
	answer, err := askToJoin(ctx, j, id, o)
	if err == nil && answer.secret != "" {
		err = writeSecret(fsys, root, secretFile, answer.secret)
	}
	if err == nil {
		err = savedAddresses{Joined: j.Members}.write(fsys, root)
	}
	if err == nil {
		id.Cluster, id.Node = answer.Cluster, answer.Node
		err = id.write(fsys, root)
	}
	if err != nil {
		return nil, fmt.Errorf("cluster: join: %w", err)
	}
	return openOn(fsys, root, o)
}

// checkMembers refuses a list in which no address could ever answer.
func (j JoinOptions) checkMembers(own string) error {
	err := errors.New("no member to join")
	for _, address := range j.Members {
		_, _, err = net.SplitHostPort(address)
		if address == own {
			err = fmt.Errorf("%s is the address of the new node, not of a member", address)
		}
		if err == nil {
			return nil
		}
	}
	return fmt.Errorf("%w: %w", ErrOption, err)
}

// checkEmpty refuses a directory with streams: one of the cluster's may get a name that is taken.
func checkEmpty(fsys disk.FS, root string) error {
	names, err := streamsIn(fsys, root)
	if err == nil && len(names) > 0 {
		err = fmt.Errorf("%w: %s has the stream %s; a node joins with an empty directory", ErrExists, root, names[0])
	}
	return err
}

// askToJoin asks one member after the other until the leader has answered.
func askToJoin(ctx context.Context, j JoinOptions, id identity, o Options) (joined, error) {
	var last error
	addresses := j.Members
	rejecting := make(map[string]bool)
	for try := 0; ctx.Err() == nil; try++ {
		address := addresses[try%len(addresses)]
		a, err := ask(ctx, o, j.secret, address, question{Op: opJoin,
			Member: state.Member{Address: id.Address, Token: id.Token, Learner: j.Learner, Replaces: j.Replaces, Service: o.Service,
				Level: o.withDefaults().level, FoldsCase: o.foldsCase}})
		switch {
		case err == nil && a.Cluster != "":
			return a, nil
		case err == nil && a.Refused != "":
			return a, fmt.Errorf("%w: %s", ErrMember, a.Refused)
		case err == nil && a.Level != 0:
			return a, o.withDefaults().knows(a.Level)
		case err == nil && a.Leader != "":
			addresses = append([]string{a.Leader}, j.Members...)
			try = -1
		case errors.Is(err, ErrTLS), errors.Is(err, ErrSecret): // retrying does not help, but another member may
			last = fmt.Errorf("%s: %w", address, err)
			rejecting[address] = true
			if !slices.ContainsFunc(addresses, func(a string) bool { return !rejecting[a] }) ||
				len(addresses) > len(j.Members) && try == 0 { // the leader
				return joined{}, last
			}
		case ctx.Err() != nil: // the attempt was cut short, and the one before says more
			last = cmp.Or(last, fmt.Errorf("%s does not answer", address))
		case err != nil:
			last = fmt.Errorf("member %s: %w", address, err)
		default:
			last = fmt.Errorf("member %s knows no leader that can add a node, as without a quorum", address)
		}
		if j.OnWait != nil && try >= 0 {
			j.OnWait(address, last)
		}
		pause(ctx, o.withDefaults().ElectionTimeout/4)
	}
	return joined{}, errors.Join(ctx.Err(), last)
}

// ask sends a request of a node that has no transport of its own yet.
func ask(ctx context.Context, o Options, secret, address string, r question) (answer joined, err error) {
	b, err := json.Marshal(r)
	if err != nil {
		return answer, err
	}
	out := replica.Buffer{Limit: answerMax}
	find := func(cluster string, node uint64) string {
		answer.secret = findSecret(cluster, node)
		return answer.secret
	}
	config := transport.Config{TLS: o.TLS, Dial: o.dial, Secret: secret, FindSecret: find}
	if err := transport.Ask(ctx, config, address, b, &out); err != nil {
		return answer, err
	}
	err = json.Unmarshal(out.Bytes(), &answer)
	return answer, err
}

// join is a member's answer to a node that wants to be one.
func (n *Node) join(ctx context.Context, m state.Member) (joined, error) {
	e, err := n.leading(ctx)
	if err != nil {
		return joined{Leader: n.Leader().Address}, nil
	}
	members := n.members()
	if old, ok := members.ByToken(m.Token); ok {
		return joined{Cluster: members.Cluster, Node: old.ID}, nil
	}
	if len(members.All) >= nodesMax {
		return joined{Refused: fmt.Sprintf("there are %d nodes", nodesMax)}, nil
	}
	if level := n.level.Load(); m.Knows() < level {
		return joined{Level: level}, nil
	}
	if m.FoldsCase {
		if err := n.look(ctx, (*state.State).CheckSpelling); errors.Is(err, disk.ErrSpelling) {
			return joined{Refused: err.Error()}, nil
		} else if err != nil {
			return joined{}, err
		}
	}
	if m.Replaces != 0 && !slices.Contains(members.Conf.Voters, m.Replaces) {
		return joined{Refused: fmt.Sprintf("node %d is not a voter and cannot be replaced", m.Replaces)}, nil
	}
	if refused, err := e.succeed(ctx, &m); err != nil || refused != "" {
		return joined{Refused: refused}, err
	}
	members = n.members()
	if old, ok := members.ByToken(m.Token); ok { // its last question was answered meanwhile, and nobody heard that
		return joined{Cluster: members.Cluster, Node: old.ID}, nil
	}
	m.ID = members.NextID
	if err := e.change(ctx, pb.ConfChangeAddLearnerNode, m); err != nil {
		return joined{}, err
	}
	if got, ok := n.members().ByToken(m.Token); ok && got.ID == m.ID {
		return joined{Cluster: members.Cluster, Node: m.ID}, nil
	}
	return joined{}, nil // another change got there first: it asks again
}

// succeed lets a node that joins take the place of those that were at its address: only one can be
// there. One without a vote leaves now: its join may have been interrupted, and nobody has its
// directory any more. One with a vote leaves when the new node votes. If a node is there still, refused
// says so.
func (e *engine) succeed(ctx context.Context, m *state.Member) (refused string, err error) {
	there := func(x state.Member) bool { return x.Address == m.Address && x.Token != m.Token }
	if !slices.ContainsFunc(e.n.members().All, there) {
		return "", nil
	}
	// Until then one that has just died counts as up, and one that is up as down where another node led.
	if !e.leadFor(ctx, 3*ticksPerElection/2) {
		return "", cmp.Or(ctx.Err(), ErrNotLeader) // the node asks again
	}
	members := e.n.members()
	for _, old := range members.All {
		switch {
		case !there(old):
		case e.active(old.ID):
			return fmt.Sprintf("node %d is up at %s", old.ID, old.Address), nil
		case slices.Contains(members.Conf.Voters, old.ID):
			m.Replaces = cmp.Or(m.Replaces, old.ID)
		default:
			e.n.o.Logger.Warn("a node is gone: another one joins at its address", "node", old.ID, "address", old.Address)
			if err := e.change(ctx, pb.ConfChangeRemoveNode, state.Member{ID: old.ID}); err != nil {
				return "", err
			}
		}
	}
	return "", nil
}

// active reports whether this node leads and has heard a member of late.
func (e *engine) active(node uint64) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.ContainsFunc(e.core.Members(), func(m core.Member) bool { return m.ID == node && m.Active })
}

// change gets a change of the membership into the log, and waits until it is applied.
func (e *engine) change(ctx context.Context, kind pb.ConfChangeType, m state.Member) error {
	c := &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{single(kind, m.ID)}}
	if kind != pb.ConfChangeRemoveNode {
		b, err := json.Marshal(m)
		if err != nil {
			return err
		}
		c.Context = b
	}
	return e.propose(ctx, c)
}

func single(kind pb.ConfChangeType, node uint64) *pb.ConfChangeSingle {
	return &pb.ConfChangeSingle{Type: kind.Enum(), NodeId: new(node)}
}

func (e *engine) propose(ctx context.Context, c *pb.ConfChangeV2) error {
	e.mu.Lock()
	out := e.stepLocked(core.Input{Proposals: []core.Proposal{{Change: c}}})
	e.mu.Unlock()
	signal(e.toWrite)
	if len(out.Proposed) == 0 {
		return ErrUnknown
	}
	if err := out.Proposed[0].Err; err != nil {
		return refusal(err)
	}
	ctx, cancel := context.WithTimeout(ctx, 20*e.n.o.ElectionTimeout)
	defer cancel()
	if err := e.await(ctx, out.Proposed[0].Index); err != nil {
		return errors.Join(ErrUnknown, err)
	}
	return nil
}

// RemoveMember takes a node out of the cluster. It stops when it hears of it, and its id is never
// given again. Remove one that is alive only after its leadership was handed over; the last
// voter can't be removed. Errors: ErrNotLeader, ErrMember, ErrUnknown.
func (n *Node) RemoveMember(ctx context.Context, node uint64) error {
	e, err := n.leading(ctx)
	if err != nil {
		return err
	}
	m := n.members()
	if _, ok := m.Find(node); !ok || len(m.Conf.Voters) == 1 && m.Conf.Voters[0] == node || node == n.id.Node {
		return fmt.Errorf("%w: node %d can't be removed here", ErrMember, node)
	}
	return n.explain(e.change(ctx, pb.ConfChangeRemoveNode, state.Member{ID: node}))
}
