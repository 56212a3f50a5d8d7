//go:build unix

// Package clients is the conformance suite for the clients of all languages. README.md describes it.
package clients

import (
	"cmp"
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
)

// roleVariable makes the test binary a server or Go's adapter, so that the suite can kill them and builds nothing.
const roleVariable = "LEDGER_CLIENTS_ROLE"

// patienceVariable shortens the wait for a response. It is for planted faults, some of which withhold one.
const patienceVariable = "LEDGER_CLIENTS_PATIENCE"

var onlyClient = flag.String("client", "", "the only client to test, such as java")

// scratch is a directory that lasts as long as the test binary.
var scratch string

func TestMain(m *testing.M) {
	switch os.Getenv(roleVariable) {
	case "server":
		runServer(os.Args[1])
	case "adapter":
		runGoAdapter()
	default:
		scratch = must(os.MkdirTemp("", "clients"))
		defer os.RemoveAll(scratch)
		m.Run()
	}
}

func patience() time.Duration {
	given, _ := time.ParseDuration(os.Getenv(patienceVariable)) // 0 if it is not set
	return cmp.Or(given, poll.Patience)
}

func must[T any](value T, err error) T {
	mustSucceed(err)
	return value
}

func mustSucceed(err error) {
	if err != nil {
		panic(err)
	}
}

type scenario struct {
	name  string
	needs string // features
	run   func(*suite)
}

// The scenarios of the short tier.
var quick = []string{"values", "lost responses", "codes of writers"}

var scenarios = []scenario{
	{"values", "", values},
	{"producer IDs", "names", producerIDs},
	{"partition keys", "sets", partitionKeys},
	{"ensure", "", ensure},
	{"schema change", "", schemaChange},
	{"replaced stream", "", replacedStream},
	{"roles", "", roles},
	{"TLS", "tls", overTLS},
	{"renewed certificate", "tls", renewedCertificate},
	{"unlisted leader", "", unlistedLeader},
	{"emptied node", "", emptiedNode},
	{"standalone pair", "", standalonePair},
	{"Unix socket", "unix", overUnixSocket},
	{"pings", "", pings},
	{"old server", "current", oldServer},

	{"lost responses", "", lostResponses},
	{"transitions", "", transitions},
	{"send during an outage", "unique", sendDuringOutage},
	{"unique in a queue", "unique", uniqueInQueue},
	{"receipts", "receipts", receipts},
	{"killed client", "", killedClient},
	{"takeover", "", takeover},
	{"single takeover", "", singleTakeover},
	{"fenced in doubt", "", fencedInDoubt},
	{"outage", "", outage},
	{"lost batches", "", lostBatches},
	{"growing set", "sets", growingSet},
	{"unique", "unique", uniqueKeys},
	{"unique window", "unique", uniqueWindow},

	{"codes of writers", "", codesOfWriters},
	{"codes in doubt", "", codesInDoubt},
	{"producer after a loss", "", producerAfterLoss},
	{"codes of readers", "", codesOfReaders},

	{"long scan", "", longScan},
	{"cursors", "cursors", cursors},
	{"rewinds", "cursors", rewinds},
	{"retention", "", retentionGap},
	{"find", "", find},
	{"query", "queries", query},
	{"net", "net", netRecords},
	{"consumer", "consumers", consumer},
	{"consumer after a loss", "consumers", consumerAfterLoss},
	{"outage within a step", "consumers", outageWithinStep},
	{"standby", "consumers locks", standby},
	{"reset consumer", "consumers locks", resetConsumer},
	{"consumer of a set", "consumers locks sets", consumerOfSet},
	{"missed deletion", "consumers", missedDeletion},

	{"random faults", "", randomFaults},
	{"failover", "", failover},
}

func TestClients(t *testing.T) {
	known := slices.ContainsFunc(adapters, func(a adapterKind) bool { return a.name == *onlyClient })
	if *onlyClient != "" && !known {
		t.Fatalf("there is no client %s", *onlyClient)
	}
	for _, a := range adapters {
		if *onlyClient != "" && a.name != *onlyClient {
			continue
		}
		t.Run(a.name, func(t *testing.T) {
			if a.name != "go" {
				longtest.SlowSequential(t)
			}
			t.Parallel()
			command := a.command(t)
			features := (&suite{T: t, command: command}).start().ok("features")
			for _, sc := range scenarios {
				t.Run(sc.name, func(t *testing.T) {
					if !slices.Contains(quick, sc.name) {
						longtest.MoreCases(t)
					}
					s := &suite{T: t, command: command, features: features}
					for feature := range strings.FieldsSeq(sc.needs) {
						if !s.supports(feature) {
							t.Skipf("tier: the client does not have the feature %s", feature)
						}
					}
					t.Parallel()
					sc.run(s)
				})
			}
		})
	}
}

// A suite is one scenario with one kind of client.
type suite struct {
	*testing.T
	command  []string // starts the adapter
	features []string
}

func (s *suite) supports(feature string) bool { return slices.Contains(s.features, feature) }

func (s *suite) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}
