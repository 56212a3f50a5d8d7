package embedding

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/client"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// pipelineBatches returns how many batches one run sends. A run of less than 100 ms mostly measures the scheduler.
func pipelineBatches(size int) int { return max(8192, 65536/size) }

// pipelineServer returns a client of a new server.
func pipelineServer(b *testing.B) *client.Client {
	registry := must(server.OpenRegistry(b.TempDir(), server.RegistryOptions{}))
	s := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	go func() { _ = s.Serve(l) }() // a failure shows in the requests
	c := must(client.Dial(b.Context(), l.Addr().String(), client.Options{Token: "secret"}))
	b.Cleanup(func() { must(0, errors.Join(c.Close(), s.Shutdown(context.Background()), registry.Close())) })
	return c
}

// BenchmarkPipeline compares the rate of a store.Producer of structs with that of one of rows. The runs alternate, and
// each has a new stream.
func BenchmarkPipeline(b *testing.B) {
	for _, durability := range []stream.Durability{stream.Os, stream.Commit} {
		for _, size := range []int{1, 256} {
			b.Run(fmt.Sprintf("durability=%v/batch=%d", durability, size), func(b *testing.B) {
				c, config := pipelineServer(b), store.Config{Schema: shapes.FillSchema(), Durability: durability}
				var rates [2]measure.Series
				for turn := 0; b.Loop(); turn++ {
					for k := range rates {
						way := (turn + k) % len(rates)
						rates[way] = append(rates[way], pipelineRate(b.Context(), c, config, way, size))
					}
				}
				b.ReportMetric(rates[0].Median(), "records/s")
				b.ReportMetric(measure.Ratios(rates[1], rates[0]).Median(), "typed/rows")
			})
		}
	}
}

// pipelineRate returns the records a second of a producer of rows (way 0) or of structs (1).
func pipelineRate(ctx context.Context, c *client.Client, config store.Config, way, size int) float64 {
	db := c.Store()
	must(0, db.Create(ctx, "fills", config))
	s := must(db.Open(ctx, "fills", store.OpenOptions{}))
	defer func() { must(0, errors.Join(s.Close(), db.Remove(ctx, "fills"))) }()
	typed, fills := must(store.Bind[shapes.Fill](s)), make([]shapes.Fill, size)
	for i := range fills {
		fills[i] = shapes.Fill{TS: int64(i), Px: int32(10_000 + i), Qty: int32(1 + i%89)}
	}
	rows := must(typed.Encode(ctx, nil, fills))
	var took time.Duration
	n := pipelineBatches(size)
	if way == 0 {
		took = pipelineProducer(ctx, must(s.OpenProducer(ctx, "gateway", store.ProducerOptions{})), rows, n)
	} else {
		took = pipelineProducer(ctx, must(typed.OpenProducer(ctx, "gateway", store.ProducerOptions{})), fills, n)
	}
	return float64(n*size) / took.Seconds()
}

func pipelineProducer[T any](ctx context.Context, p *store.Producer[T], values []T, batches int) time.Duration {
	began := time.Now()
	for range batches {
		must(p.Send(ctx, values))
	}
	err := p.Flush(ctx)
	return must(time.Since(began), err)
}
