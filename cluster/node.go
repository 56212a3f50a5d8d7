package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/cluster/internal/transport"
	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
)

// A Node is one of a cluster's machines, and its copy of the streams. Its methods may be called
// from any number of goroutines.
type Node struct {
	fsys   disk.FS
	root   string
	o      Options
	lock   interface{ Close() error }
	id     identity
	net    *transport.Transport
	roles  roles
	spaces spaces
	urls   urls
	ctx    context.Context // ends with Close, or a failure
	stop   context.CancelFunc
	done   sync.WaitGroup

	secret nodeSecret

	sessions sessions

	markOutdated sync.Once // see screen

	naming turnLock // held while a new name is checked and logged; see withName

	level      atomic.Uint32 // of the format
	reserving  sync.Mutex    // see learnUnused
	healed     healed
	cuts       cuts // takeOvers' own
	offers     chan offered
	membership atomic.Pointer[state.Members]
	age        age
	events     events
	expiry     atomic.Int64 // of the certificate, in Unix seconds; 0 if unknown

	onAppend atomic.Pointer[func()]              // see internalAPI.OnAppend
	onSync   atomic.Pointer[func(time.Duration)] // see internalAPI.OnSync

	mu     sync.Mutex
	engine *engine // nil while the node takes over a checkpoint
	last   *engine // the newest that there was
	next   chan struct{}
	roused chan struct{} // holds one: who leads has changed, and with it what the clock is for
	err    error         // why the node stopped
	closed bool

	evidence tamperEvidence
	tiers    tiering
	backups  backups
	kept     keptStates
}

// A nodeView is the part of a Node that tamperEvidence and tiering both use. The engines that it returns are
// theirs to use too, but not engine.n.
type nodeView interface {
	ID() uint64
	Leader() Leadership
	Barrier(ctx context.Context) error
	call(ctx context.Context, to uint64, r question, w io.Writer) error
	led(ctx context.Context) role
	leaderError() error
	leading(ctx context.Context) (*engine, error)
	lookup(ctx context.Context, name string) (*engine, *listed, error)
	newest() *engine
	requireLevel(ctx context.Context, level uint32, feature string) error
}

// Create begins a cluster: this node is its only member. Others come with Join. The directory
// root is made if it isn't there. Its streams and sets become the cluster's, with their consumers,
// producers and dictionaries; there is no way back but a Backup. One with times of
// appending, or retention by the time of writing is refused before any is changed. Errors:
// ErrExists, ErrOption, stream.ErrOption, stream.ErrLocked.
func Create(root string, o Options) (*Node, error) { return createOn(disk.OS(), root, o) }

func createOn(fsys disk.FS, root string, o Options) (*Node, error) {
	o = o.withDefaults()
	if err := o.validate(); err != nil {
		return nil, err
	}
	if err := prepare(fsys, root); err != nil {
		return nil, err
	}
	id := identity{Version: 1, Cluster: randomID(), Node: 1, Token: randomID(), Address: o.address()}
	// Others must take over this checkpoint: the log before it doesn't exist.
	first := &state.State{Index: genesis, Term: 1, Level: o.level, Members: state.Members{Cluster: id.Cluster, NextID: 2,
		All:  []state.Member{{ID: 1, Address: id.Address, Token: id.Token, Service: o.Service, Level: o.level}},
		Conf: state.Conf{Voters: []uint64{1}}}}
	ignored := localSettings(fsys, root)
	err := auditAdoption(fsys, root, o.Evidence)
	if err == nil {
		err = adopt(fsys, root, first)
	}
	if err != nil {
		return nil, fmt.Errorf("cluster: create %s: %w", root, err)
	}
	for _, text := range ignored {
		o.Logger.Warn(text)
		if o.OnIgnored != nil {
			o.OnIgnored(text)
		}
	}
	b, err := first.Encode()
	if err == nil {
		err = writeCheckpoint(fsys, root, b)
	}
	if err == nil {
		err = createSecret(fsys, root, o)
	}
	if err == nil {
		err = id.write(fsys, root) // last: without it there is no node
	}
	if err != nil {
		return nil, fmt.Errorf("cluster: create %s: %w", root, err)
	}
	return openOn(fsys, root, o)
}

// genesis is the index of a cluster's first checkpoint.
const genesis = 2

func (o Options) address() string {
	switch {
	case o.Advertise != "":
		return o.Advertise
	case o.Listener != nil:
		return o.Listener.Addr().String()
	}
	return o.Listen
}

// Open goes on with the node in root. When it returns, what its disk has is being applied; the
// node may not know who leads yet: see Lead and Barrier. Streams that are damaged or gone are
// fetched from the other nodes first, in the background. Errors: ErrNoCluster, ErrOption,
// ErrDuplicate, stream.ErrLocked, stream.ErrCorrupt.
func Open(root string, o Options) (*Node, error) { return openOn(disk.OS(), root, o) }

