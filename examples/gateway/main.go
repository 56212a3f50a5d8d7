// Command gateway sends numbered orders to a ledger server, each exactly once,
// whatever is killed meanwhile: the network, the server, or itself.
//
//	gateway ADDRESS STREAM ID COUNT
//
// It keeps nothing on disk. Its id is a producer's, so the server knows which order it
// had last; a gateway that starts again asks for that and goes on with the next one.
// LEDGER_TOKEN has the server's token.
package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// Orders returns the schema of the stream: who sent an order, and which of his it is.
func Orders() *schema.Schema {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "gateway", Kind: schema.U32},
		schema.Field{Name: "order", Kind: schema.U64})
	if err != nil {
		panic(err) // the fields above are valid
	}
	return s
}

// An order is one record of the stream.
type order struct {
	Seq     uint64
	TS      int64
	Gateway uint32
	_       [4]byte
	Order   uint64
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "gateway:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) != 4 {
		return errors.New("usage: gateway ADDRESS STREAM ID COUNT")
	}
	id, err := strconv.ParseUint(args[2], 10, 32)
	if err != nil {
		return err
	}
	count, err := strconv.ParseUint(args[3], 10, 64)
	if err != nil {
		return err
	}
	s, c, err := connect(ctx, args[0], args[1], uint32(id))
	if err != nil {
		return err
	}
	defer c.Close()
	return send(ctx, s, uint32(id), count)
}

// connect opens the stream as the gateway's own producer, however long the server is
// away. The gateway that was killed may still be counted as connected: this one is its
// successor, so it takes the id over.
func connect(ctx context.Context, address, name string, id uint32) (*client.Stream, *client.Client, error) {
	var producer stream.ProducerID
	copy(producer[:], "gateway")
	binary.LittleEndian.PutUint32(producer[12:], id)
	for {
		c, err := client.Dial(ctx, address, client.Options{Token: os.Getenv("LEDGER_TOKEN")})
		if err == nil {
			s, err := c.OpenWith(ctx, name, client.StreamOptions{Schema: Orders(), Producer: producer, Takeover: true,
				StopOnError: true}) // so that order n is always batch n
			if err != nil {
				_ = c.Close()
			}
			return s, c, err
		}
		if errors.Is(err, wire.ErrUnauthorized) || ctx.Err() != nil {
			return nil, nil, err
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
		}
	}
}

// send appends the orders from the one after the newest to count, and returns when all
// are as durable as the stream promises.
func send(ctx context.Context, s *client.Stream, id uint32, count uint64) error {
	orders, err := client.Bind[order](s)
	if err != nil {
		return err
	}
	var sent []*client.Pending
	for n := s.Newest() + 1; n <= count; n++ {
		batch := []order{{TS: time.Now().UnixNano(), Gateway: id, Order: n}}
		p, err := orders.AppendAsync(ctx, batch) // sent again, if need be, with this very time
		if err != nil {
			return err
		}
		sent = append(sent, p)
	}
	for _, p := range sent {
		if _, _, err := p.Wait(ctx); err != nil {
			return err
		}
	}
	return nil
}
