package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

func withTier(o *Options) {
	o.Tier = tier.ServeCluster(tier.Options{Patience: -1})
	o.tierEvery, o.tailUnit = 40*time.Millisecond, 10*time.Millisecond
}

var keepOne = retention.Policy{KeepRecords: 1}

func (b *bench) dirBucket() tier.Settings {
	return tier.Settings{URL: "file://" + b.t.TempDir(), NoTails: true}
}

// atLeader retries f until the node that it runs on stays the leader.
func (b *bench) atLeader(f func(*Node) error) (err error) {
	b.t.Helper()
	b.await("a leader responds", func() bool {
		err = f(b.leader())
		return !errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrUnknown)
	})
	return err
}

// tieredOrders creates a stream with a bucket, and 200 records in three sealed segments and an active one.
func (b *bench) tieredOrders(s tier.Settings) {
	b.t.Helper()
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	b.append("orders", 1, records(0, 100))
	b.append("orders", 2, records(100, 100))
	b.ok(b.atLeader(func(n *Node) error { return tierAPI.SetTier(b.ctx, n, "orders", s.String()) }))
}

func (b *bench) keep(name string, p retention.Policy) {
	b.t.Helper()
	b.ok(b.atLeader(func(n *Node) error { return n.SetRetention(b.ctx, name, p, "") }))
}

func (b *bench) hasFile(node int, name string, first uint64) bool {
	_, err := os.Stat(filepath.Join(partition.Path(b.dirs[node], name), segment.Name(first)))
	return err == nil
}

func (b *bench) awaitDropped(name string, first uint64) {
	b.t.Helper()
	for i, n := range b.nodes {
		b.await("a segment leaves the disk", func() bool {
			if n == nil || n.Barrier(b.ctx) != nil {
				return n == nil
			}
			stats := n.TierStats(name) // the file is also absent before it is sealed
			return stats != nil && uint64(stats.EndSeq) > first && !b.hasFile(i, name, first)
		})
	}
}

func (b *bench) awaitStats(n *Node, what string, done func(stream.TierStats) bool) {
	b.t.Helper()
	b.await(what, func() bool {
		s := n.TierStats("orders")
		return s != nil && done(*s)
	})
}

func upTo(n int) (values []int) {
	for v := range n {
		values = append(values, v)
	}
	return values
}

// restore restores a bucket's only stream to dir.
func (b *bench) restore(s tier.Settings, dir string) tier.RestoreReport {
	b.t.Helper()
	store, err := bucket.Open(s.URL, s.Options)
	b.ok(err)
	streams, err := tier.Streams(b.ctx, store, tier.Options{})
	b.ok(err)
	b.equal(len(streams), 1)
	r, err := tier.Restore(b.ctx, store, streams[0].ID, dir, tier.Options{})
	b.ok(err)
	return r
}

func TestTierServesHistoryOnEveryNode(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 3, nil, withTier)
	s := b.dirBucket()
	b.tieredOrders(s)
	b.keep("orders", keepOne)
	b.awaitDropped("orders", 128)

	// A node joins while the bucket is unreadable, and fetches only the local part.
	dir := s.URL[len("file://"):]
	b.ok(os.Rename(dir, dir+".away"))
	late := b.learner()
	b.equal(b.hasFile(late, "orders", 0), false)
	b.awaitStats(b.nodes[late], "the node reports the bucket", func(s stream.TierStats) bool { return s.Failures > 0 })
	b.ok(os.Rename(dir+".away", dir))

	b.stop(1)
	b.start(1)
	for _, n := range b.nodes {
		b.ok(n.Barrier(b.ctx))
		b.equal(b.values(n, "orders"), upTo(200))
		b.equal(n.TierStats("orders").EndSeq, stream.Seq(192))
		for batch, err := range n.Tail(b.ctx, "orders", 0) {
			b.ok(err)
			b.equal(batch.First(), stream.Seq(0))
			break
		}
	}
}