func openOn(fsys disk.FS, root string, o Options) (*Node, error) {
	o = o.withDefaults()
	if err := o.validate(); err != nil {
		return nil, err
	}
	id, err := readIdentity(fsys, root)
	if err != nil {
		return nil, err
	}
	lock, err := fsys.Lock(filepath.Join(root, nodeDir))
	if err != nil {
		return nil, fmt.Errorf("cluster: open %s: %w", root, err)
	}
	o.foldsCase = foldsCase(fsys, root)
	previous := id.Address
	id.Address = o.address()
	n := &Node{fsys: fsys, root: root, o: o, lock: lock, id: id, next: make(chan struct{}), roused: make(chan struct{}, 1),
		offers: make(chan offered, 1), naming: make(turnLock, 1)}
	n.ctx, n.stop = context.WithCancel(context.Background())
	n.evidence = tamperEvidence{node: n, o: &n.o, fsys: fsys, roles: &n.roles, level: &n.level,
		replaced: &n.healed.replaced, readOptions: n.tiers.readOptions}
	n.tiers = tiering{node: n, o: &n.o, fsys: fsys, roles: &n.roles, level: &n.level, cluster: id.Cluster,
		ctx: n.ctx, done: &n.done, kept: &n.kept}
	n.kept = keptStates{node: n, log: o.Logger, failures: map[[16]byte]carryFailures{}}
	n.kept.carrier.Remote = n.tiers.remoteOf
	n.backups = backups{node: n, fsys: fsys}
	n.secret.n = n
	err = n.secret.load()
	if err == nil {
		err = n.start(previous)
	}
	if err != nil {
		n.secret.withdraw()
		n.stop()
		_ = lock.Close()
		return nil, fmt.Errorf("cluster: open %s: %w", root, err)
	}
	warnUnreplicated(fsys, root, o.Logger)
	return n, nil
}

func (n *Node) start(previous string) error {
	if err := checkNotOutdated(n.fsys, n.root, n.id); err != nil {
		return err
	}
	saved, err := readAddresses(n.fsys, n.root)
	if err != nil {
		return err
	}
	l := n.o.Listener
	if l == nil {
		descriptors.Reserve()
		if l, err = net.Listen("tcp", n.o.Listen); err != nil {
			return err
		}
	}
	if free, err := n.fsys.Free(n.root); err == nil {
		n.spaces.set(n.id.Node, free)
	}
	n.roles.start(n.ctx, &n.done, n.o.OnLeadership)
	n.secret.mu.Lock() // a connection may change the secret at once, which needs n.net
	n.net = transport.Start(n.identity(), n.transport(l, n.seeds(saved)))
	n.secret.mu.Unlock()
	n.noteExpiry(n.o.TLS)
	var e *engine
	if err = n.saveAddresses(previous, saved); err == nil {
		e, err = n.newEngine()
	}
	switch {
	case err == nil:
		n.install(e)
	case errors.Is(err, replica.ErrBehind) && n.hasPeers():
		n.done.Go(func() { n.repair(err) })
	default:
		n.stop()
		return errors.Join(err, n.net.Close())
	}
	n.done.Go(n.tick)
	n.done.Go(n.takeOvers)
	n.done.Go(n.keepAge)
	n.done.Go(n.watch)
	n.done.Go(n.serveRequests)
	n.done.Go(n.secret.issueWhenLeading)
	return nil
}

func (n *Node) identity() transport.Identity {
	return transport.Identity{Cluster: n.id.Cluster, Node: n.id.Node, Address: n.id.Address,
		Incarnation: rand.Uint64()}
}

// install makes an engine the node's. What the last one knew of the leader doesn't hold any more.
func (n *Node) install(e *engine) {
	e.mu.Lock()
	n.roles.set(e.role())
	e.mu.Unlock()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.engine, n.last = e, e
	close(n.next)
	n.next = make(chan struct{})
}

// running returns the engine without waiting, or nil while there is none.
func (n *Node) running() *engine {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.engine
}

// newest returns the last engine that there was, which may have ended, or nil before the first one.
func (n *Node) newest() *engine {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.last
}

// current returns the engine, or why there is none. It waits for one that is about to be.
func (n *Node) current(ctx context.Context) (*engine, error) {
	var late <-chan time.Time
	for {
		n.mu.Lock()
		e, next, err := n.engine, n.next, n.err
		if err != nil || n.closed {
			e, err = nil, errors.Join(ErrClosed, err)
		}
		n.mu.Unlock()
		if err != nil || e != nil {
			return e, err
		}
		if late == nil && wait.IsForClient(ctx) {
			late = time.After(stallTime)
		}
		select {
		case <-next:
		case <-n.ctx.Done():
		case <-late:
			return nil, fmt.Errorf("%w while node %d fetches a checkpoint", errStalled, n.id.Node)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// fail ends the node for good.
func (n *Node) fail(err error) {
	n.mu.Lock()
	first := n.err == nil && !n.closed
	if first {
		n.err = err
	}
	n.mu.Unlock()
	if first {
		n.o.Logger.Error("the node stops", "err", err)
		n.stop()
	}
}

// Done is closed when the node has stopped, by Close or because it can't go on: see Err.
func (n *Node) Done() <-chan struct{} { return n.ctx.Done() }

// Err returns why the node has stopped by itself, or nil: a disk that failed, ErrRemoved. The
// node is to be closed, and may be opened again.
func (n *Node) Err() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.err
}

// Close stops the node and closes its streams; snapshots live on. Appends that are under way
// end with ErrUnknown. If the node leads, hand over first (Transfer), and nobody waits for an
// election.
func (n *Node) Close() error {
	n.evidence.signBeforeClose()
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		return ErrClosed
	}
	n.closed = true
	n.mu.Unlock()
	n.stop()
	err := n.net.Close()
	n.secret.withdraw()
	n.done.Wait()
	e := n.running() // a take-over may have ended with another one meanwhile
	if e != nil {
		err = errors.Join(err, e.close(true))
	}
	return errors.Join(err, n.tiers.closeBuckets(func([16]byte) bool { return true }), n.lock.Close())
}
