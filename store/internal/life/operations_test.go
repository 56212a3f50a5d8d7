package life

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"example.com/ledger/cluster"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/internal/testkit/volumetest"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
	"example.com/ledger/verify"
)

// An operation is something that happens to a stream. It leaves the model as the stream must be.
type operation struct {
	name    string
	applies func(*life) bool
	run     func(*life)
}

var operations = []operation{
	{"back up", standalone, (*life).backUp},
	{"restore", standalone, (*life).restore},
	{"roll the volume back", untiered, func(l *life) { l.rollBack(l.trade) }},
	{"lose unsynced records", untiered, func(l *life) { l.loseUnsynced(l.trade) }},
	{"restart", standalone, func(l *life) { l.stopped(func() {}) }},
	{"lose the dictionary", standalone, (*life).loseDictionary},
	{"change the schema", always, (*life).changeSchema},
	{"retain", always, (*life).retain},
	{"apply a policy", untiered, (*life).applyPolicy},
	{"upload", always, (*life).upload},
	{"lose the bucket", always, (*life).loseBucket},
	{"restore from the bucket", standalone, (*life).restoreFromBucket},
	{"restore thin", standalone, (*life).restoreThin},
	{"expire", always, (*life).expire},
	{"switch compression", always, (*life).switchCompression},
	{"damage the catalogue", always, (*life).damageCatalogue},
	{"fail over", clustered, (*life).failOver},
}

func always(*life) bool       { return true }
func clustered(l *life) bool  { return l.location == inCluster }
func standalone(l *life) bool { return !clustered(l) } // a restored cluster is another one, which clients refuse
func untiered(l *life) bool   { return standalone(l) && l.bucket == "" }

// stopped calls f while no process writes the stream. In a directory the gateway is that process. Its successor is a
// standby, which has read the stream before.
func (l *life) stopped(f func()) {
	if l.location == onServer {
		l.stop(l.nodes[0])
		f()
		l.start(l.nodes[0])
		return
	}
	standby := l.newProgram()
	for _, _ = range standby.orders.Scan(l.ctx, store.ScanRequest{}) { // compare checks the results
	}
	l.check(l.gateway.db.Close())
	f()
	l.gateway, l.other = standby, standby
}

func (l *life) saved() state {
	s := l.state
	s.orders = slices.Clone(s.orders)
	return s
}

func (l *life) goBack(to state) {
	l.state = to
	l.orders = slices.Clone(to.orders)
	l.gateway.wentBack, l.other.wentBack = len(writers), len(writers)
}

// A streamCopy is a backup with its model.
type streamCopy struct {
	dir string
	state
}

func (l *life) newDir() string { return filepath.Join(l.TempDir(), "copy") }

func (l *life) backUp() {
	c := streamCopy{l.newDir(), l.saved()}
	remote := tier.NewRemote(l.ctx, l.dir(), tier.Options{})
	l.ok(stream.BackupWith(l.ctx, l.dir(), c.dir, stream.BackupOptions{SelfContained: true, Remote: remote}))
	l.check(remote.Close())
	c.bucket = ""
	l.copies = append(l.copies, c)
}

func (l *life) restore() {
	l.backUp()
	l.trade()
	l.stopped(func() { l.putBack(l.copies[l.rand.IntN(len(l.copies))]) })
}

func (l *life) putBack(c streamCopy) {
	restored := l.newDir()
	l.ok(restoring.Copy(l.ctx, c.dir, restored))
	l.check(os.Rename(l.dir(), l.newDir()))
	l.check(os.Rename(restored, l.dir()))
	l.goBack(c.state)
}

// rollBack undoes what f does, in place and so without a new lineage. The files in kept stay as f leaves them.
func (l *life) rollBack(f func(), kept ...string) {
	var undo func()
	l.stopped(func() { undo = volumetest.Snapshot(l.T, l.dir()) })
	before := l.saved()
	f()
	l.compare(l.reader)
	l.stopped(func() {
		contents := make([][]byte, len(kept))
		for i, name := range kept {
			var err error
			contents[i], err = os.ReadFile(filepath.Join(l.dir(), name))
			l.check(err)
		}
		undo()
		for i, name := range kept {
			l.check(os.WriteFile(filepath.Join(l.dir(), name), contents[i], 0o600))
		}
		l.goBack(before)
	})
	if l.location == inDirectory { // no process keeps files open while their volume is unmounted, or the power is off
		l.reader, l.gateway = l.newProgram(), l.newProgram()
		l.other = l.gateway
	}
}