func TestTierOutageKeepsRecords(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 3, nil, withTier)
	s := b.dirBucket()
	b.tieredOrders(s)
	b.keep("orders", keepOne)
	b.awaitDropped("orders", 128)
	dir := s.URL[len("file://"):]
	b.ok(errors.Join(os.Rename(dir, dir+".away"), os.WriteFile(dir, nil, 0o600)))
	b.append("orders", 3, records(200, 100))
	for i, n := range b.nodes {
		b.awaitStats(n, "every node reports the outage", func(s stream.TierStats) bool {
			return s.Failures > 0 && !s.Waiting.IsZero()
		})
		b.equal(b.hasFile(i, "orders", 192), true)
	}
	dropped, err := b.leader().Retain(b.ctx, "orders", keepOne, false, "")
	b.ok(err)
	b.equal(len(dropped), 0)

	b.ok(errors.Join(os.Remove(dir), os.Rename(dir+".away", dir)))
	b.awaitDropped("orders", 192)
	b.equal(b.values(b.leader(), "orders"), upTo(300))
	b.equal(b.leader().TierStats("orders").Waiting.IsZero(), true)
}

// An empty bucket under the same URL, such as a path that is not mounted on this node, is not started afresh.
func TestTierRefusesAnEmptyBucket(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	s := b.dirBucket()
	b.tieredOrders(s)
	b.keep("orders", keepOne)
	b.awaitDropped("orders", 128)
	b.stop(0)
	dir := s.URL[len("file://"):]
	b.ok(errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o750)))
	b.start(0)
	b.append("orders", 3, records(200, 100))
	_, err := tierAPI.UploadTier(b.ctx, b.leader(), "orders")
	b.is(err, stream.ErrCorrupt)
	b.equal(b.hasFile(0, "orders", 192), true)
}

func TestTierRestoreToNewCluster(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	old := newBenchWith(t, 1, nil, withTier)
	s := old.dirBucket()
	s.TailSeconds = 5
	old.tieredOrders(s)
	_, err := old.leader().learn(old.ctx, "orders", "n", "AAPL")
	old.ok(err)
	old.append("orders", 3, records(200, 10))
	old.awaitStats(old.leader(), "the tail is uploaded", func(s stream.TierStats) bool { return s.SafeSeq == 210 })

	b := newBenchWith(t, 0, nil, withTier)
	dir := filepath.Join(b.root, "node0", "orders")
	b.equal(b.restore(s, dir).End, stream.Seq(210))
	b.equal(b.info(dir).Durability, stream.Commit)
	b.join()
	b.append("orders", 3, records(200, 10)) // a retry
	b.equal(b.values(b.leader(), "orders"), upTo(210))
	d, err := b.leader().Dictionary(b.ctx, "orders")
	b.ok(err)
	b.equal(d.Texts()["n"][199:], []string{"AAPL"}) // records hold the lower codes

	_, err = RequestTier(b.ctx, dir, TierRequest{Action: UploadTier})
	b.is(err, tier.ErrFenced)
	b.awaitStats(b.leader(), "it reports being fenced", func(s stream.TierStats) bool { return s.Fenced })
	b.ok(tierAPI.AdoptTier(b.ctx, b.leader(), "orders"))
	r, err := tierAPI.UploadTier(b.ctx, b.leader(), "orders")
	b.ok(err)
	b.equal(r.End, uint64(210))

	old.awaitStats(old.leader(), "the old cluster is fenced", func(s stream.TierStats) bool { return s.Fenced })
	_, err = old.leader().Retain(old.ctx, "orders", keepOne, false, "")
	old.is(err, tier.ErrFenced)
	old.equal(old.hasFile(0, "orders", 0), true)
}

func TestTierRecoverAlone(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 3, nil, withTier)
	b.tieredOrders(b.dirBucket())
	b.awaitStats(b.nodes[2], "it is uploaded", func(s stream.TierStats) bool { return s.EndSeq == 192 })
	b.stop(2)
	b.append("orders", 3, records(200, 100))
	for _, n := range b.nodes[:2] {
		b.awaitStats(n, "more is uploaded", func(s stream.TierStats) bool { return s.EndSeq == 256 })
	}
	b.stop(0)
	b.stop(1)
	for _, c := range []struct {
		node int
		want error
	}{{2, tier.ErrForked}, {0, nil}} {
		b.ok(RecoverAlone(b.dirs[c.node]))
		b.start(c.node)
		_, err := tierAPI.UploadTier(b.ctx, b.leader(), "orders")
		b.is(err, tier.ErrFenced)
		b.is(tierAPI.AdoptTier(b.ctx, b.leader(), "orders"), c.want)
		b.stop(c.node)
	}
}

