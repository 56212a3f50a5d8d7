package report

import (
	"testing"

	"example.com/ledger/dictionary"
)

// A following query would otherwise print the code of a symbol that was learned after its first round.
func TestEachViewLoadsItsDictionary(t *testing.T) {
	feed := &namedFeed{tradeFeed: newTradeFeed(t)}
	x := &execution{source: feed, request: t.Context()}
	defer x.release()
	for round := range 2 {
		feed.names = dictionary.New([16]byte{})
		if _, err := x.acquire(); err != nil {
			t.Fatal(err)
		}
		if got, err := x.ownDictionary(); err != nil || got != feed.names {
			t.Errorf("view %d does not have the current dictionary; error: %v", round, err)
		}
	}
}
