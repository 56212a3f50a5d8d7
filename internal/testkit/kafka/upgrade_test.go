//go:build unix

package kafka

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/rig"
)

var (
	release      = flag.String("upgrade.release", "", "the last release's checkout, with its plugin and Kafka's jars")
	newJars      = flag.String("upgrade.jars", "", "a directory with the jars of the new plugin")
	oldLedgerctl = flag.String("upgrade.old", "", "the last release's ledgerctl")
	newLedgerctl = flag.String("upgrade.new", "", "the new ledgerctl")
)

// TestUpgrade starts a relay with the last release's plugin and server, and replaces both. It never sends the settings
// again, so the new plugin has only what the release has stored in Kafka and in the streams.
func TestUpgrade(t *testing.T) {
	if *release == "" {
		t.Skip("tier: make compat ONLY=kafka runs it")
	}
	s := &site{Group: rig.NewGroup(t.Context(), t.TempDir())}
	defer func() {
		if err := s.End(); err != nil {
			t.Error(err)
		}
	}()
	s.ledgerctl = filepath.Join(s.Dir, "ledgerctl")
	s.Fail(os.Symlink(*oldLedgerctl, s.ledgerctl))
	s.connect = s.StartConnect(*release, quickJVM...)
	s.cluster = s.StartLedger(s.ledgerctl, "server", 1)
	worker := s.connect.StartWorker(quickWorker)
	s.workers[0] = worker
	worker.AwaitHealth()

	r := &relay{site: s, server: s.cluster}
	day := s.newDay(t)
	r.start()
	const dropped = 3000
	day.append(day.take(dropped))
	r.catchUp(worker)
	r.emptyMirror()

	// The source and the other sink are killed at work, so the set is usually ahead of Kafka's commits.
	stop := day.trickle()
	defer stop()
	r.awaitRecord("copy", dropped+500, "source", "copy")
	worker.Kill()
	stop()
	t.Logf("the release's plugin has copied %d of %d records", s.cluster.Count("copy"), s.cluster.Count("day"))

	r.upgrade()
	worker.Do(http.MethodPut, "/connectors/mirror/resume", nil)
	day.append(day.take(3000))
	r.expectEachOnce(day, dropped)
}

// emptyMirror stops the mirror's sink, and lets retention drop all its records. Then only the sink's commits in Kafka
// tell where it continues.
func (r *relay) emptyMirror() {
	r.workers[0].Do(http.MethodPut, "/connectors/mirror/stop", nil)
	r.Await("the end of the tasks", func() bool { return len(r.workers[0].Tasks("mirror")) == 0 })
	r.ctl("seal %s/mirror", r.server.URL)
	r.ctl("retain %s/mirror --before 2200-01-01 --yes", r.server.URL)
	if left := r.server.Count("mirror"); left != 0 {
		r.Fail(fmt.Errorf("retention has left %d records", left))
	}
}

// upgrade replaces the server and the plugin, and starts the worker, which must not be running.
func (r *relay) upgrade() {
	r.server.Nodes[0].Kill()
	r.Fail(os.Remove(r.ledgerctl))
	r.Fail(os.Symlink(*newLedgerctl, r.ledgerctl))
	r.server.Nodes[0].Restart()
	r.server.AwaitNode(0)

	plugins := filepath.Join(r.Dir, "plugins")
	r.Fail(os.RemoveAll(plugins))
	r.Fail(os.CopyFS(filepath.Join(plugins, "ledger"), os.DirFS(*newJars)))
	r.workers[0].Restart()
	r.workers[0].AwaitHealth()
}

// awaitRecord waits until a stream has the copy of a record of the day, while the connectors' tasks do not fail.
func (r *relay) awaitRecord(stream string, seq int, connectors ...string) {
	r.Await(fmt.Sprintf("record %d in %s", seq, stream), func() bool {
		r.checkTasks(r.workers[0], connectors...)
		found := r.ctl("dump %s/%s --columns origin --where origin==%d", r.server.URL, stream, seq)
		return strings.Contains(found, fmt.Sprintln(seq))
	})
}

// expectEachOnce requires that the set has every record of the day once, and the mirror those that were not dropped.
// A message that the source has repeated has another offset, so both sinks would store it.
func (r *relay) expectEachOnce(d *day, dropped int) {
	end := r.server.Count("day")
	r.Await("the copies", func() bool {
		r.checkTasks(r.workers[0], "source", "copy", "mirror")
		return r.server.Count("copy") >= end && r.server.Count("mirror") >= end-dropped
	})
	r.awaitRecord("copy", end-1, "source", "copy")
	r.awaitRecord("mirror", end-1, "source", "mirror")
	for stream, first := range map[string]int{"copy": 0, "mirror": dropped} {
		got := r.ctl("query %s/%s --select count(),distinct(origin),min(origin) --format csv", r.server.URL, stream)
		r.expect(got, fmt.Sprintf("\n%d,%d,%d\n", end-first, end-first, first))
	}
	r.ctl("reconcile %s %s/copy --key seq=origin --compare %s", d.truth, r.server.URL, d.columns())

	// A consumer of another name would leave the release's behind, and its hold would stop retention.
	r.Await("the source's consumer", func() bool {
		consumers := r.ctl("consumers %s --format jsonl", d.truth)
		return strings.Contains(consumers, fmt.Sprintf(`"position":"%d"`, end))
	})
	if consumers := r.ctl("consumers %s --format jsonl", d.truth); strings.Count(consumers, "\n") != 1 {
		r.Fail(fmt.Errorf("the source has not kept its consumer:\n%s", consumers))
	}
}
