package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// client is the worker for a server or cluster.
type client struct {
	url     string
	db      *store.Store
	streams int

	fills    store.Typed[row]
	producer *store.Producer[row]
	rows     [batchMax]row
	sent     uint64
	checked  uint64
}

func (c *client) do(command string, args []int) ([]float64, error) {
	ctx := context.Background()
	switch command {
	case "create":
		return nil, c.create(ctx, durabilityOf(args[0]))
	case "send":
		return c.sendFor(ctx, time.Duration(args[0])*time.Millisecond, args[1])
	case "wait":
		return c.waitFor(ctx, time.Duration(args[0])*time.Millisecond)
	case "check":
		return nil, c.check(ctx)
	}
	return nil, errors.ErrUnsupported
}

func (c *client) create(ctx context.Context, d stream.Durability) (err error) {
	if c.db == nil {
		c.db, err = connect.Open(ctx, c.url, connect.Options{})
		if err != nil {
			return err
		}
	}
	c.streams++
	c.sent, c.checked = 0, 0
	c.fills, err = store.Ensure[row](ctx, c.db, fmt.Sprint("fills", c.streams), store.Config{Durability: d})
	if err != nil {
		return err
	}
	c.producer, err = c.fills.OpenProducer(ctx, "gateway", store.ProducerOptions{})
	return err
}

func (c *client) send(ctx context.Context, n int) (*store.Pending, error) {
	for i := range n {
		c.rows[i].generate(c.sent, timeOf(c.sent))
		c.sent++
	}
	return c.producer.Send(ctx, c.rows[:n])
}

// sendFor sends without waiting. The rate counts the time until the last acknowledgement.
func (c *client) sendFor(ctx context.Context, lasts time.Duration, batch int) ([]float64, error) {
	began, first := time.Now(), c.sent
	for time.Since(began) < lasts {
		for range batchMax / batch {
			if _, err := c.send(ctx, batch); err != nil {
				return nil, err
			}
		}
	}
	err := c.producer.Flush(ctx)
	return rate(int(c.sent-first), time.Since(began)), err
}

// waitFor sends one fill after the other has been acknowledged.
func (c *client) waitFor(ctx context.Context, lasts time.Duration) ([]float64, error) {
	var times []int64
	for began := time.Now(); time.Since(began) < lasts; {
		sent := time.Now()
		pending, err := c.send(ctx, 1)
		if err != nil {
			return nil, err
		}
		if _, err := pending.Wait(ctx); err != nil {
			return nil, err
		}
		times = append(times, int64(time.Since(sent)))
	}
	return median(times), nil
}

// check reads back what was sent since the last check.
func (c *client) check(ctx context.Context) error {
	for rows, err := range c.fills.Scan(ctx, store.ScanRequest{From: new(stream.Seq(c.checked))}) {
		if err != nil {
			return err
		}
		for i := range rows {
			if !rows[i].is(c.checked) {
				return errWrong(c.checked)
			}
			c.checked++
		}
	}
	return checkCount(c.checked, int(c.sent))
}
