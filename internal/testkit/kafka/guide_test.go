//go:build unix

package kafka

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/rig"
)

// followGuide runs the commands of docs/kafka.md at the site's addresses, and checks what its text says of them.
func (s *site) followGuide(t *testing.T) {
	page, err := os.ReadFile("../../../docs/kafka.md")
	if err != nil {
		t.Fatal(err)
	}
	archives, err := filepath.Glob(filepath.Join(s.Dir, "plugins", "*"))
	if err != nil || len(archives) != 1 {
		t.Fatalf("the archive has %v: %v", archives, err)
	}
	s.expect(string(page), filepath.Base(archives[0])+".zip")
	producer := "'" + strings.Join(s.connect.Java, "' '") + "' org.apache.kafka.tools.ConsoleProducer"
	local := strings.NewReplacer("ledger://127.0.0.1:7481", s.cluster.URL, "127.0.0.1:9092", s.connect.Broker,
		"127.0.0.1:8083", s.workers[0].Address, "ledgerctl ", "'"+s.ledgerctl+"' ", "$LEDGER_TOKEN", rig.Token,
		"kafka-console-producer.sh", producer,
		"curl ", "curl --noproxy '*' --retry 30 --retry-delay 1 --retry-all-errors ") // during a rebalance
	for _, block := range regexp.MustCompile("(?s)```(sh|console)\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		text := local.Replace(block[2])
		if block[1] == "sh" {
			s.Finish("sh", "-ec", text)
			continue
		}
		command, want, _ := strings.Cut(strings.TrimPrefix(text, "$ "), "\n")
		s.Await("the fills", func() bool {
			s.checkTasks(s.workers[0], "fills")
			return s.cluster.Count("fills") >= 2
		})
		s.expect(s.Run("", "sh", "-c", command), want)
	}
	s.expect(s.consume("refused", 1), `"px": 10.255`, `px:i64:2: "10.255" has more than 2 decimals`)
	s.expect(s.consume("journal", 2), "ledger.stream:fills\tACME\t", `"ts":1791797400000000001`, `"seq":1`)
	s.Await("the consumer", func() bool {
		return strings.Contains(s.ctl("consumers %s/fills --format jsonl", s.cluster.URL), `"position":"2"`)
	})
	s.remove("journal")
}

// testRefusals continues with the guide's sink.
func (s *site) testRefusals(*testing.T) {
	s.ctl("create %s/bare --field px:i64:2", s.cluster.URL)
	_, answer := s.workers[0].Call(http.MethodPut, "/connectors/bare/config", s.sink("fills", s.cluster, "bare", nil))
	s.expect(string(answer), fmt.Sprintf("ledgerctl alter %s/bare --add kafka_offset:u64", s.cluster.URL))

	// The topic grows past its old offsets while no task watches.
	s.workers[0].Do(http.MethodPut, "/connectors/fills/stop", nil)
	s.Await("the end of the task", func() bool { return len(s.workers[0].Tasks("fills")) == 0 })
	s.Finish(s.connect.Tool("TopicCommand", "--delete", "--topic", "fills")...)
	fills := strings.Repeat(`{"ts": 1, "sym": "BOLT", "px": 1, "qty": 1}`+"\n", 10)
	s.Run(fills, s.connect.Tool("ConsoleProducer", "--topic", "fills")...)
	s.workers[0].Do(http.MethodPut, "/connectors/fills/resume", nil)
	s.Await("the task's failure", func() bool {
		tasks := s.workers[0].Tasks("fills")
		return len(tasks) == 1 && strings.Contains(tasks[0].Trace, "The topic was recreated")
	})
	if stored := s.cluster.Count("fills"); stored != 2 {
		s.Fail(fmt.Errorf("the stream has %d records, and not 2", stored))
	}
	s.remove("fills")
}
