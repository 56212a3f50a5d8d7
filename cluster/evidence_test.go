package cluster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

var addNote = schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "note", Kind: schema.I64}}}}

// plainOrders makes an unreplicated stream with evidence and 200 records.
func (b *signedBench) plainOrders(dir string, key evidence.Key) evidence.Checkpoint {
	s, err := stream.Create(dir, stream.Options{Schema: orders, Capacity: 150, Durability: stream.Sealed})
	b.ok(err)
	_, _, err = s.Append(records(0, 200))
	b.ok(err)
	c, err := evidence.Enable(b.ctx, s, evidence.Options{Keys: []evidence.Key{key}})
	b.ok(errors.Join(err, s.Close()))
	return c
}

func TestEvidenceSurvivesFailover(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newSignedBench(t, 3, nil)
	b.signedOrders()
	_, err := b.leader().learn(b.ctx, "orders", "n", "AAPL", "MSFT")
	b.ok(err)
	old := b.sign("orders")
	b.equal(old.Size, int64(200))
	b.equal(b.plainOrders(filepath.Join(t.TempDir(), "plain"), b.newKey()).Root, old.Root)
	for _, n := range b.nodes {
		latest, err := b.log(n, "orders").Latest(b.ctx)
		b.ok(err)
		b.equal(latest, old)
	}
	b.equal(b.verifyAll("orders", old).Verified, uint64(200))
	b.equal(len(b.audited("orders", evidence.KindString)), 199+2) // the codes that records hold get placeholders
	_, err = b.log(b.nodes[1], "orders").Checkpoint(b.ctx)
	b.is(err, ErrNotLeader)

	b.lead(1)
	b.stop(0)
	b.write(100)
	b.await("a seal is signed, and a follower shows it", func() bool {
		return b.nodes[2].EvidenceStats("orders").SignedSeq >= 256
	})
	newer := b.sign("orders")
	_, err = newer.Verify(b.public[:1])
	b.is(err, evidence.ErrSignature)
	anchored, err := b.anchor.Latest(b.ctx, newer.Stream)
	b.ok(err)
	b.equal(anchored, newer)

	b.start(0)
	b.equal(b.verifyAll("orders", old, newer).Verified, uint64(300))
	b.verify(b.dirLog(filepath.Join(b.dirs[0], "orders"), evidence.Options{}), old, newer)
	b.awaitSameFile(0, 1)

	b.ok(b.leader().Remove(b.ctx, "orders"))
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	_, err = b.log(b.nodes[0], "orders").Latest(b.ctx)
	b.is(err, evidence.ErrDisabled)
}

func TestEvidenceAuditsAndReachesNewNodes(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newSignedBench(t, 1, nil)
	b.signedOrders()
	n := b.leader()
	old := b.sign("orders")
	b.ok(n.Alter(b.ctx, "orders", 100, "bob"))
	b.ok(n.Pin("orders", [16]byte{}).AlterSchemaWith(b.ctx, addNote, AlterOptions{Principal: "bob"}))
	b.ok(n.Pin("orders", [16]byte{}).AlterSchemaWith(b.ctx, addNote, AlterOptions{Principal: "bob"})) // changes nothing
	b.ok(n.SetRetention(b.ctx, "orders", retention.Policy{KeepRecords: 1 << 20}, "bob"))
	b.is(n.Alter(b.ctx, "orders", -1, "bob"), stream.ErrOption)
	for range 20 { // the log is cut
		b.write(25)
	}
	b.seal("orders")
	dropped, err := n.Retain(b.ctx, "orders", retention.Policy{KeepRecords: 550}, false, "bob")
	b.ok(err)
	b.equal(len(dropped), 2)
	b.equal(b.audited("orders", evidence.KindStart, evidence.KindAlter, evidence.KindDelete, evidence.KindCancelled),
		[]string{"start:alice", "alter:bob", "alter:bob", "alter:bob", "delete:bob"})
	b.equal(len(b.audited("orders", evidence.KindCompleted)), 4)

	e, l, err := n.lookup(b.ctx, "orders")
	b.ok(err)
	for _, kind := range []command.Kind{command.Alter, command.AlterSchema, command.Policy, command.SetTier,
		command.Drop, command.Expire} {
		b.is(e.simple(b.ctx, "orders", command.Command{Kind: kind, Stream: l.number}), state.ErrNotAudited)
	}

	late := b.add(b.newKey())
	b.awaitKeys(b.keys[0][0], b.keys[late][0])
	log := b.log(b.nodes[late], "orders")
	b.equal(b.verify(log, old).Removed[0].Principal, "bob")
	proof, err := log.Prove(b.ctx, 128, old)
	b.ok(err)
	_, err = proof.Check(b.public)
	b.ok(err)
	_, err = log.Prove(b.ctx, 127, old)
	b.is(err, stream.ErrDropped)

	// Lost and corrupt files come from the other node, at a start and while running.
	b.stop(late)
	rot(t, b.evidenceFile(late))
	b.start(late)
	b.awaitSameFile(0, late)
	b.ok(os.RemoveAll(filepath.Dir(b.evidenceFile(late))))
	b.write(10)
	newer := b.sign("orders")
	b.awaitSameFile(0, late)
	b.stop(0)
	b.ok(os.RemoveAll(filepath.Dir(b.evidenceFile(0))))
	b.start(0)
	b.awaitSameFile(0, late)
	b.write(10)
	b.verifyAll("orders", old, newer, b.sign("orders"))

	// Frames that span files reach a node by the log and by a fetch. Files that were never committed are removed.
	var texts []string
	for i := range 5000 {
		texts = append(texts, fmt.Sprintf("%0100d", i))
	}
	_, err = b.leader().learn(b.ctx, "orders", "note", texts...)
	b.ok(err)
	newer = b.sign("orders")
	b.stop(0)
	for node := range 2 {
		b.ok(os.WriteFile(filepath.Join(filepath.Dir(b.evidenceFile(node)), evidencelog.Name(2, 0)), []byte("x"), 0o600))
	}
	b.start(0)
	b.add()
	b.verifyAll("orders", old, newer)
	_, err = os.Stat(filepath.Join(filepath.Dir(b.evidenceFile(2)), evidencelog.Name(1, 1)))
	b.ok(err)
}

