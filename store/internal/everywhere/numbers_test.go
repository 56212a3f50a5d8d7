package everywhere

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func ofAccount(account uint32) []rawOrder {
	return []rawOrder{{TS: 1, Account: account, Batch: int64(account)}}
}

func TestNumbersDoNotBecomeStrings(t *testing.T) {
	producerSites(t, func(s *producerSite) {
		gateway := s.orders(s.db, "orders", store.Config{})
		must(gateway.Append(s.ctx, ofAccount(1)))
		other := must(s.connect().Open(s.ctx, "orders", store.OpenOptions{}))
		house := uint32(must(other.Intern(s.ctx, "account", "HOUSE"))[0])
		for account, want := range map[uint32]error{0: nil, 1: nil, house: stream.ErrSchemaMismatch,
			house + 1: stream.ErrSchemaMismatch} {
			if _, err := gateway.Append(s.ctx, ofAccount(account)); !errors.Is(err, want) {
				s.Errorf("account %d: got %v, want %v", account, err, want)
			}
		}
		// A program means a code only if it has asked for the code.
		_, err := s.orders(s.connect(), "orders", store.Config{}).Append(s.ctx, ofAccount(house))
		if !errors.Is(err, stream.ErrSchemaMismatch) {
			s.Errorf("a new program: %v", err)
		}
		must(must(s.db.Open(s.ctx, "orders", store.OpenOptions{})).Intern(s.ctx, "account", "HOUSE"))
		must(gateway.Append(s.ctx, ofAccount(house)))
	}, "server", "cluster")
}

// Whichever comes first, no stored number is the code of the string, and the refusal outlasts the connection.
func TestNumbersRaceWithTheFirstString(t *testing.T) {
	kinds := []string{"server", "cluster", "three nodes"}
	producerSites(t, func(s *producerSite) {
		s.orders(s.db, "orders", store.Config{Partitions: 2, Key: "batch"})
		opened := must(s.db.Open(s.ctx, "orders", store.OpenOptions{Numbers: []string{"account"}}))
		gateway := must(store.BindByName[rawOrder](opened))
		other := must(s.connect().Open(s.ctx, "orders", store.OpenOptions{}))
		code := make(chan uint64, 1)
		var err error
		for account := uint32(1); err == nil; account++ { // the context bounds it
			if account == 5 {
				go func() { code <- must(other.Intern(s.ctx, "account", "HOUSE"))[0] }()
			}
			_, err = gateway.Append(s.ctx, ofAccount(account))
		}
		if !errors.Is(err, stream.ErrSchemaMismatch) {
			s.Fatal(err)
		}
		house := uint32(<-code)
		s.disturb(1)
		if _, err := gateway.Append(s.ctx, ofAccount(house)); !errors.Is(err, stream.ErrSchemaMismatch) {
			s.Errorf("after a restart or another leader: %v", err)
		}
		if stored := len(s.storedOrders("orders")); stored != int(house)-1 {
			s.Errorf("the accounts up to %d are stored, and HOUSE has the code %d", stored, house)
		}
	}, kinds[:longtest.Short(1, 3)]...)
}

// appendHouse gives account its first string. In a directory, all share one writer.
func (s *producerSite) appendHouse(name string) {
	type namedOrder struct {
		TS      int64
		ID      string `ledger:"id,char8"`
		Account string `ledger:"account,dict"`
		Batch   int64
	}
	db := s.db
	if s.kind != "directory" {
		db = s.connect()
	}
	orders := must(store.Ensure[namedOrder](s.ctx, db, name, store.Config{}))
	must(orders.Append(s.ctx, []namedOrder{{TS: time.Now().UnixNano(), Account: "HOUSE"}}))
}

func TestIntegersThatWouldBecomeCodesAreRefused(t *testing.T) {
	order := func(account uint32) []rawOrder { return []rawOrder{{TS: time.Now().UnixNano(), Account: account}} }
	cases := []string{"interned", "empty", "looked-up", "reconnected", "decoding", "restarted", "producer",
		"running-producer", "numbered", "set"}
	kinds := []string{"directory", "server", "cluster", "three nodes"}
	producerSites(t, func(s *producerSite) {
		for _, name := range cases[:longtest.Short(2, len(cases))] {
			var c store.Config
			if name == "set" {
				c = store.Config{Partitions: 2, Key: "batch"}
			}
			gateway := s.orders(s.db, name, c)
			send := func(account uint32) error {
				_, err := gateway.Append(s.ctx, order(account))
				return err
			}
			if strings.HasSuffix(name, "producer") {
				p := must(gateway.OpenProducer(s.ctx, "gateway", store.ProducerOptions{}))
				defer func() { _ = p.Close() }() // a server's refusal has stopped it
				send = func(account uint32) error {
					_, err := p.Append(s.ctx, order(account))
					return err
				}
			}
			if slices.Contains([]string{"interned", "reconnected", "decoding", "running-producer"}, name) {
				check(s.T, send(0))
				check(s.T, send(0)) // by now, a directory takes the fast path
			}
			s.appendHouse(name)
			want, stored := stream.ErrSchemaMismatch, len(s.storedOrders(name))
			switch name {
			case "interned":
				must(gateway.Stream().Intern(s.ctx, "account", "DESK"))
				want, stored = nil, stored+1
			case "looked-up":
				must(gateway.Stream().Dictionary(s.ctx))
				want, stored = nil, stored+1
			case "reconnected":
				s.disturb(1)
				s.breakConnections()
			case "decoding":
				must(gateway.Stream().DictionaryOnDemand(s.ctx))
			case "restarted":
				gateway = s.orders(s.db, name, c)
			case "numbered":
				send = func(account uint32) error {
					o := stream.AppendOptions{Producer: stream.ProducerID{1}, Number: 1}
					_, err := gateway.AppendWith(s.ctx, order(account), o)
					return err
				}
			}
			if err := send(1); !errors.Is(err, want) || len(s.storedOrders(name)) != stored {
				s.Errorf("%s: got %v, want %v and %d records", name, err, want, stored)
			}
		}
	}, kinds[:longtest.Short(2, 4)]...)
}

func TestServerLogsCodesOfAClientThatStatesNothing(t *testing.T) {
	producerSites(t, func(s *producerSite) {
		log := must(os.Create(filepath.Join(s.TempDir(), "log")))
		defer func() { check(s.T, log.Close()) }()
		s.nodes[0].log = slog.New(slog.NewTextHandler(log, nil))
		s.restart()
		gateway := s.orders(s.connect(), "orders", store.Config{})
		for account := range uint32(3) {
			must(gateway.Stream().Append(s.ctx, must(gateway.Encode(s.ctx, nil, ofAccount(account)))))
			s.appendHouse("orders")
		}
		if text := string(must(os.ReadFile(log.Name()))); strings.Count(text, "field=account") != 1 {
			s.Errorf("want one warning for account:\n%s", text)
		}
	}, "server")
}
