//go:build browser

package web

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// A message names the controls that its screen has, and gives no advice that needs another flag.
func TestMessagesNameOnlyTheControlsOfTheirScreen(t *testing.T) {
	b := accounts(t)
	b.goTo("#/trades/positions?where=nothing > 1", "true")
	b.mentions(".notice.bad", "Filter: column 1")
	b.goTo("#/trades/query?top=1", "true")
	b.shows(".notice.bad", "“Top” of a single row: add “By” or “Every”")

	b.site.note.Store(`the cause is "a; --b"; --flat helps; try --since or --day; --tolerance also helps`)
	for screen, want := range map[string]string{
		"positions":            `the cause is "a; --b"; try “Since”`,
		"query?select=count()": `the cause is "a; --b"; try “Since”; “Tolerance” also helps`,
		"storage":              `the cause is "a; --b"`,
	} {
		b.goTo("#/trades/"+screen, "true")
		b.shows(".warn", want)
	}
}

func TestMessagesNameNoCommand(t *testing.T) {
	b := ownNames(t, "account", "sym", "side", "price", "size")
	for note, want := range map[string]string{
		"no sides; state that: ledgerctl alter DIR --values 'side:{0=buy,1=sell}', or in Go with a tag such as buy=1": "" +
			"no sides; state that in the stream (see docs/meanings.md)",
		"no kind; name it: ledgerctl alter DIR --role kind=FIELD, or in Go with the tag role=kind; or state that: " +
			"ledgerctl alter DIR --holds fills, or ledgerctl alter DIR --holds orders, or --holds table": "" +
			"no kind; name it under “Fields”; or state that under “Fields”, with “no field” as the kind of record",
		"two sides; ledgerctl levels --sides has the volumes; otherwise add kind to --by": "" +
			"two sides; otherwise add kind to “By”",
		`no account "ledgerctl"; run ledgerctl import --again`: `no account "ledgerctl"`,
	} {
		b.site.note.Store(note)
		b.goTo("#/fills/storage", "true")
		b.goTo("#/fills/query?select=count()", "true")
		b.shows(".warn", want)
	}
}

func TestErrorWithinATailIsReworded(t *testing.T) {
	b := market(t)
	b.goTo("#/fills", tapeReady)
	b.site.intercept.Store(new(func(w http.ResponseWriter, r *http.Request, view http.Handler) {
		if !strings.HasSuffix(r.URL.Path, "/tail") {
			view.ServeHTTP(w, r)
			return
		}
		const problem = `{"status":400,"detail":"--where: no such field; --partial helps; run ledgerctl verify DIR"}`
		fmt.Fprintf(w, "event: error\ndata: %s\n\n", problem)
	}))
	b.shows(".warn", "No new records arrive: Filter: no such field")
}