func TestEvidenceKeepsSignedNumbersFree(t *testing.T) {
	t.Parallel()
	b := newSignedBench(t, 1, nil)
	b.signedOrders() // n is 0 to 199
	old := b.sign("orders")
	codes, err := b.leader().learn(b.ctx, "orders", "n", "ACME")
	if b.ok(err); codes[0] != 200 {
		t.Errorf("ACME has the code %d", codes[0])
	}
	b.verifyAll("orders", old, b.sign("orders"))
}

func TestEvidenceTamperedLeaderSignsNothing(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	events := make(chan stream.Event, 100)
	b := newSignedBench(t, 3, nil, func(o *Options) {
		o.OnEvent = func(e stream.Event) {
			if e.Kind == stream.EventEvidence && len(events) < cap(events)/2 {
				events <- e
			}
		}
	})
	n := b.leader()
	b.ok(n.Create(b.ctx, "orders", smallOrders))
	b.write(100)
	b.await("the leader has reported its checksum", func() (done bool) {
		b.ok(n.Pin("orders", [16]byte{}).look(b.ctx, func(st *state.Stream) error {
			done = st.Reported(n.ID()) > 0
			return nil
		}))
		return done
	})
	_, st, err := n.open(b.ctx, "orders")
	b.ok(err)
	forged := filepath.Join(t.TempDir(), segment.Name(0))
	forge(t, st.Info().ID, forged)
	b.ok(st.Replica().ReplaceFile(forged))

	b.is(n.EnableEvidence(b.ctx, "orders", evidence.Start{}), evidence.ErrTampered)
	b.await("the leader reports it", func() bool { return n.EvidenceStats("orders").Tampered && len(events) > 0 })
	b.is((<-events).Err, evidence.ErrTampered)
	b.equal(n.EvidenceStats("orders").SignedSeq, stream.Seq(0))
	b.is(n.Alter(b.ctx, "orders", 100, ""), evidence.ErrTampered)
	_, err = n.Retain(b.ctx, "orders", keepOne, false, "")
	b.is(err, evidence.ErrTampered)
	b.write(100)

	b.lead(1)
	c := b.sign("orders")
	b.equal(c.Root, b.plainOrders(filepath.Join(t.TempDir(), "plain"), b.newKey()).Root)
	_, err = b.log(n, "orders").Verify(b.ctx, evidence.VerifyOptions{})
	b.is(err, evidence.ErrTampered)
}