func TestTierOfAnAdoptedStream(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 0, nil, withTier)
	dir, s := filepath.Join(b.root, "node0", "orders"), b.dirBucket()
	st, err := stream.Create(dir, stream.Options{Schema: orders, Capacity: 64, Tier: tier.Attend(tier.Options{})})
	b.ok(err)
	_, err = st.Alter(stream.Change{Tier: new(s.String())})
	b.ok(err)
	_, _, err = st.Append(records(0, 100))
	b.ok(errors.Join(err, st.Seal()))
	local, _, err := tier.OpenStream(dir, tier.Options{})
	b.ok(err)
	_, err = local.Upload(b.ctx)
	b.ok(err)
	_, err = st.Retain(keepOne, false)
	b.ok(errors.Join(err, st.Close()))

	b.join()
	b.learner()
	b.append("orders", 1, records(100, 100))
	b.keep("orders", keepOne)
	b.awaitDropped("orders", 100)
	b.equal(b.values(b.nodes[1], "orders"), upTo(200))

	// Another process may read the bucket through a node's directory, but only the leader uploads.
	outside, _, err := tier.OpenStream(filepath.Join(b.dirs[1], "orders"), tier.Options{})
	b.ok(err)
	b.ok(outside.CheckOwner(b.ctx))
	_, err = outside.Upload(b.ctx)
	b.is(err, stream.ErrReplicated)
	_, err = outside.Expire(b.ctx, tier.ExpireOptions{Before: 1 << 62})
	b.is(err, stream.ErrReplicated)
	b.is(outside.Adopt(b.ctx), stream.ErrReplicated)
}

func TestTierOfASet(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	s, follower := b.dirBucket(), b.learner()
	n := b.leader()
	b.ok(n.CreatePartitions(b.ctx, "set", smallOrders, 2, "n"))
	b.is(tierAPI.SetTier(b.ctx, n, "set@1", s.String()), stream.ErrOption)
	b.ok(b.nodes[follower].Barrier(b.ctx))
	_, err := RequestTier(b.ctx, filepath.Join(b.dirs[follower], "set"),
		TierRequest{Action: SetTier, Settings: s.String()})
	b.ok(err)
	b.keep("set", keepOne)
	b.ok(n.Grow(b.ctx, "set", 3, ""))
	for p := range 3 {
		recs, _ := routed(p, 3)
		b.append(partition.Name("set", p), 1, recs)
		b.seal(partition.Name("set", p))
		b.append(partition.Name("set", p), 2, recs[:orders.Width()])
	}
	for p := range 3 {
		b.awaitDropped(partition.Name("set", p), 0)
		_, values := routed(p, 3)
		b.equal(b.values(b.nodes[follower], partition.Name("set", p)), append(values, values[0]))
	}
	store, err := bucket.Open(s.URL, s.Options)
	b.ok(err)
	streams, err := tier.Streams(b.ctx, store, tier.Options{})
	b.ok(err)
	sets := tier.Sets(streams)
	b.equal([]any{len(sets), sets[0].Name, sets[0].Layout.Partitions, len(sets[0].Members)}, []any{1, "set", 3, 3})
}

func (b *bench) job(n *Node) *tierJob {
	b.t.Helper()
	e, err := n.current(b.ctx)
	b.ok(err)
	j, err := n.tiers.job(e, e.catalog.find("orders"))
	b.ok(err)
	return j
}

// A leader that was paused resumes with the state and the settings that it had before.
func TestTierIgnoresAPausedLeader(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	s := b.dirBucket()
	b.tieredOrders(s)
	n := b.leader()
	_, err := n.learn(b.ctx, "orders", "n", "AAPL")
	b.ok(err)
	paused := b.job(n)
	cut, err := paused.cut(b.ctx)
	b.ok(err)
	defer func() { b.ok(cut.Snapshot.Close()) }()
	floor, err := func() (uint64, error) {
		if _, err := tierAPI.UploadTier(b.ctx, n, "orders"); err != nil {
			return 0, err
		}
		return paused.bucket.Expirable(b.ctx, paused.target(), 1)
	}()
	b.ok(err)
	b.equal(floor, uint64(192))

	_, err = n.learn(b.ctx, "orders", "n", "MSFT")
	b.ok(err)
	s.KeepDays = 100 * 365
	b.ok(tierAPI.SetTier(b.ctx, n, "orders", s.String()))
	_, err = tierAPI.UploadTier(b.ctx, n, "orders")
	b.ok(err)

	stale := n.o.Tier.Open(filepath.Join(b.dirs[0], "orders"), n.id.Cluster, n.tiers.paceUpload)
	defer func() { b.ok(stale.Close()) }()
	_, err = stale.Upload(b.ctx, cut)
	b.is(err, tierapi.ErrBehind)
	_, err = stale.ShipTail(b.ctx, cut)
	b.is(err, tierapi.ErrBehind)
	_, err = paused.expire(b.ctx, 1)
	b.is(err, state.ErrTierChanged)

	dir := filepath.Join(t.TempDir(), "orders")
	r := b.restore(s, dir)
	b.equal([]stream.Seq{r.First, r.End}, []stream.Seq{0, 192})
	d, err := dictionarytest.Open(dir)
	b.ok(err)
	b.equal(d.Texts()["n"][199:], []string{"AAPL", "MSFT"}) // records hold the lower codes
	b.equal(b.info(dir).Tier, s.String())

	expired, err := tierAPI.ExpireTier(b.ctx, n, "orders", 1)
	b.ok(err)
	b.equal([]uint64{uint64(expired.Segments), expired.First}, []uint64{3, 192})
}

