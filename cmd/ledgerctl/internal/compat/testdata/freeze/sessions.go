package main

import (
	"context"
	"net"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

// sessions expects the stream "fills" in the directories "served" and "node", and is killed. In both,
// instance 2 takes producer 1 over from instance 1. The node does the same for producer 2 after its
// checkpoint. Each producer has one batch.
func main() {
	ctx := context.Background()
	registry, err := server.OpenRegistry("served", server.RegistryOptions{})
	check(err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	go func() { check(server.New(registry, server.Options{Access: server.TokenAccess("frozen")}).Serve(l)) }()
	for instance := range 2 {
		c, err := client.Dial(ctx, l.Addr().String(), client.Options{Token: "frozen"})
		check(err)
		s, err := c.OpenWith(ctx, "fills", client.StreamOptions{Producer: stream.ProducerID{1}, Takeover: instance == 1})
		check(err)
		if instance == 0 {
			_, _, err = s.Append(ctx, append(batch(1), batch(2)...))
			check(err)
		}
	}

	for i, open := range []func(string, cluster.Options) (*cluster.Node, error){cluster.Create, cluster.Open} {
		n, err := open("node", cluster.Options{Listen: "127.0.0.1:25001", Advertise: "localhost:25001"})
		check(err)
		_, err = n.Lead(ctx)
		check(err)
		id, fills := stream.ProducerID{byte(1 + i)}, n.Pin("fills", [16]byte{})
		s, err := fills.OpenSession(ctx, cluster.SessionOptions{Producer: id, Instance: [16]byte{1}, New: true})
		check(err)
		_, _, err = n.AppendWith(ctx, "fills", batch(1+i), cluster.AppendOptions{Producer: id, Number: 1, Session: s})
		check(err)
		s.Close()
		_, err = fills.OpenSession(ctx, cluster.SessionOptions{Producer: id, Instance: [16]byte{2}, Takeover: true})
		check(err)
		if i == 0 {
			check(n.Close())
		}
	}
	time.Sleep(time.Second) // the end of the first session is logged in the background
	kill("node/fills", 1)
}
