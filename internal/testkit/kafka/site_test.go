//go:build unix

// Package kafka has no Go code but these tests. They run the plugin of java/kafka in real workers, with a broker and a
// cluster, so only make test-kafka and make compat run them. The plugin's own tests have the cases that need no real
// worker.
package kafka

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger"
	"example.com/ledger/internal/testkit/rig"
)

var (
	rounds  = flag.Int("rounds", 0, "how often each fault happens; make test-kafka sets it")
	lobster = flag.Bool("lobster", false, "copy the real LOBSTER day, and not generated orders")
)

// quickWorker makes workers notice a fault within seconds, and commit often.
const quickWorker = `exactly.once.source.support=enabled
offset.flush.interval.ms=2000
scheduled.rebalance.max.delay.ms=0
session.timeout.ms=6000
heartbeat.interval.ms=500
consumer.session.timeout.ms=6000
consumer.heartbeat.interval.ms=500
`

// quickJVM are flags for a JVM that runs for minutes at most.
var quickJVM = []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx768m"}

// A site is the processes that all tests share, because starting them takes most of the time.
type site struct {
	*rig.Group
	connect   *rig.Connect
	workers   [2]*rig.Worker
	cluster   *rig.Ledger
	ledgerctl string
}

func TestConnect(t *testing.T) {
	if *rounds == 0 {
		t.Skip("tier: make test-kafka runs it")
	}
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	s := &site{Group: rig.NewGroup(t.Context(), t.TempDir()), ledgerctl: filepath.Join(root, "bin", "ledgerctl")}
	defer func() {
		if err := s.End(); err != nil && !t.Failed() {
			t.Error(err)
		}
	}()
	s.connect = s.StartConnect(root, quickJVM...)
	s.cluster = s.StartLedger(s.ledgerctl, "node", 3)
	for i := range s.workers {
		s.workers[i] = s.connect.StartWorker(quickWorker)
	}
	for _, w := range s.workers {
		w.AwaitHealth()
	}
	s.run(t, "version", s.testVersion)
	s.run(t, "guide", s.followGuide)
	s.run(t, "refusals", s.testRefusals)
	s.run(t, "faults", s.testFaults)
}

func (s *site) testVersion(t *testing.T) {
	_, plugins := s.workers[0].Call(http.MethodGet, "/connector-plugins", nil)
	if bytes.Count(plugins, []byte(`"version":"`+ledger.Version()+`"`)) != 2 {
		t.Errorf("want the sink and the source with the version %s: %s", ledger.Version(), plugins)
	}
}

// run runs a part, unless an earlier one has failed.
func (s *site) run(t *testing.T, name string, part func(*testing.T)) {
	if s.Err() != nil {
		return
	}
	t.Run(name, func(t *testing.T) {
		part(t)
		if s.Err() != nil {
			t.Error(s.Err())
		}
	})
}

// ctl runs ledgerctl with the words of a line.
func (s *site) ctl(format string, args ...any) string {
	return s.Run("", append([]string{s.ledgerctl}, strings.Fields(fmt.Sprintf(format, args...))...)...)
}

type settings map[string]string

func (s *site) sink(topic string, at *rig.Ledger, stream string, more settings) settings {
	all := settings{"connector.class": "com.example.ledger.kafka.LedgerSinkConnector", "topics": topic,
		"ledger.location": at.URL, "ledger.stream": stream, "ledger.token": rig.Token,
		"ledger.kafka.bootstrap.servers": s.connect.Broker, "consumer.override.isolation.level": "read_committed"}
	maps.Copy(all, more)
	return all
}

func (s *site) configure(connector string, all settings) {
	s.workers[0].Do(http.MethodPut, "/connectors/"+connector+"/config", all)
}

func (s *site) remove(connectors ...string) {
	for _, connector := range connectors {
		s.workers[0].Call(http.MethodDelete, "/connectors/"+connector, nil) // a repeated request finds none
	}
}

// consume returns the first messages of a topic, with their headers and keys.
func (s *site) consume(topic string, messages int) string {
	return s.Run("", s.connect.Tool("consumer.ConsoleConsumer", "--topic", topic, "--from-beginning",
		"--isolation-level", "read_committed", "--formatter-property", "print.headers=true",
		"--formatter-property", "print.key=true", "--max-messages", fmt.Sprint(messages),
		"--timeout-ms", fmt.Sprint(5*time.Minute.Milliseconds()))...)
}

func (s *site) expect(text string, parts ...string) {
	for _, part := range parts {
		if !strings.Contains(text, part) {
			s.Fail(fmt.Errorf("%q is missing in:\n%s", part, text))
		}
	}
}
