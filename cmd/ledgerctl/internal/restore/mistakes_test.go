package restore

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// TestMistakes runs a store whose operator makes ordinary mistakes, and restores it after each. Every saved record must
// be restored, or come back by the advice of a message. Nothing that was removed may return in silence.
func TestMistakes(t *testing.T) {
	t.Parallel()
	seeds := longtest.Pick(1, 1, 100)
	if *drillSeeds > 0 {
		seeds = *drillSeeds
	}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			o := newOperator(t, seed)
			mistakes := []func(){o.restoreFromBucket, o.backUpTestSystem, o.startOnEmptyMount, o.killRemoval,
				o.failRemoval, o.moveWithCopy, o.runTestCopy, o.deleteByHand}
			for _, i := range o.random.Perm(len(mistakes))[:longtest.Short(4, len(mistakes))] {
				for range longtest.Short(2, 6) {
					o.work()
				}
				t.Log("mistake", i)
				mistakes[i]()
				o.compare(o.backup)
			}
			o.backUp()
			second := t.TempDir()
			check(local.Backup(t.Context(), o.backup, second, local.BackupOptions{}))
			o.compareRemovals(o.restore(Options{Backups: []string{second}, OnlyListed: true}), true)
		})
	}
}

// A journalled is the model of one stream. Each record has a time that no other has.
type journalled struct {
	name, id string
	times    []int64 // of its present history
	safe     int     // so many of them are saved
	saved    []int64 // of any history
	tiered   bool
	moved    bool // and not adopted since
	removed  bool
	inBucket bool // its removal is recorded there
	inBackup bool // likewise
}

type operator struct {
	*scene
	random *rand.Rand
	all    []*journalled
	live   map[string]*journalled

	restored bool // or moved, since the last backup
}

func newOperator(t *testing.T, seed uint64) *operator {
	o := &operator{scene: newScene(t), random: rand.New(rand.NewPCG(seed, 0)), live: map[string]*journalled{}}
	o.upload(o.create("a"))
	o.backUp()
	return o
}

func (o *operator) dir(j *journalled) string { return filepath.Join(o.root, j.name) }

func (o *operator) create(name string) *journalled {
	j := &journalled{name: name, id: o.createIn(o.root, name)}
	o.t.Log("create", name, j.id)
	o.all, o.live[name] = append(o.all, j), j
	o.append(j)
	return j
}

// pick returns a live stream, which may be new.
func (o *operator) pick() *journalled {
	name := string(rune('a' + o.random.IntN(3)))
	if j := o.live[name]; j != nil {
		return j
	}
	return o.create(name)
}

func (o *operator) work() {
	j := o.pick()
	switch op := o.random.IntN(8); {
	case op < 2:
		o.append(j)
	case op < 4:
		o.upload(j)
	case op < 7:
		o.append(j)
		o.backUp()
	default:
		o.remove(j)
	}
}

func (o *operator) append(j *journalled) {
	j.times = append(j.times, o.appendTo(o.dir(j), 1+o.random.IntN(6))...)
}

func (j *journalled) noteSaved() {
	j.saved, j.safe = append(j.saved, j.times[j.safe:]...), len(j.times)
}

func (o *operator) upload(j *journalled) {
	o.t.Log("upload", j.name)
	check(o.uploadFrom(o.dir(j)))
	j.tiered = true
	j.noteSaved()
}

func (o *operator) remove(j *journalled) {
	o.t.Log("remove", j.name)
	check(o.removeFrom(o.root, j.name))
	j.removed, j.inBucket = true, j.tiered && !j.moved
	delete(o.live, j.name)
}

var remedy = regexp.MustCompile(`create the empty file (\S+-([0-9a-f]{32}))`)

// backUp follows the remedy for each stream that is refused, which only a stream that was lost may cause.
func (o *operator) backUp() {
	o.t.Log("backup")
	options := local.BackupOptions{Adopt: o.restored}
	o.restored = false
	err := local.Backup(o.t.Context(), o.root, o.backup, options)
	for _, found := range remedy.FindAllStringSubmatch(fmt.Sprint(err), -1) {
		j := o.all[slices.IndexFunc(o.all, func(j *journalled) bool { return j.id == found[2] })]
		if j.removed || o.live[j.name] == j {
			o.t.Fatalf("the backup: %v", err)
		}
		check(os.WriteFile(found[1], nil, 0o600))
		j.removed = true
	}
	check(local.Backup(o.t.Context(), o.root, o.backup, options))
	for _, j := range o.all {
		j.inBackup = j.removed
		if o.live[j.name] == j {
			j.noteSaved()
		}
	}
}

