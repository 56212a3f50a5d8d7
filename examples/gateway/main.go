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
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/schema"
	"example.com/ledger/store"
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
	c, err := dial(ctx, args[0])
	if err != nil {
		return err
	}
	db := c.Store()
	defer db.Close()
	s, err := db.Open(ctx, args[1], store.OpenOptions{Schema: Orders()})
	if err != nil {
		return err
	}
	return send(ctx, s, uint32(id), count)
}

// dial connects, however long the server is away.
func dial(ctx context.Context, address string) (*client.Client, error) {
	for {
		c, err := client.Dial(ctx, address, client.Options{Token: os.Getenv("LEDGER_TOKEN")})
		if err == nil || errors.Is(err, wire.ErrUnauthorized) || ctx.Err() != nil {
			return c, err
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
		}
	}
}

// send appends the orders from the one after the newest to count, and returns when all
// are as durable as the stream promises.
func send(ctx context.Context, s *store.Stream, id uint32, count uint64) error {
	orders, err := store.BindByName[order](s)
	if err != nil {
		return err
	}
	var name stream.ProducerID
	copy(name[:], "gateway")
	binary.LittleEndian.PutUint32(name[12:], id)
	// The gateway that was killed may still be counted as connected, so its successor takes the name over.
	producer, err := orders.OpenProducer(ctx, hex.EncodeToString(name[:]), store.ProducerOptions{Takeover: true})
	if err != nil {
		return err
	}
	for n := producer.Newest() + 1; n <= count; n++ {
		if _, err := producer.Send(ctx, []order{{TS: time.Now().UnixNano(), Gateway: id, Order: n}}); err != nil {
			return err
		}
	}
	return producer.Flush(ctx)
}