func TestEvidenceKeys(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newSignedBench(t, 1, nil)
	shared, first, second := b.keys[0][0], b.newKey(), b.newKey()
	b.add()
	b.await("both vote", func() bool { return b.leader().SetVoters(b.ctx, 1, 2) == nil })
	b.ok(b.leader().Create(b.ctx, "other", smallOrders))
	err := b.leader().EnableEvidence(b.ctx, "other", evidence.Start{})
	b.is(err, evidence.ErrKey)
	b.equal(strings.Contains(err.Error(), "node 2"), true)
	b.equal(b.leader().EvidenceStats("other") == nil, true)
	b.await("one votes", func() bool { return b.leader().SetVoters(b.ctx, 1) == nil })
	b.stop(1)

	b.add(shared)
	b.signedOrders()
	b.await("the leader has the key", func() bool { return b.leader().evidence.hasKey(3) })
	old := b.sign("orders")
	b.restart(0, first, shared) // the other node still uses the previous key
	b.awaitKeys(shared, first)
	b.restart(2, second, shared)
	b.awaitKeys(first, second)
	b.write(10)
	b.sign("orders")
	_, err = b.log(b.nodes[2], "orders").Verify(b.ctx,
		evidence.VerifyOptions{Keys: b.public[:1], Against: []evidence.Checkpoint{old}})
	b.ok(err)

	b.write(10)
	b.restart(0)
	b.equal(b.verifyAll("orders").Unsigned, uint64(0)) // Close has signed them
	b.write(10)
	b.is(b.leader().SetRetention(b.ctx, "orders", keepOne, ""), evidence.ErrKey)
	b.is(b.leader().AlterSchema(b.ctx, "orders", addNote), evidence.ErrKey)
	b.await("the leader reports it", func() bool { return b.leader().EvidenceStats("orders").Error != "" })
}

func TestEvidenceRefusals(t *testing.T) {
	t.Parallel()
	b := newSignedBench(t, 1, nil, func(o *Options) { o.level = state.LevelChanges })
	b.ok(b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Compaction: byValue}))
	b.is(b.leader().EnableEvidence(b.ctx, "orders", evidence.Start{}), ErrLevel)
	b.o.level = 0
	b.restart(0, b.keys[0]...)
	b.await("the level rises", func() bool {
		_, err := b.leader().RaiseLevel(b.ctx)
		return err == nil
	})
	b.is(b.leader().EnableEvidence(b.ctx, "orders", evidence.Start{}), stream.ErrOption)
	b.is(b.leader().EnableEvidence(b.ctx, "none", evidence.Start{}), stream.ErrNotFound)
	_, err := Create(t.TempDir(), Options{Listen: "127.0.0.1:0", Evidence: evidence.Options{Interval: 1}})
	b.is(err, ErrOption)
}

func TestEvidenceOfSets(t *testing.T) {
	t.Parallel()
	b := newSignedBench(t, 1, nil)
	b.add()
	n := b.leader()
	b.ok(n.CreatePartitions(b.ctx, "set", smallOrders, 2, ""))
	b.is(n.EnableEvidence(b.ctx, "set@1", evidence.Start{}), stream.ErrOption)
	b.ok(n.EnableEvidence(b.ctx, "set", evidence.Start{}))
	_, err := n.learn(b.ctx, "set", "n", "AAPL")
	b.ok(err)
	b.ok(n.Grow(b.ctx, "set", 3, "bob"))
	b.ok(n.Grow(b.ctx, "set", 3, "")) // as after an interruption
	b.is(n.Grow(b.ctx, "set", 2, ""), stream.ErrOption)
	b.ok(n.Pin("set", [16]byte{}).AlterSchemaWith(b.ctx, addNote, AlterOptions{Principal: "carol"}))
	b.equal(b.audited("set@2", evidence.KindStart), []string{"start:bob"})
	for i := range 3 {
		name := partition.Name("set", i)
		_, _, err := n.Append(b.ctx, name, records(0, 10))
		b.ok(err)
		c := b.sign(name)
		r := b.verifyAll(name, c)
		b.equal([]int{r.Partition.Index, r.Partition.Count, int(r.Verified)}, []int{i, 3, 10})
		b.equal(b.audited(name, evidence.KindAlter, evidence.KindString), []string{"string:", "alter:carol"})
		b.verify(b.dirLog(partition.Path(b.dirs[1], name), evidence.Options{}), c)
	}
}

func TestEvidenceAdoptionAndBackup(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newSignedBench(t, 0, nil)
	plain, own := b.newKey(), b.newKey()
	root := filepath.Join(b.root, "node0")
	old := b.plainOrders(filepath.Join(root, "orders"), plain)
	_, err := Create(root, Options{Listen: "127.0.0.1:0", Evidence: evidence.Options{Keys: []evidence.Key{own}}})
	b.is(err, evidence.ErrKey)
	b.equal(b.info(filepath.Join(root, "orders")).Durability, stream.Sealed)

	b.add(own, plain)
	b.add()
	b.next = 200
	b.write(50)
	newer := b.sign("orders")
	b.equal(b.audited("orders", evidence.KindAlter, evidence.KindCompleted), []string{"alter:node", "completed:"})
	b.verifyAll("orders", old, newer)

	restored := newSignedBench(t, 0, nil)
	restored.public = b.public
	dest := filepath.Join(restored.root, "node0")
	_, err = backUp(b.ctx, b.dirs[1], dest)
	b.ok(err)
	b.equal(b.verify(b.dirLog(filepath.Join(dest, "orders"), evidence.Options{}), old, newer).Verified, uint64(250))
	b.ok(restoring.InPlace(b.ctx, dest))
	restored.add(own)
	restored.write(10)
	b.equal(restored.verifyAll("orders", old, newer, restored.sign("orders")).Verified, uint64(260))
}

