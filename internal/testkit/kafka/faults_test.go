//go:build unix

package kafka

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"example.com/ledger/internal/testkit/rig"
)

// A relay copies the cluster's stream day through a transactional topic, while records are appended to it. One sink
// fills the cluster's set copy, and another the stream mirror on a server that can be restored.
type relay struct {
	*site
	server *rig.Ledger
}

func (s *site) testFaults(t *testing.T) {
	r := &relay{site: s, server: s.StartLedger(s.ledgerctl, "server", 1)}
	day := s.newDay(t)
	r.start()
	stop := day.trickle()
	defer stop()
	r.catchUp(r.workers[0])
	faults := []struct {
		name   string
		inject func()
	}{
		{"the source's worker is killed", func() { r.killWorker("source") }},
		{"the leader is killed", r.killLeader},
		{"a sink's worker freezes", func() { r.freezeWorker("copy") }},
		{"the server is restored", r.restore},
		{"a sink's worker is killed", func() { r.killWorker("copy") }},
		{"the source's worker freezes", func() { r.freezeWorker("source") }},
	}
	if *rounds == 1 {
		faults = faults[:4] // the others mostly hit the same tasks, and take as long again
	}
	for range *rounds {
		for _, fault := range faults {
			if s.Err() != nil {
				return
			}
			t.Logf("at %d records, %s", s.cluster.Count("day"), fault.name)
			fault.inject()
			r.catchUp(r.workers[0])
		}
	}
	stop()
	day.finish()
	r.catchUp(r.workers[0])
	for _, copied := range []string{s.cluster.URL + "/copy", r.server.URL + "/mirror"} {
		s.ctl("reconcile %s %s --key seq=origin --compare %s", day.truth, copied, day.columns())
	}
	t.Logf("both copies equal the %d records", s.cluster.Count("day"))
}

func (r *relay) start() {
	mirror := r.server.URL + "/mirror"
	copied := r.cluster.URL + "/copy"
	r.ctl("create %s --like %s/day --strings sym --partitions 2 --key order", copied, r.cluster.URL)
	r.ctl("create %s --like %s/day --strings sym", mirror, r.cluster.URL)
	for _, stream := range []string{copied, mirror} {
		r.ctl("alter %s --add origin:u64 --add kafka_offset:u64", stream)
	}
	r.ctl("backup server0/mirror backup/mirror")
	r.configure("source", settings{"connector.class": "com.example.ledger.kafka.LedgerSourceConnector",
		"exactly.once.support": "required", "ledger.location": r.cluster.URL, "ledger.token": rig.Token,
		"ledger.stream": "day", "ledger.topic": "day", "ledger.key.field": "order",
		"topic.creation.default.partitions": "3", "topic.creation.default.replication.factor": "1"})
	sink := settings{"tasks.max": "2", "ledger.optional.fields": "venue_ts", "transforms": "field,topic",
		"transforms.field.type":    "org.apache.kafka.connect.transforms.ReplaceField$Value",
		"transforms.field.renames": "seq:origin",
		"transforms.topic.type":    "org.apache.kafka.connect.transforms.RegexRouter",
		"transforms.topic.regex":   "day", "transforms.topic.replacement": "renamed"}
	r.configure("copy", r.sink("day", r.cluster, "copy", sink))
	r.configure("mirror", r.sink("day", r.server, "mirror", sink))
}

// catchUp waits until both copies have as many records as the stream has now. It asks a worker that is running.
func (r *relay) catchUp(w *rig.Worker) {
	due := r.cluster.Count("day")
	r.Await(fmt.Sprintf("copies of %d records", due), func() bool {
		r.checkTasks(w, "source", "copy", "mirror")
		return r.cluster.Count("copy") >= due && r.server.Count("mirror") >= due
	})
}

// checkTasks fails if a task has. Connect itself ends a source task whose transactions a zombie has fenced, and an
// operator would restart that one.
func (s *site) checkTasks(w *rig.Worker, connectors ...string) {
	for _, connector := range connectors {
		for _, task := range w.Tasks(connector) {
			if task.State != "FAILED" {
				continue
			}
			if strings.Contains(task.Trace, "com.example.ledger") || connector != "source" {
				s.Fail(fmt.Errorf("%s has failed: %s", connector, task.Trace))
			}
			w.Call(http.MethodPost, fmt.Sprintf("/connectors/%s/tasks/%d/restart", connector, task.ID), nil)
		}
	}
}

// workersOf returns the worker that runs a connector's first task, and the other.
func (r *relay) workersOf(connector string) (own, other *rig.Worker) {
	own, other = r.workers[0], r.workers[1]
	r.Await("a task of "+connector, func() bool {
		tasks := own.Tasks(connector)
		if len(tasks) == 0 || tasks[0].State != "RUNNING" {
			r.checkTasks(own, connector)
			return false
		}
		if tasks[0].Worker == other.Address {
			own, other = other, own
		}
		return true
	})
	return own, other
}

func (r *relay) killWorker(connector string) {
	victim, _ := r.workersOf(connector)
	victim.Kill()
	victim.Restart()
	victim.AwaitHealth()
}

// freezeWorker wakes the worker once the other has its tasks, and has stored what those had in hand.
func (r *relay) freezeWorker(connector string) {
	victim, other := r.workersOf(connector)
	victim.Signal(syscall.SIGSTOP)
	r.Await("the move of the tasks", func() bool {
		for _, task := range other.Tasks(connector) {
			if task.Worker != other.Address {
				return false
			}
		}
		return true
	})
	r.catchUp(other)
	victim.Signal(syscall.SIGCONT)
	victim.AwaitHealth()
	// It is healthy before it has rejoined. If the other worker were killed then, Connect would leave it its fenced
	// source task, which has ended, and show that as running.
	r.Await("new tasks for the woken worker", func() bool {
		tasks := slices.Concat(other.Tasks("source"), other.Tasks("copy"), other.Tasks("mirror"))
		return slices.ContainsFunc(tasks, func(task rig.Task) bool {
			return task.State == "RUNNING" && task.Worker == victim.Address
		})
	})
}

func (r *relay) killLeader() {
	leader := r.cluster.Leader()
	leader.Kill()
	r.catchUp(r.workers[0])
	leader.Restart()
	r.cluster.Leader()
}

// restore takes the mirror back to its last backup, which is empty at first, and makes the next backup.
func (r *relay) restore() {
	r.ctl("backup server0/mirror next/mirror --start-over")
	r.server.Nodes[0].Kill()
	r.Fail(os.RemoveAll(filepath.Join(r.Dir, "server0", "mirror")))
	r.ctl("restore backup server0")
	r.server.Nodes[0].Restart()
	r.server.AwaitNode(0)
	r.Fail(os.RemoveAll(filepath.Join(r.Dir, "backup")))
	r.Fail(os.Rename(filepath.Join(r.Dir, "next"), filepath.Join(r.Dir, "backup")))
}
