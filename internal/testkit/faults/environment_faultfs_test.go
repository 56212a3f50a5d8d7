//go:build faultfs && linux

package faults

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// An outage is a fault of what surrounds a cluster.
type outage struct {
	name   string
	leader bool // it happens to the leader, or clients try that first; otherwise a follower
	short  bool // the sample has it
	// do causes the fault, waits for proof that it has an effect, calls during, and repairs it.
	do func(v *venue, m *machine, during func())
}

var outages = []outage{
	{"vanishing mount", true, true, vanishingMount},
	{"vanishing mount and a restart", true, false, vanishingMountAndRestart},
	{"silent bucket", true, true, silentBucket},
	{"follower with a full disk", false, true, noSpace},
	{"follower without descriptors", false, true, noDescriptors},
	{"leader without descriptors", true, false, noDescriptors},
	{"follower with few descriptors", false, false, fewDescriptors},
	{"leader with few descriptors", true, false, fewDescriptors},
	{"flooded follower", false, false, flood},
	{"flooded leader", true, false, flood},
}

// TestClusterEnvironment takes mounts, buckets, disk space and descriptors from a cluster that has tamper evidence,
// compaction, schema changes, growing partitions, dictionaries, tiering, retention and consumers.
func TestClusterEnvironment(t *testing.T) {
	needs(t, true, "prlimit")
	var chosen []outage
	for _, x := range outages {
		if strings.Contains(x.name, *only) && (x.short || *full || *only != "") {
			chosen = append(chosen, x)
		}
	}
	if len(chosen) == 0 {
		t.Skipf("not run: no fault has %q in its name", *only)
	}
	binary := program(t)
	for i := range sample(1, max(1, *clusterTroubles/4)) {
		at := *seed + uint64(i)
		passed := t.Run(fmt.Sprint("seed", at), func(t *testing.T) {
			v := newVenue(t, []string{"xfs", "ext4"}[at%2], binary)
			v.recovers()
			for _, k := range rand.New(rand.NewPCG(at, 3)).Perm(len(chosen)) {
				v.suffer(chosen[k])
			}
			v.judge()
		})
		if !passed {
			return
		}
	}
}

// suffer lets one fault happen. It lasts until all requests that do not depend on it have been answered.
func (v *venue) suffer(x outage) {
	v.t.Helper()
	m, _ := v.leader()
	if !x.leader {
		m = v.after(m, 1)
	}
	v.t.Logf("%s: machine %d", x.name, m.space.id)
	began := time.Now()
	x.do(v, m, func() { v.serves(m) })
	lasted := time.Since(began)
	v.recovers()
	v.mayFail.Store(false)
	v.innocent()
	v.t.Logf("%s: lasted %.1f s, recovered in %.1f s", x.name, lasted.Seconds(), (time.Since(began) - lasted).Seconds())
	if v.t.Failed() {
		v.t.FailNow()
	}
}

// serves makes requests that need no bucket and no particular node, with a client that tries one machine first.
func (v *venue) serves(first *machine) {
	v.t.Helper()
	v.added++
	v.partitions++
	v.must(first, "alter", v.url(first, "trades"), "--partitions", fmt.Sprint(v.partitions))
	for _, f := range v.feeds() {
		v.must(first, "alter", v.url(first, f.name), "--add", fmt.Sprintf("%s:u8=%d", addedField(v.added), v.added))
	}
	for _, f := range v.tiered() {
		v.must(first, "evidence", "checkpoint", v.url(first, f.name))
	}
	v.appends(12) // more than a segment, and three new strings
	v.must(first, "evidence", "status", v.url(first, "fills"))
	v.must(first, "compact", v.url(first, "book"))
	got := v.must(first, "query", v.url(first, "book"), "--select", "count()", "--by", "account", "--max-staleness", "0")
	if rows := strings.Count(got, "\n") - 1; rows != accounts {
		v.t.Errorf("seed %d: a query found %d of %d accounts", *seed, rows, accounts)
	}
}

// appends waits until each stream has acknowledged n more batches.
func (v *venue) appends(n int) {
	v.t.Helper()
	var before []int
	for _, f := range v.feeds() {
		before = append(before, f.acknowledged())
	}
	for i, f := range v.feeds() {
		v.eventually("appends to "+f.name+" continue", func() error {
			if v.t.Failed() {
				v.t.FailNow()
			}
			if got := f.acknowledged() - before[i]; got < n {
				return fmt.Errorf("%d of %d batches: %w", got, n, silence{v.group})
			}
			return nil
		})
	}
}

// recovers waits until every machine has dropped a segment, which now is only in a bucket, of each tiered stream.
func (v *venue) recovers() {
	v.t.Helper()
	before := make(map[string]string)
	for _, m := range v.machines {
		for _, name := range []string{"fills", "trades/000"} {
			dir := filepath.Join(m.dir(), name)
			v.eventually("a segment is sealed in "+dir, func() (err error) {
				before[dir], err = oldestSegment(dir)
				return err
			})
		}
	}
	v.well()
	for dir, was := range before {
		v.eventually("retention continues in "+dir, func() error {
			oldest, err := oldestSegment(dir)
			if err == nil && oldest <= was {
				return fmt.Errorf("%s is still there", oldest)
			}
			return err
		})
	}
}

func oldestSegment(dir string) (string, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	if len(paths) == 0 {
		return "", errors.Join(err, errors.New("there is no segment"))
	}
	return paths[0], nil
}
