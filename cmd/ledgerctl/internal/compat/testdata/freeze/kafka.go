package main

import (
	"context"
	"encoding/csv"
	"fmt"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"example.com/ledger/internal/testkit/rig"
)

// kafka SOURCE FLAG... lets the sink store the CSV records of its input in data/fills, with a real broker and worker.
// It kills the server, and writes the topic's ID to topic-id. make kafka-programs must have run in SOURCE. The flags
// are for ledgerctl create.
func main() {
	source := os.Args[1]
	ledgerctl := filepath.Join(source, "bin", "ledgerctl")
	all := messages()
	here, err := os.Getwd()
	check(err)

	g := rig.NewGroup(context.Background(), here)
	connect := g.StartConnect(source)
	server := g.StartLedger(ledgerctl, "server", 1)
	g.Finish(append([]string{ledgerctl, "create", server.URL + "/fills"}, os.Args[2:]...)...)
	worker := connect.StartWorker("")
	worker.AwaitHealth()
	g.Finish(connect.Tool("TopicCommand", "--create", "--topic", "fills", "--partitions", "3")...)
	worker.Do(http.MethodPut, "/connectors/frozen/config", map[string]string{
		"connector.class":                   "com.example.ledger.kafka.LedgerSinkConnector",
		"topics":                            "fills",
		"consumer.override.isolation.level": "read_committed",
		"value.converter":                   "org.apache.kafka.connect.storage.StringConverter",
		"ledger.location":                   server.URL,
		"ledger.token":                      rig.Token,
		"ledger.stream":                     "fills",
		"ledger.topic.numbers":              "fills:5",
		"ledger.kafka.bootstrap.servers":    connect.Broker,
	})
	for n := 1; n < len(batchEnds); n++ {
		lines := strings.Join(all[batchEnds[n-1]:batchEnds[n]], "")
		g.Run(lines, connect.Tool("ConsoleProducer", "--topic", "fills", "--reader-property", "parse.key=true")...)
		g.Await("the records", func() bool { return server.Count("fills") == batchEnds[n] })
	}
	description := g.Run("", connect.Tool("TopicCommand", "--describe", "--topic", "fills")...)
	server.Nodes[0].Kill()
	g.Fail(os.Rename(filepath.Join(g.Dir, "server0"), "data"))
	check(g.End())

	id := regexp.MustCompile(`TopicId: (\S+)`).FindStringSubmatch(description)
	if id == nil {
		log.Fatalf("no topic ID in: %s", description)
	}
	check(os.WriteFile("topic-id", []byte(id[1]), 0o600))
}

// messages returns a line for each record of the input: its symbol as the key, a tab, and JSON.
func messages() (lines []string) {
	rows, err := csv.NewReader(os.Stdin).ReadAll()
	check(err)
	for _, row := range rows[1:] {
		var members []string
		for i, name := range rows[0] {
			members = append(members, fmt.Sprintf("%q: %s", name, row[i]))
		}
		lines = append(lines, fmt.Sprintf("%s\t{%s}\n", row[4], strings.Join(members, ", ")))
	}
	return lines
}
