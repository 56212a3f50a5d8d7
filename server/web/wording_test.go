//go:build browser

package web

import "testing"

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
