package main

import (
	"crypto/rand"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// addresses returns free ones on loopback. Their UDP ports are as good as certain to be free too.
func (g *group) addresses(n int) []string {
	all := make([]string, n)
	for i := range all {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			g.fail(err)
			break
		}
		defer l.Close() // only at the end, so that all differ
		all[i] = l.Addr().String()
	}
	return all
}

func (g *group) write(name, text string) {
	g.fail(os.WriteFile(filepath.Join(g.dir, name), []byte(text), 0o600))
}

func startLedger(r *run, g *group, nodes int) *process {
	ledgerctl := r.programs.ledgerctl
	g.write("token", rand.Text()+rand.Text())
	g.env = []string{"LEDGER_TOKEN_FILE=token"}
	all := g.addresses(3 * nodes)
	wire, web, raft := all[:nodes], all[nodes:2*nodes], all[2*nodes:]
	for i := range nodes {
		dir := fmt.Sprint("node", i)
		switch {
		case nodes == 1:
			g.fail(os.Mkdir(filepath.Join(g.dir, dir), 0o700))
		case i == 0:
			g.finish(ledgerctl, "cluster", "create", dir, "--node", raft[0])
		default:
			g.finish(ledgerctl, "cluster", "join", dir, "--node", raft[i], "--member", raft[0])
		}
		g.start(ledgerctl, "serve", dir, "--wire", wire[i], "--http", web[i], "--token-file", "token")
		g.await("a server", func() bool { return isReady(web[i]) })
	}
	url := "ledger://" + strings.Join(wire, ",")
	if nodes > 1 {
		g.await("the voters", func() bool {
			status, _ := g.command([]string{ledgerctl, "cluster", "status", url, "--format", "csv"}).Output()
			return strings.Count(string(status), ",voter,up,") == nodes-1
		})
	}
	return g.start(r.programs.worker, "client", url)
}

func isReady(address string) bool {
	response, err := http.Get("http://" + address + "/readyz")
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// kafkaSettings are for a broker that is also a controller. The kernel sizes the sockets' buffers, as for Ledger.
const kafkaSettings = `process.roles=broker,controller
node.id=%[1]d
log.dirs=node%[1]d
listeners=PLAINTEXT://%[2]s,CONTROLLER://%[3]s
advertised.listeners=PLAINTEXT://%[2]s,CONTROLLER://%[3]s
controller.listener.names=CONTROLLER
controller.quorum.voters=%[4]s
auto.create.topics.enable=false
socket.send.buffer.bytes=-1
socket.receive.buffer.bytes=-1
replica.socket.receive.buffer.bytes=-1
`

func startKafka(r *run, g *group, nodes int) *process {
	all := g.addresses(2 * nodes)
	brokers, controllers := all[:nodes], all[nodes:]
	var voters []string
	for i, address := range controllers {
		voters = append(voters, fmt.Sprintf("%d@%s", i, address))
	}
	for i := range nodes {
		file := fmt.Sprintf("node%d.properties", i)
		g.write(file, fmt.Sprintf(kafkaSettings, i, brokers[i], controllers[i], strings.Join(voters, ",")))
		format := r.programs.java(nil, "kafka.tools.StorageTool", "format", "-t", "LedgerPeersBenchmarkAA", "-c", file)
		g.finish(format...)
		g.start(r.programs.java(brokerHeap, "kafka.Kafka", file)...)
	}
	return g.start(r.programs.peer("kafka", strings.Join(brokers, ","), strconv.Itoa(nodes))...)
}

func startAeron(r *run, g *group, nodes int) *process {
	const each = 5 // addresses of a member; the first is for clients
	all := g.addresses(each * nodes)
	var members, ingress []string
	for i := range nodes {
		members = append(members, strings.Join(all[each*i:][:each], ","))
		ingress = append(ingress, fmt.Sprintf("%d=%s", i, all[each*i]))
	}
	for i := range nodes {
		dir := fmt.Sprint("node", i)
		node := r.programs.java(plainHeap, "peers.AeronNode", strconv.Itoa(i), dir, filepath.Join(r.sharedMemory, dir))
		g.start(append(node, members...)...)
	}
	return g.start(r.programs.peer("aeron", filepath.Join(r.sharedMemory, "client"), strings.Join(ingress, ","))...)
}
