package rig

import (
	"fmt"
	"slices"
	"strings"
)

// brokerSettings are for a broker that is also a controller.
const brokerSettings = `process.roles=broker,controller
node.id=%[1]d
log.dirs=broker%[1]d
listeners=PLAINTEXT://%[2]s,CONTROLLER://%[3]s
advertised.listeners=PLAINTEXT://%[2]s,CONTROLLER://%[3]s
controller.listener.names=CONTROLLER
controller.quorum.voters=%[4]s
`

// StartKafka starts brokers in KRaft mode with further settings, and returns their addresses without waiting for them.
// java is a command that needs only the name of a class.
func (g *Group) StartKafka(java []string, nodes int, settings string) string {
	brokers, controllers := g.Addresses(nodes), g.Addresses(nodes)
	var voters []string
	for i, address := range controllers {
		voters = append(voters, fmt.Sprintf("%d@%s", i, address))
	}
	for i := range nodes {
		file := fmt.Sprintf("broker%d.properties", i)
		g.Write(file, fmt.Sprintf(brokerSettings, i, brokers[i], controllers[i], strings.Join(voters, ","))+settings)
		format := []string{"kafka.tools.StorageTool", "format", "-t", "LedgerPeersBenchmarkAA", "-c", file}
		g.Finish(slices.Concat(java, format)...)
		g.Start(slices.Concat(java, []string{"kafka.Kafka", file})...)
	}
	return strings.Join(brokers, ",")
}