// The leader signs the deletion, and only the follower knows where its backup ends.
func TestEvidenceOfAFollowersOvertakenBackup(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newSignedBench(t, 2, nil)
	b.signedOrders()
	b.write(11)
	dest := t.TempDir()
	_, err := backUp(b.ctx, b.dirs[1], dest)
	b.ok(err)
	b.write(100)
	b.seal("orders")
	_, err = b.leader().Retain(b.ctx, "orders", retention.Policy{BeforeSeq: 256}, false, "")
	b.ok(err)
	c := b.sign("orders")
	_, err = backUp(b.ctx, b.dirs[1], dest)
	b.ok(err)
	b.equal(b.verify(b.dirLog(filepath.Join(dest, "orders"), evidence.Options{}), c).Verified, uint64(211+311-256))

	// The node's checkpoint is now older than its evidence log.
	b.ok(b.leader().AlterSchema(b.ctx, "orders", addNote))
	b.verifyAll("orders", b.sign("orders"))
	_, err = BackupWith(b.ctx, b.dirs[1], dest, BackupOptions{Stale: true})
	b.ok(err)
	b.verify(b.dirLog(filepath.Join(dest, "orders"), evidence.Options{}), c)
}

func TestEvidenceAfterRecoverAlone(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newSignedBench(t, 1, nil)
	b.signedOrders()
	b.add(b.newKey())
	b.awaitKeys(b.keys[0][0], b.keys[1][0])
	old := b.sign("orders")
	b.verifyAll("orders", old)
	b.stop(1)
	b.write(50)
	lost := b.sign("orders")
	b.stop(0)
	b.ok(RecoverAlone(b.dirs[1]))
	b.start(1)

	b.write(100)
	n := b.leader()
	b.await("the rollback is reported", func() bool { return n.EvidenceStats("orders").Tampered })
	_, err := b.log(n, "orders").Checkpoint(b.ctx)
	b.is(err, evidence.ErrTampered)
	c, err := b.log(n, "orders").NewGeneration(b.ctx, evidence.Start{Reason: "lost the quorum"})
	b.ok(err)
	b.equal([]int{c.Generation, int(c.Size)}, []int{2, 300})
	entries, err := b.log(n, "orders").Entries(b.ctx, 0, 1)
	b.ok(err)
	b.equal(entries[0].Previous, lost)
	b.await("the alarm ends", func() bool { return n.EvidenceStats("orders").Error == "" })
	b.addr[0] = b.addr[1]
	b.add()
	b.verifyAll("orders", old, c)
}

// A node that has lost its evidence, and has nobody to fetch it from, accepts appends and can start again.
func TestEvidenceLostOnEveryNode(t *testing.T) {
	t.Parallel()
	b := newSignedBench(t, 1, nil, func(o *Options) { o.Evidence.Anchors = nil })
	b.signedOrders()
	for generation := 2; generation <= 3; generation++ {
		b.stop(0)
		b.ok(os.RemoveAll(filepath.Dir(b.evidenceFile(0))))
		b.start(0)
		b.write(10)
		n := b.leader()
		b.await("the loss is reported", func() bool { return n.EvidenceStats("orders").Tampered })
		b.is(n.SetRetention(b.ctx, "orders", keepOne, ""), evidence.ErrTampered)
		c, err := b.log(n, "orders").NewGeneration(b.ctx, evidence.Start{Reason: "lost"})
		b.ok(err)
		b.equal(c.Generation, generation)
		b.verifyAll("orders", c)
	}
}

