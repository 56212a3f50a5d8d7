package everywhere

import (
	"errors"
	"testing"

	"example.com/ledger/internal/codeguard"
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
		// A program may mean a code if it has stored no numbers, or has asked for the code.
		must(s.orders(s.connect(), "orders", store.Config{}).Append(s.ctx, ofAccount(house)))
		must(must(s.db.Open(s.ctx, "orders", store.OpenOptions{})).Intern(s.ctx, "account", "HOUSE"))
		must(gateway.Append(s.ctx, ofAccount(house)))
	}, "server", "cluster")
}

// Whichever comes first, no stored number is the code of the string, and the refusal outlasts the connection.
func TestNumbersRaceWithTheFirstString(t *testing.T) {
	kinds := []string{"server", "cluster", "three nodes"}
	producerSites(t, func(s *producerSite) {
		ctx := codeguard.WithNumbers(s.ctx, []string{"account"})
		gateway := s.orders(s.db, "orders", store.Config{Partitions: 2, Key: "batch"})
		other := must(s.connect().Open(s.ctx, "orders", store.OpenOptions{}))
		code := make(chan uint64, 1)
		var err error
		for account := uint32(1); err == nil; account++ { // the context bounds it
			if account == 5 {
				go func() { code <- must(other.Intern(s.ctx, "account", "HOUSE"))[0] }()
			}
			_, err = gateway.Append(ctx, ofAccount(account))
		}
		if !errors.Is(err, stream.ErrSchemaMismatch) {
			s.Fatal(err)
		}
		house := uint32(<-code)
		s.disturb(1)
		if _, err := gateway.Append(ctx, ofAccount(house)); !errors.Is(err, stream.ErrSchemaMismatch) {
			s.Errorf("after a restart or another leader: %v", err)
		}
		if stored := len(s.storedOrders("orders")); stored != int(house)-1 {
			s.Errorf("the accounts up to %d are stored, and HOUSE has the code %d", stored, house)
		}
	}, kinds[:longtest.Short(1, 3)]...)
}
