//go:build linux

package main

import (
	"fmt"
	"os"
	"os/exec"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const ordersPerSecond = 10_000

// measureLag prints how far the committed position of each language's consumer is behind, after each tenth.
func measureLag(location string) {
	q := &queue{site: newSite(location), options: store.ProducerOptions{Unique: "account,id", Window: 24 * time.Hour}}
	defer q.remove()
	q.open(stream.Commit, "go")
	defer q.close()
	names := []string{"go"}
	if location != "directory" {
		names = append(names, "java", "python")
		for _, consumer := range []*exec.Cmd{
			command("java", "-cp", *classPath, "day/Consume.java", q.location()),
			command(*python, "day/consume.py", q.location()),
		} {
			consumer.Stderr = os.Stderr
			check(consumer.Start())
			defer kill(consumer)
		}
	}
	q.send(1)
	for _, name := range names {
		until("the consumer in "+name, func() bool { return q.behind(name) == 0 })
	}
	fmt.Printf("%s: lag in ms\ntenth %7s\n", location, names)
	began := time.Now()
	for tenth := range 10 {
		for time.Since(began) < *lagTime*time.Duration(tenth+1)/10 {
			q.send(int(time.Since(began).Seconds()*ordersPerSecond) - q.sent)
			time.Sleep(time.Second / ordersPerSecond)
		}
		var lags []int
		for _, name := range names {
			lags = append(lags, q.behind(name)*1000/ordersPerSecond)
		}
		fmt.Printf("%5d %7d\n", tenth+1, lags)
	}
}

// behind returns how many of the orders that were sent a consumer has not committed.
func (q *queue) behind(name string) int {
	position, _, err := must(q.orders.Stream().Consumer(ctx, name)).Position(ctx)
	check(err)
	return q.sent - int(position.Seq)
}
