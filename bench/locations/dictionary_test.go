package locations

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/bench/internal/venue"
	"example.com/ledger/cluster"
	"example.com/ledger/server"
)

// orders returns CSV with a new client order ID of 36 bytes in each of the records [from, to).
func orders(from, to int) *strings.Reader {
	var b strings.Builder
	b.WriteString("ts,id\n")
	for n := from; n < to; n++ {
		fmt.Fprintf(&b, "2026-01-02T03:04:05Z,%016x-%019d\n", uint64(n)*0x9e3779b97f4a7c15, n)
	}
	return strings.NewReader(b.String())
}

// serve returns the URL of a server for root, which may be a cluster of one node.
func serve(b *testing.B, root string, replicated bool) string {
	l, o := must(net.Listen("tcp", "127.0.0.1:0")), server.RegistryOptions{}
	if replicated {
		o.Node = must(cluster.Create(root, cluster.Options{Listener: must(net.Listen("tcp", "127.0.0.1:0"))}))
		b.Cleanup(func() { must(0, o.Node.Close()) })
		must(o.Node.Lead(b.Context()))
	}
	registry := must(server.OpenRegistry(root, o))
	token, path := server.NewToken(), filepath.Join(b.TempDir(), "token")
	must(0, server.SaveToken(path, token))
	b.Setenv("LEDGER_TOKEN_FILE", path)
	s := server.New(registry, server.Options{Access: server.TokenAccess(token)})
	go func() { _ = s.Serve(l) }() // a failure shows in the commands
	b.Cleanup(func() { must(0, errors.Join(s.Shutdown(context.Background()), registry.Close())) })
	return "ledger://" + l.Addr().String()
}

// BenchmarkDictionary times ledgerctl get, and the append of one new string, with a large dictionary and with
// one of 10 strings. The streams have equally many records.
func BenchmarkDictionary(b *testing.B) {
	tool := must(venue.Tool(b.Context(), b.TempDir()))
	run := func(input *strings.Reader, args ...string) float64 {
		cmd, began := exec.Command(tool, args...), time.Now()
		if input != nil {
			cmd.Stdin = input
		}
		if said, err := cmd.CombinedOutput(); err != nil {
			panic(fmt.Sprintf("%v: %v: %s", args, err, said))
		}
		return time.Since(began).Seconds() * 1000
	}
	for _, site := range []struct {
		name  string
		count int
	}{{"directory", 1_000_000}, {"server", 1_000_000}, {"cluster", 200_000}} {
		b.Run(site.name, func(b *testing.B) {
			root, next := b.TempDir(), site.count
			for name, distinct := range map[string]int{"/large": site.count, "/small": 10} {
				run(nil, "create", root+name, "--field", "id:u32")
				run(orders(0, distinct), "append", root+name, "--learn", "id")
				rest := "ts,id\n" + strings.Repeat("1,1\n", site.count-distinct)
				run(strings.NewReader(rest), "append", root+name, "--raw-values")
			}
			if site.name != "directory" {
				root = serve(b, root, site.name == "cluster")
			}
			var get, add [2]measure.Series
			for ; b.Loop(); next++ {
				for i, name := range []string{"/large", "/small"} {
					get[i] = append(get[i], run(nil, "get", root+name, "5"))
					add[i] = append(add[i], run(orders(next, next+1), "append", root+name, "--learn", "id"))
				}
			}
			b.ReportMetric(get[1].Median(), "small-get-ms")
			b.ReportMetric(measure.Ratios(get[0], get[1]).Median(), "get-ratio")
			b.ReportMetric(add[1].Median(), "small-add-ms")
			b.ReportMetric(measure.Ratios(add[0], add[1]).Median(), "add-ratio")
		})
	}
}
