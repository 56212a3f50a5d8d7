package restart

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

const locationVariable = "LEDGER_RESTART_LOCATION"

type order struct {
	Seq uint64
	TS  int64
	ID  uint64
	Sym string `ledger:"sym,dict=u16"`
}

// The test binary is also the program that is killed.
func TestMain(m *testing.M) {
	if location := os.Getenv(locationVariable); location != "" {
		log.Fatal(beBusy(location))
	}
	m.Run()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(ctx context.Context, location string, onNote func(string)) *store.Store {
	return must(connect.Open(ctx, location, connect.Options{Client: client.Options{Token: "secret"}, OnNote: onNote}))
}

// batchesMax bounds what a goroutine appends, in case a loaded machine delays the kill.
const batchesMax = 3000

// beBusy appends in three goroutines until it is killed. It prints a line once the first batch is acknowledged.
func beBusy(location string) error {
	ctx, cancel := context.WithTimeout(context.Background(), poll.Patience)
	defer cancel()
	orders := must(store.Ensure[order](ctx, open(ctx, location, nil), "orders", store.Config{AnyDurability: true}))
	appendSome := func() error {
		batch := make([]order, 1+rand.IntN(4))
		for i := range batch {
			batch[i] = order{TS: 1, ID: rand.Uint64(), Sym: fmt.Sprint("S", rand.IntN(20))}
		}
		_, err := orders.Append(ctx, batch)
		return err
	}
	if err := appendSome(); err != nil {
		return err
	}
	fmt.Println("busy")
	failed := make(chan error)
	for range 3 {
		go func() {
			for range batchesMax {
				if err := appendSome(); err != nil {
					failed <- err
					return
				}
			}
			<-ctx.Done()
			failed <- ctx.Err()
		}()
	}
	return <-failed
}

// killBusyProgram starts the program, calls meanwhile, and kills the program at a random moment.
func killBusyProgram(t *testing.T, location string, meanwhile func()) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env, cmd.Stderr = append(os.Environ(), locationVariable+"="+location), os.Stderr
	out := bufio.NewReader(must(cmd.StdoutPipe()))
	check(t, cmd.Start())
	_, err := out.ReadString('\n')
	if err == nil {
		meanwhile()
		time.Sleep(rand.N(4 * time.Millisecond))
	}
	check(t, errors.Join(err, cmd.Process.Kill()))
	if err := cmd.Wait(); cmd.ProcessState.Exited() {
		t.Fatalf("the program has ended by itself: %v", err)
	}
}

// serve returns the location of a server for a directory.
func serve(t *testing.T, root string, o stream.OpenOptions) string {
	t.Helper()
	o.WriteStallTimeout = poll.Patience
	registry := must(server.OpenRegistry(root, server.RegistryOptions{Stream: o}))
	s := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	go func() { _ = s.Serve(l) }() // a failure shows in the requests
	t.Cleanup(func() { check(t, errors.Join(s.Shutdown(context.Background()), registry.Close())) })
	return "ledger://" + l.Addr().String()
}

func scan(t *testing.T, orders store.Typed[order], from stream.Seq) (all []order) {
	t.Helper()
	for batch, err := range orders.Scan(t.Context(), store.ScanRequest{From: &from}) {
		check(t, err)
		all = append(all, batch...)
	}
	return all
}

// needMarks skips a test on a system where a reader cannot tell whether a writer lives.
func needMarks(t *testing.T) {
	t.Helper()
	f := must(disk.OS().Open(os.Args[0]))
	_, err := f.Marked()
	check(t, f.Close())
	if err != nil {
		t.Skip(err)
	}
}

func TestRandomKills(t *testing.T) {
	needMarks(t)
	for _, mode := range []stream.Durability{stream.Commit, stream.Sealed, stream.Os} {
		for _, kind := range []string{"embedded", "server"} {
			t.Run(fmt.Sprint(mode, "/", kind), func(t *testing.T) {
				location := t.TempDir()
				if kind == "server" {
					location = serve(t, location, stream.OpenOptions{})
				}
				db := open(t.Context(), location, nil)
				must(store.Ensure[order](t.Context(), db, "orders", store.Config{Capacity: 512, Durability: mode}))
				check(t, db.Close())
				var next stream.Seq
				kills := longtest.Pick(2, 10, 200)
				for i := range kills {
					next = killAndRestart(t, location, next, kind == "embedded" && i%2 == 1)
				}
				t.Logf("%d kills, %d records, no difference", kills, next)
			})
		}
	}
}

// killAndRestart compares what a successor reads from a number on with what precedes its append. It returns where that
// append ends. A standby is a handle that has already read beside the killed program.
func killAndRestart(t *testing.T, location string, from stream.Seq, withStandby bool) stream.Seq {
	t.Helper()
	ctx := t.Context()
	ensure := func(db *store.Store) store.Typed[order] {
		return must(store.Ensure[order](ctx, db, "orders", store.Config{AnyDurability: true}))
	}
	early := open(ctx, location, nil)
	defer func() { check(t, early.Close()) }()
	standby := ensure(early)
	killBusyProgram(t, location, func() {
		if withStandby {
			scan(t, standby, from)
		}
	})

	db := open(ctx, location, func(text string) { t.Errorf("the successor is warned: %s", text) })
	defer func() { check(t, db.Close()) }()
	orders := ensure(db)
	read := scan(t, orders, from)
	if seen := scan(t, standby, from); !slices.Equal(seen, read) {
		t.Fatalf("the standby has read %d records, and the successor %d", len(seen), len(read))
	}
	appended := must(orders.Append(ctx, []order{{TS: 1, Sym: "S0"}}))[0]
	stored := scan(t, orders, from)
	if len(read) == 0 || !slices.Equal(read, stored[:appended.First-from]) {
		t.Fatalf("the successor has read %d records, and %d precede its append", len(read), appended.First-from)
	}
	must(orders.Stream().Retain(ctx, retention.Policy{BeforeSeq: uint64(from)}, false)) // keeps the directory small
	return appended.End
}
