package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/retention"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

type order struct {
	TS      int64
	ID      string `ledger:"id,char16"`
	Account string `ledger:"account,dict"`
	Qty     int64
}

var ctx = context.Background()

// keys DIR fills the queue "orders". The directory "node" becomes a cluster of one node, which is killed. There,
// "orders" is in a checkpoint, and the equal queue "late" follows the checkpoint in the Raft log.
func main() {
	if os.Args[1] != "node" {
		fill(os.Args[1], connect.Options{}, "orders")
		return
	}
	o := cluster.Options{Listen: "127.0.0.1:21001"}
	n, err := cluster.Create("node", o)
	check(err)
	fillNode(n, "orders")
	check(n.Close())
	n, err = cluster.Open("node", o)
	check(err)
	fillNode(n, "late")
	kill("node/late", 0)
}

func fillNode(n *cluster.Node, name string) {
	_, err := n.Lead(ctx)
	check(err)
	registry, err := server.OpenRegistry("node", server.RegistryOptions{Node: n})
	check(err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	go func() { check(server.New(registry, server.Options{Access: server.TokenAccess("frozen")}).Serve(l)) }()
	fill("ledger://"+l.Addr().String(), connect.Options{Client: client.Options{Token: "frozen"}}, name)
}

// fill sends 350 orders, a second apart, and drops the first 200 in two steps.
func fill(location string, o connect.Options, name string) {
	db, err := connect.Open(ctx, location, o)
	check(err)
	orders, err := store.Ensure[order](ctx, db, name, store.Config{Capacity: 100})
	check(err)
	producer, err := orders.OpenProducer(ctx, "gateway", store.ProducerOptions{Unique: "account,id", Window: time.Hour})
	check(err)
	for i := range int64(350) {
		sent := order{(1700000000 + i) * 1e9, fmt.Sprint("ORDER-", i), fmt.Sprint("A", i%3), 1 + i%3}
		_, err = producer.Append(ctx, []order{sent})
		check(err)
	}
	check(producer.Close())
	for _, policy := range []retention.Policy{{BeforeSeq: 100}, {BeforeSeq: 200}} {
		_, err = orders.Stream().Retain(ctx, policy, false)
		check(err)
	}
	check(db.Close())
}