// restoreFromBucket loses the store, and forgets that the backup has more.
func (o *operator) restoreFromBucket() {
	o.backUp()
	check(os.RemoveAll(o.root))
	restored := o.restore(Options{Buckets: []tier.Settings{o.bucket}, Dest: o.root})
	clear(o.live)
	for _, j := range o.all {
		if _, back := restored.times[j.id]; !back {
			continue
		}
		j.times, j.moved, j.removed, j.inBackup = restored.times[j.id], false, false, false
		j.safe, o.live[j.name] = len(j.times), j
		check(o.tierOf(o.dir(j)).Adopt(o.t.Context()))
		o.append(j)
	}
	o.pick()
	o.restored = true
	o.backUp()
}

// backUpOthers sends other streams with the store's names to its backup, which must refuse them.
func (o *operator) backUpOthers(more ...string) {
	o.pick()
	o.backUp()
	other := o.t.TempDir()
	for _, name := range slices.AppendSeq(more, maps.Keys(o.live)) {
		o.createIn(other, name)
		o.appendTo(filepath.Join(other, name), 1)
	}
	err := local.Backup(o.t.Context(), other, o.backup, local.BackupOptions{})
	if !errors.Is(err, stream.ErrExists) || len(remedy.FindAllString(err.Error(), -1)) != len(o.live) {
		o.t.Fatalf("the backup of other streams: %v", err)
	}
	for _, name := range more {
		must(stream.ReadInfo(filepath.Join(o.backup, name)))
	}
}

func (o *operator) backUpTestSystem()  { o.backUpOthers("scratch") }
func (o *operator) startOnEmptyMount() { o.backUpOthers() }

// killRemoval keeps what the store and the bucket have when the stream has just ended, and removes the rest later.
func (o *operator) killRemoval() {
	j := o.pick()
	o.backUp()
	dir, bucket := o.dir(j), o.t.TempDir()
	begin := func() error {
		backup.Removing(dir)
		check(os.Rename(filepath.Join(dir, metafile.StreamFile), filepath.Join(dir, metafile.Removed)))
		return sim.Copy(disk.OS(), bucket, disk.OS(), o.bucketDir)
	}
	check(host.RemoveRecorded(o.t.Context(), tiering.Buckets{}, dir, begin, func(error) {}))
	check(disk.RemoveAll(disk.OS(), filepath.Join(o.bucketDir, "removed")))
	if _, err := os.Stat(filepath.Join(bucket, "removed")); err == nil {
		check(os.Rename(filepath.Join(bucket, "removed"), filepath.Join(o.bucketDir, "removed")))
	}
	o.remove(j)
	o.compare(o.backup)
	o.create(j.name)
	o.backUp()
}

// failRemoval tries to remove a stream that has a writer.
func (o *operator) failRemoval() {
	j := o.pick()
	o.upload(j)
	writer := must(stream.Open(o.dir(j), stream.OpenOptions{}))
	if err := o.removeFrom(o.root, j.name); !errors.Is(err, stream.ErrLocked) {
		o.t.Fatalf("the removal: %v", err)
	}
	check(writer.Close())
}

// moveWithCopy moves the store to a larger disk, and then removes the originals as if they were to go.
func (o *operator) moveWithCopy() {
	o.upload(o.pick())
	old := o.root
	o.root, o.restored = o.t.TempDir(), true
	check(sim.Copy(disk.OS(), o.root, disk.OS(), old))
	for _, name := range slices.Sorted(maps.Keys(o.live)) {
		check(o.removeFrom(old, name))
		if j := o.live[name]; j.tiered {
			if o.random.IntN(2) == 0 {
				o.append(j)
			}
			o.upload(j)
			j.moved = true
		}
	}
}