// Deleted and archived ranges keep their reasons, whatever the settings are when a node applies them.
func TestTierDropsKeepTheirReason(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	away := b.learner()
	n := b.leader()
	b.ok(n.Create(b.ctx, "orders", smallOrders))
	b.append("orders", 1, records(0, 100))
	b.append("orders", 2, records(100, 100))
	b.ok(b.nodes[away].Barrier(b.ctx))
	b.stop(away)
	retain := func(records uint64) {
		dropped, err := n.Retain(b.ctx, "orders", retention.Policy{KeepRecords: records}, false, "")
		b.ok(err)
		b.equal(len(dropped), 1)
	}
	retain(136)
	b.ok(tierAPI.SetTier(b.ctx, n, "orders", b.dirBucket().String()))
	_, err := tierAPI.UploadTier(b.ctx, n, "orders")
	b.ok(err)
	retain(72)
	b.ok(tierAPI.SetTier(b.ctx, n, "orders", ""))
	retain(1)
	b.ok(n.Create(b.ctx, "filler", smallOrders))
	for i := range 60 { // so that the node needs a checkpoint
		b.append("filler", uint64(i+1), records(0, 64))
	}
	b.start(away)
	for _, x := range b.nodes {
		b.ok(x.Barrier(b.ctx))
		snap, err := x.Snapshot(b.ctx, "orders")
		b.ok(err)
		tiered := snap.Tiered()
		b.ok(snap.Close())
		b.equal([]any{len(tiered), tiered[0].From, tiered[0].To}, []any{1, stream.Seq(64), stream.Seq(128)})
	}
}

func TestTierRefusals(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBenchWith(t, 1, nil, func(o *Options) {
		withTier(o)
		o.level = state.LevelSessions
	})
	s := b.dirBucket().String()
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	b.append("orders", 1, records(0, 100))
	b.is(tierAPI.SetTier(b.ctx, b.leader(), "orders", s), ErrLevel)
	b.stop(0)
	dir := filepath.Join(b.dirs[0], "orders")
	_, err := RequestTier(b.ctx, dir, TierRequest{Action: SetTier, Settings: s})
	b.is(err, ErrClosed)

	b.o.level = 0
	b.start(0)
	b.await("the level rises", func() bool {
		_, err := b.leader().RaiseLevel(b.ctx)
		return err == nil
	})
	for _, r := range []TierRequest{{Action: "unknown"}, {Action: UploadTier}, {Action: ExpireTier},
		{Action: SetTier, Settings: "{"}, {Action: SetTier, Settings: `{"url":"ftp://x"}`}} {
		_, err := RequestTier(b.ctx, dir, r)
		b.is(err, stream.ErrOption)
	}
	b.ok(tierAPI.SetTier(b.ctx, b.leader(), "orders", s))
	left, err := filepath.Glob(filepath.Join(b.dirs[0], metafile.NodeDir, "tier-*"))
	b.ok(err)
	b.equal(len(left), 0)

	// The log refuses a drop that the bucket has not confirmed, from any proposer.
	j := b.job(b.leader())
	for d, want := range map[state.Dropped]error{
		{To: 64}: state.ErrTierChanged, {To: 64, Tier: 2}: state.ErrTierChanged,
		{To: 100, Tier: 1}: state.ErrNotUploaded,
	} {
		b.is(j.e.simpleJSON(b.ctx, "orders", command.Command{Kind: command.Drop, Stream: j.l.number}, d), want)
	}

	b.stop(0)
	b.o.Tier = nil
	b.start(0)
	b.is(tierAPI.SetTier(b.ctx, b.leader(), "orders", s), stream.ErrOption)
	b.awaitStats(b.leader(), "it reports that it cannot upload", func(s stream.TierStats) bool { return s.Failures > 0 })
	b.append("orders", 2, records(100, 100))
	_, err = b.leader().Retain(b.ctx, "orders", keepOne, false, "")
	b.is(err, stream.ErrOption)
}

