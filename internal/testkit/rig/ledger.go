package rig

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Token is the credential of every Ledger that this process starts.
var Token = rand.Text() + rand.Text()

// A Ledger is a server or a cluster.
type Ledger struct {
	URL   string
	Nodes []*Process

	group     *Group
	ledgerctl string
	wire      []string
	web       []string
}

// StartLedger starts a server, or a cluster of several nodes. Their directories are name0, name1 and so on.
func (g *Group) StartLedger(ledgerctl, name string, nodes int) *Ledger {
	g.Write("token", Token)
	g.Env = append(g.Env, "LEDGER_TOKEN_FILE=token")
	l := &Ledger{group: g, ledgerctl: ledgerctl, wire: g.Addresses(nodes), web: g.Addresses(nodes)}
	l.URL = "ledger://" + strings.Join(l.wire, ",")
	raft := g.Addresses(nodes)
	for i := range nodes {
		dir := fmt.Sprint(name, i)
		switch {
		case nodes == 1:
			g.Fail(os.Mkdir(filepath.Join(g.Dir, dir), 0o700))
		case i == 0:
			g.Finish(ledgerctl, "cluster", "create", dir, "--node", raft[0])
		default:
			g.Finish(ledgerctl, "cluster", "join", dir, "--node", raft[i], "--member", raft[0])
		}
		l.Nodes = append(l.Nodes,
			g.Start(ledgerctl, "serve", dir, "--wire", l.wire[i], "--http", l.web[i], "--token-file", "token"))
		l.AwaitNode(i)
	}
	if nodes > 1 {
		l.Leader()
	}
	return l
}

// AwaitNode waits until a node is ready.
func (l *Ledger) AwaitNode(i int) {
	l.group.Await("a server", func() bool { return isHealthy("http://" + l.web[i] + "/readyz") })
}

// Leader waits until all nodes of a cluster are up, and returns the leader.
func (l *Ledger) Leader() *Process {
	leader := l.Nodes[0]
	l.group.Await("the voters", func() bool {
		// It fails while there is no leader.
		status, _ := l.group.Command(l.ledgerctl, "cluster", "status", l.URL, "--format", "csv").Output()
		for line := range strings.Lines(string(status)) {
			for i, address := range l.wire {
				if strings.Contains(line, ",leader,") && strings.Contains(line, ","+address+",") {
					leader = l.Nodes[i]
				}
			}
		}
		return strings.Count(string(status), ",voter,up,") == len(l.Nodes)-1
	})
	return leader
}

// Count returns the number of records in a stream or set.
func (l *Ledger) Count(stream string) int {
	table := l.group.Run("", l.ledgerctl, "query", l.URL+"/"+stream, "--select", "count()", "--format", "csv")
	_, figure, _ := strings.Cut(strings.TrimSpace(table), "\n")
	records, err := strconv.Atoi(figure)
	l.group.Fail(err)
	return records
}

// web has a limit, because a frozen process accepts connections.
var web = &http.Client{Timeout: 30 * time.Second}

func isHealthy(url string) bool {
	response, err := web.Get(url)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}
