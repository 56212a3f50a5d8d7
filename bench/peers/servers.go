package main

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"example.com/ledger/internal/testkit/rig"
)

func startLedger(r *run, g *rig.Group, nodes int) *rig.Process {
	return g.Start(r.programs.worker, "client", g.StartLedger(r.programs.ledgerctl, "node", nodes).URL)
}

// kafkaSettings let the kernel size the sockets' buffers, as for Ledger.
const kafkaSettings = `auto.create.topics.enable=false
socket.send.buffer.bytes=-1
socket.receive.buffer.bytes=-1
replica.socket.receive.buffer.bytes=-1
`

func startKafka(r *run, g *rig.Group, nodes int) *rig.Process {
	brokers := g.StartKafka(r.programs.java(brokerHeap), nodes, kafkaSettings)
	return g.Start(r.programs.peer("kafka", brokers, strconv.Itoa(nodes))...)
}

func startAeron(r *run, g *rig.Group, nodes int) *rig.Process {
	const each = 5 // addresses of a member; the first is for clients
	all := g.Addresses(each * nodes)
	var members, ingress []string
	for i := range nodes {
		members = append(members, strings.Join(all[each*i:][:each], ","))
		ingress = append(ingress, fmt.Sprintf("%d=%s", i, all[each*i]))
	}
	for i := range nodes {
		dir := fmt.Sprint("node", i)
		node := r.programs.java(plainHeap, "peers.AeronNode", strconv.Itoa(i), dir, filepath.Join(r.sharedMemory, dir))
		g.Start(append(node, members...)...)
	}
	return g.Start(r.programs.peer("aeron", filepath.Join(r.sharedMemory, "client"), strings.Join(ingress, ","))...)
}