func TestTierNeedsAQuorumOfChecksums(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 3, nil, withTier)
	b.tieredOrders(b.dirBucket())
	for _, n := range b.nodes {
		b.awaitStats(n, "it is uploaded", func(s stream.TierStats) bool { return s.EndSeq == 192 })
	}
	j := b.job(b.leader())
	h, _ := j.e.store.Next(j.l.number, 0)
	other := h
	other.CRC++
	check := func(ctx context.Context) []bool {
		p := quorumPoll{j: j}
		return []bool{p.agreed(ctx, h), p.agreed(ctx, other)}
	}
	b.equal(check(b.ctx), []bool{true, false})

	// The state has forgotten the checksums, as it does for the oldest of many files.
	b.await("all have reported", func() (all bool) {
		b.ok(j.inState(b.ctx, func(_ *state.State, st *state.Stream) {
			all = len(st.Marks) == 3 && !slices.ContainsFunc(st.Marks, func(m state.Mark) bool { return m.End < 192 })
		}))
		return all
	})
	b.ok(j.inState(b.ctx, func(_ *state.State, st *state.Stream) {
		marks := st.Marks
		st.ForgetSums()
		st.Marks = marks
	}))
	b.equal(check(b.ctx), []bool{true, false})
}

func TestTierRepairsALostRoot(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for _, lost := range []string{"root/*", "*"} {
		b := newBenchWith(t, 1, nil, withTier)
		s, follower := b.dirBucket(), b.learner()
		b.tieredOrders(s)
		b.keep("orders", keepOne)
		b.awaitDropped("orders", 128)
		b.stop(0)
		paths, err := filepath.Glob(filepath.Join(s.URL[len("file://"):], "*", lost))
		b.ok(err)
		for _, path := range paths {
			if name := filepath.Base(path); name != "segments" && filepath.Base(filepath.Dir(path)) != "catalog" {
				b.ok(os.RemoveAll(path))
			}
		}
		b.start(0)
		b.append("orders", 3, records(200, 100))
		_, err = tierAPI.UploadTier(b.ctx, b.leader(), "orders")
		b.is(err, stream.ErrCorrupt)

		r, err := RequestTier(b.ctx, filepath.Join(b.dirs[follower], "orders"), TierRequest{Action: RepairTier})
		b.ok(err)
		b.equal(r.Relisted, []stream.Range{{From: 0, To: 192}})
		b.awaitDropped("orders", 192)
		b.equal(b.values(b.nodes[follower], "orders"), upTo(300))
		b.equal(b.restore(s, filepath.Join(t.TempDir(), "orders")).End, stream.Seq(256))
	}
}

// A piece of the tail has an older dictionary than the root that was committed after it.
func TestTierTailKeepsTheNewestDictionary(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, withTier)
	s := b.dirBucket()
	b.tieredOrders(s)
	n := b.leader()
	ship := func(j *tierJob) {
		b.ok(j.withCut(b.ctx, func(c tierapi.Cut) error {
			_, err := j.bucket.ShipTail(b.ctx, c)
			return err
		}))
	}
	for _, symbol := range []string{"AAPL", "MSFT"} {
		_, err := n.learn(b.ctx, "orders", "n", symbol)
		b.ok(err)
		_, err = tierAPI.UploadTier(b.ctx, n, "orders")
		b.ok(err)
		ship(b.job(n)) // the second time there are no new records
	}
	dir := filepath.Join(t.TempDir(), "orders")
	b.equal(b.restore(s, dir).End, stream.Seq(200))
	d, err := dictionarytest.Open(dir)
	b.ok(err)
	b.equal(d.Texts()["n"][199:], []string{"AAPL", "MSFT"}) // records hold the lower codes
}