// loseUnsynced leaves what a power loss leaves of an Os stream: the strings of f, which are synced, but no records.
func (l *life) loseUnsynced(f func()) { l.rollBack(f, dictionary.File) }

func (l *life) loseDictionary() {
	l.trade()
	l.backUp()
	l.stopped(func() { l.check(os.Remove(filepath.Join(l.dir(), dictionary.File))) })
	if err := plainAppend(l, l.gateway, []order{l.order(l.newAccount())}); !errors.Is(err, stream.ErrCorrupt) {
		l.Fatalf("an append without the dictionary returns %v", err)
	}
	l.stopped(func() {
		l.ok(verify.Repair(l.ctx, l.dir(), verify.RepairOptions{Apply: true, From: l.copies[len(l.copies)-1].dir}))
	})
}

// changeSchema leaves the handles in version 1.
func (l *life) changeSchema() {
	c := schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: fmt.Sprint("f", l.changes), Kind: schema.U8}}}}
	switch l.changes {
	case 0:
		c.Rename = []schema.Rename{{From: "account", To: "customer"}}
	case 1:
		c.Widen = []schema.Field{{Name: "customer", Kind: schema.U32}}
	}
	l.changes++
	l.ok(l.other.orders.Stream().Alter(l.ctx, stream.Change{Schema: &c}))
}

func (l *life) retain() {
	if l.bucket != "" {
		l.upload()
	}
	l.ok(l.other.orders.Stream().Seal(l.ctx))
	dropped, err := l.other.orders.Stream().Retain(l.ctx, retention.Policy{KeepRecords: 4}, false)
	l.check(err)
	if n := len(dropped[0]); n > 0 && l.bucket == "" {
		l.first = int(dropped[0][n-1].End)
	}
}

// upload puts all records into the bucket, which it sets first if there is none.
func (l *life) upload() {
	l.ok(l.other.orders.Stream().Seal(l.ctx))
	if l.bucket == "" {
		l.bucket = l.newDir()
		l.check(os.Mkdir(l.bucket, 0o700))
	}
	settings := tier.Settings{URL: l.bucketURL(), Compress: l.compress}.String()
	if clustered(l) {
		leader := l.leader().member
		l.ok(leader.Tier(l.ctx, streamName, cluster.TierRequest{Action: cluster.SetTier, Settings: settings}))
		l.ok(leader.Tier(l.ctx, streamName, cluster.TierRequest{Action: cluster.UploadTier}))
		return
	}
	l.stopped(func() {
		l.ok(stream.Alter(l.dir(), stream.Change{Tier: &settings}, stream.OpenOptions{}))
		l.ok(l.tier().Upload(l.ctx))
	})
}

func (l *life) bucketURL() string { return "file://" + filepath.ToSlash(l.bucket) }

func (l *life) tier() *tier.Tier {
	t, _, err := tier.OpenStream(l.dir(), tier.Options{})
	l.check(err)
	return t
}

// loseBucket trades while the bucket, which has the only copy of some records, is not there.
func (l *life) loseBucket() {
	l.upload()
	l.retain()
	away := l.newDir()
	l.check(os.Rename(l.bucket, away))
	l.trade()
	l.check(os.Rename(away, l.bucket))
}

func (l *life) restoreFromBucket() { l.restoreWith(tier.Options{}) }

func (l *life) restoreWith(o tier.Options) (report tier.RestoreReport) {
	l.upload()
	l.stopped(func() {
		info, err := stream.ReadInfo(l.dir())
		l.check(err)
		b, err := bucket.Open(l.bucketURL(), bucket.Options{})
		l.check(err)
		l.check(os.Rename(l.dir(), l.newDir()))
		report, err = tier.Restore(l.ctx, b, metafile.FormatID(info.ID), l.dir(), o)
		l.check(err)
		l.check(l.tier().Adopt(l.ctx))
		l.goBack(l.state)
	})
	return report
}

func (l *life) failOver() {
	old := l.leader()
	l.stop(old)
	l.leader() // a node gives up on a read if the election takes too long
	l.trade()
	l.start(old)
}
