//go:build browser

package web

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/ledger/importer"
	"example.com/ledger/store/local"
)

func TestExecutionsOpenOnOrdersAndShowTotalsInWords(t *testing.T) {
	id := func(prefix string) string { return prefix + strings.Repeat("7", 29) }
	log := fmt.Sprintf("8=FIX.4.4|9=0|35=8|34=1|49=V|56=D|52=20261012-14:30:00|60=20261012-14:30:00|17=E1|37=%s|11=%s|"+
		"1=DESK-NORTH|55=BRK.B|54=1|44=1234.56|38=10000|150=F|39=1|32=1000|31=1234.5|14=3000|151=7000|10=000|\n",
		id("O"), id("C"))
	root, file := t.TempDir(), filepath.Join(t.TempDir(), "a.log")
	must(t, os.WriteFile(file, []byte(log), 0o600))
	db, err := local.Open(root, local.Options{})
	must(t, err)
	_, err = importer.Import(t.Context(), db, "executions",
		importer.Options{Files: []string{file}, Preset: "fix", SkipChecks: true})
	must(t, err, db.Close())

	b := open(t, browser(t), serve(t, root), 1280)
	b.do(chromedp.Click("td a"))
	b.shows("#path [aria-current]", "Orders")
	b.choose("show", "all")
	b.shows("td[data-label=Order]", id("O"))
	b.mentions("td.note", "some fills missing")
	b.wait(`document.querySelector('.rows').scrollWidth <= document.querySelector('.rows').clientWidth`)
	b.check("blotter-long-ids")

	b.goTo("#/executions", "true")
	b.shows("td[data-label=Ref]", "3000 filled, 7000 open")
	b.shows("td[data-label=Ref] a", "")
}