func TestEvidenceWithBucket(t *testing.T) {
	t.Parallel()
	b := newSignedBench(t, 1, nil, withTier, func(o *Options) { o.ElectionTimeout = 150 * time.Millisecond })
	b.add()
	b.signedOrders()
	old := b.sign("orders")
	s := b.dirBucket()
	b.ok(b.nodes[1].Barrier(b.ctx))
	_, err := RequestTier(b.ctx, filepath.Join(b.dirs[1], "orders"),
		TierRequest{Action: SetTier, Settings: s.String(), Principal: "bob"})
	b.ok(err)
	b.keep("orders", keepOne)
	b.awaitDropped("orders", 128)
	b.equal(b.verifyAll("orders", old).Verified, uint64(200))
	_, err = b.log(b.nodes[1], "orders").Prove(b.ctx, 5, old)
	b.ok(err)
	b.equal(b.audited("orders", evidence.KindAlter, evidence.KindTier)[:3],
		[]string{"alter:bob", "alter:node", "tier:node"})
	_, err = tierAPI.UploadTier(b.ctx, b.leader(), "orders")
	b.ok(err)
	restored := filepath.Join(t.TempDir(), "orders")
	b.restore(s, restored)
	b.equal(b.verify(b.dirLog(restored, evidence.Options{})).Verified, uint64(192))

	for range 2 {
		_, err = b.leader().tiers.expire(b.ctx, "orders", TierRequest{KeepDays: 1, Principal: "carol"})
		b.ok(err)
	}
	b.equal(b.audited("orders", evidence.KindDelete), []string{"delete:carol"})
	expired := filepath.Join(t.TempDir(), "orders")
	b.restore(s, expired)
	b.equal(b.verify(b.dirLog(expired, evidence.Options{})).Removed[0].Range, evidence.Range{From: 0, To: 192})
	b.restart(0, b.keys[0]...) // its view of the bucket still has the expired segments
	b.equal(b.verify(b.log(b.leader(), "orders"), old).Removed[0].Range, evidence.Range{From: 0, To: 192})
}

// The interval signs while the power fails. No checkpoint that was anchored is ever contradicted.
func TestEvidencePowerCuts(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(3, 4))
	b := newSignedBench(t, 1, []*sim.Disk{sim.New()}, func(o *Options) { o.Evidence.Interval = evidence.IntervalMin })
	b.signedOrders()
	kept := []evidence.Checkpoint{b.sign("orders")}
	for range longtest.Short(2, 8) {
		n, signed := b.leader(), stream.Seq(kept[len(kept)-1].Size)
		var writing sync.WaitGroup
		writing.Go(func() {
			for err := error(nil); err == nil; time.Sleep(time.Millisecond) {
				_, _, err = n.Append(b.ctx, "orders", records(0, 7))
			}
		})
		b.await("more is signed", func() bool { return n.EvidenceStats("orders").AnchoredSeq > signed })
		b.disks[0].Crash()
		_ = n.Close() // its disk is gone
		writing.Wait()
		anchored, err := b.anchor.Latest(b.ctx, kept[0].Stream)
		b.ok(err)
		b.disks[0] = b.disks[0].CutRandom(rng, rng.Float64())
		b.start(0)
		kept = append(kept, anchored, b.sign("orders"))
		b.verifyAll("orders", kept...)
	}
}

// Leaders stop while they sign, alter and drop. Every intent gets an outcome, and no node raises an alarm.
func TestEvidenceLeaderKilled(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newSignedBench(t, 3, nil, func(o *Options) {
		o.ElectionTimeout, o.Evidence.Interval = 150*time.Millisecond, 20*time.Millisecond
	})
	b.onLeader(func(n *Node) error {
		if err := n.Create(b.ctx, "orders", smallOrders); err != nil && !errors.Is(err, stream.ErrExists) {
			return err
		}
		return n.EnableEvidence(b.ctx, "orders", evidence.Start{})
	})
	var kept []evidence.Checkpoint
	for round := range longtest.Short(1, 3) {
		n := b.leader()
		var rounds atomic.Int64
		var working sync.WaitGroup
		working.Go(func() {
			for ; n.ctx.Err() == nil; time.Sleep(time.Millisecond) { // each may fail when the leader changes
				_, _, _ = n.Append(b.ctx, "orders", records(0, 50))
				_, _ = n.Retain(b.ctx, "orders", retention.Policy{KeepRecords: 100}, false, "")
				_ = n.Alter(b.ctx, "orders", 60+int(rounds.Add(1)%5), "")
			}
		})
		b.await("some work is done", func() bool { return rounds.Load() > int64(4+round) })
		n.stop() // without the last checkpoint of Close
		i := slices.Index(b.nodes, n)
		b.stop(i)
		working.Wait()
		kept = append(kept, b.sign("orders"))
		b.start(i)
	}
	b.verifyAll("orders", kept...)
	b.equal(len(b.audited("orders", evidence.KindAlter, evidence.KindDelete)),
		len(b.audited("orders", evidence.KindCompleted, evidence.KindCancelled)))
}