// runTestCopy lets a copy on another machine upload, and removes it. The original takes the archive back.
func (o *operator) runTestCopy() {
	j := o.pick()
	o.upload(j)
	check(o.tierOf(o.dir(j)).Adopt(o.t.Context()))
	j.moved = false
	elsewhere := o.copyElsewhere(j.name)
	o.appendTo(filepath.Join(elsewhere, j.name), 1+o.random.IntN(9))
	check(o.uploadFrom(filepath.Join(elsewhere, j.name)))
	check(o.removeFrom(elsewhere, j.name))
	o.append(j)
	o.backUp()
	o.compare(o.backup)
	err := o.uploadFrom(o.dir(j))
	if !errors.Is(err, tier.ErrForked) || !strings.Contains(err.Error(), "ledgerctl tier adopt "+o.dir(j)) {
		o.t.Fatalf("the original's upload: %v", err)
	}
	check(o.tierOf(o.dir(j)).Adopt(o.t.Context()))
	o.upload(j)
	if got := o.restore(Options{Buckets: []tier.Settings{o.bucket}, Streams: []string{j.id}}); got.said != "" ||
		!slices.Equal(got.times[j.id], j.times) {
		o.t.Fatalf("the archive has %v, want %v: %s", got.times[j.id], j.times, got.said)
	}
}

// deleteByHand leaves no record of a removal, and uses the name again.
func (o *operator) deleteByHand() {
	j := o.pick()
	check(os.RemoveAll(o.dir(j)))
	o.upload(o.create(j.name))
}

// copyElsewhere returns a store with a copy of a stream that cannot see its original.
func (s *scene) copyElsewhere(name string) string {
	root := s.t.TempDir()
	check(sim.Copy(disk.OS(), filepath.Join(root, name), disk.OS(), filepath.Join(s.root, name)))
	for _, file := range []string{metafile.TierLocation, metafile.TierOrigin} {
		path := filepath.Join(root, name, metafile.Tier, file)
		check(os.WriteFile(path, append(bytes.TrimSpace(must(os.ReadFile(path))), "-elsewhere\n"...), 0o600))
	}
	return root
}

var historyAdvice = regexp.MustCompile(`ledgerctl restore (\S+) NEWDIR`)

func (o *operator) compare(backup string) {
	o.t.Helper()
	sources := Options{Backups: []string{backup}, Buckets: []tier.Settings{o.bucket}}
	got := o.restore(sources)
	o.compareRemovals(got, false)
	for _, j := range o.all {
		reached, said := got.times[j.id], got.said
		// Only a stream that was lost without a record can leave the name in doubt.
		inDoubt := slices.ContainsFunc(o.all, func(x *journalled) bool {
			return x != j && x.name == j.name && len(x.saved) > 0 && !x.inBackup && !x.inBucket
		})
		isWhole := len(reached) >= j.safe && slices.Equal(reached[:j.safe], j.times[:j.safe])
		if o.live[j.name] == j && !isWhole && (!inDoubt || len(reached) > 0) {
			o.t.Fatalf("%s is restored with %v, want %v: %s", j.name, reached, j.times[:j.safe], got.said)
		}
		if len(reached) == 0 && strings.Contains(got.said, j.id) {
			sources.Streams = []string{j.id}
			byID := o.restore(sources)
			reached, said = byID.times[j.id], said+byID.said
		}
		for _, found := range historyAdvice.FindAllStringSubmatch(said, -1) {
			if strings.Contains(found[1], j.id) {
				reached = append(reached, o.restore(Options{Backups: found[1:], OnlyListed: true}).times[j.id]...)
			}
		}
		for _, time := range j.saved {
			if !slices.Contains(reached, time) {
				o.t.Fatalf("the record %d of %s %s is neither restored nor named: %s", time, j.name, j.id, said)
			}
		}
	}
}

func (o *operator) compareRemovals(got outcome, onlyBackup bool) {
	o.t.Helper()
	for _, j := range o.all {
		recorded := j.inBackup || (j.inBucket && !onlyBackup)
		named := regexp.MustCompile(`(?m)^` + j.name + ` `).MatchString(got.said)
		if _, back := got.times[j.id]; back && recorded && (onlyBackup || !named) {
			o.t.Fatalf("the removed %s %s has returned: %s", j.name, j.id, got.said)
		}
	}
}
