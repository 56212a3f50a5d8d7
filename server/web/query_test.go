//go:build browser

package web

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const formReady = `document.querySelector('#run')`

// download clicks the CSV button and returns the file that the browser saves.
func (b *tab) download(name string) string {
	b.t.Helper()
	return b.downloadWith("#csv, caption button", name)
}

func (b *tab) downloadWith(button, name string) string {
	b.t.Helper()
	dir := b.t.TempDir()
	_, err := chromedp.Call(b.ctx, cdpbrowser.SetDownloadBehavior,
		cdpbrowser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: dir})
	must(b.t, err)
	b.wait(fmt.Sprintf(`document.querySelector(%q)`, button))
	b.eval(`document.querySelector(%q).click()`, button) // in one step, because some screens redraw themselves
	var content []byte
	poll.Until(b.t, name+" is downloaded", func() bool { // the browser renames the file when it is complete
		content, err = os.ReadFile(filepath.Join(dir, name))
		return err == nil && len(content) > 0
	})
	return string(content)
}

func TestQueryScreen(t *testing.T) {
	s, chrome := twins(t), browser(t)
	for name, width := range map[string]int{"fills": 1280, "set": 390} {
		b := open(t, chrome, s, width)
		b.shows("#sets a", "set")
		b.goTo("#/"+name+"/query", formReady)
		b.submit("by", "side", "where", "sym != 2", "since", "09:31", "until", "2026-10-12 09:32")
		b.shows(".rows td", "buy|200|sell|200")

		b.submit("select", "count(), vwap(px,qty)", "by", "sym", "every", "5s", "where", "", "since", "", "until", "")
		b.shows("#position", "Rows 1–200 of 360")
		b.shows(".u-value", "2026-10-12 09:39:55|16|17|17")
		b.choose("chart", "vwap(px,qty)")
		b.do(chromedp.Click("#next"))
		b.shows("#position", "Rows 201–360 of 360")
		b.eval(`scrollTo(0, document.body.scrollHeight)`)
		b.check(fmt.Sprint("query-lines-", width))
		if lines := strings.Count(b.download(name+".csv"), "\n"); lines != 361 {
			t.Errorf("the file has %d lines, want 361", lines)
		}

		b.eval(`history.go(-2)`)
		b.shows(".rows td", "buy|200|sell|200")
		b.submit("where", "qty > 1 && price < 5")
		b.shows(".notice mark", "price")
		b.wait(`document.activeElement.matches('#where[aria-invalid]') && !document.querySelector('.rows')`)
		b.check(fmt.Sprint("query-error-", width))
		b.submit("where", "qty < 0")
		b.shows(".notice", "The query returned no rows.")
	}
}

// TestQueryLink checks that a link has the query and no token, and that it survives signing in.
func TestQueryLink(t *testing.T) {
	b := open(t, browser(t), twins(t), 1280)
	b.choose("zone", "America/New_York")
	b.goTo("#/fills/query", formReady)
	b.submit("where", "sym == 1 && qty > 0", "since", "5:39")
	b.shows(".rows td", "200")
	want := b.site.URL + "/#/fills/query?select=count%28%29&where=sym+%3D%3D+1+%26%26+qty+%3E+0" +
		"&since=2026-10-12T09%3A39%3A00Z&zone=America%2FNew_York"
	if got := value(b, chromedp.Evaluate[string]("location.href")); got != want {
		t.Errorf("the link is %s, want %s", got, want)
	}
	for _, isReloaded := range []bool{false, true} {
		b.eval(`sessionStorage.clear(); localStorage.clear(); document.querySelector('#run').click()`)
		if isReloaded {
			b.do(chromedp.Reload())
		}
		b.wait(`document.querySelector('#token')`)
		b.submit("token", token)
		b.shows(".rows td", "200")
	}
}

// TestQueryValues checks that numbers keep every digit and text is never interpreted.
func TestQueryValues(t *testing.T) {
	root := t.TempDir()
	create(t, filepath.Join(root, "trades"), "trade", []shapes.Trade{
		{Sym: 1, Px: math.MaxInt64, Trade: math.MaxUint64}, {Sym: 1, Px: math.MaxInt64},
		{Sym: 2, Px: math.MinInt64}, {Sym: 3, Px: 1<<53 + 1}, {Sym: 4},
	}, "=1+1", `<b>"é",x</b>`, "0700", "-A1")
	s, chrome := serve(t, root), browser(t)
	for _, width := range []int{1280, 390} {
		b := open(t, chrome, s, width)
		b.goTo("#/trades/query?select=sum(px),max(trade)&by=sym", formReady)
		b.shows(".rows td", `=1+1|18446744073709551614|18446744073709551615|<b>"é",x</b>|-9223372036854775808|0|`+
			`0700|9007199254740993|0|-A1|0|0`)
		b.shows(".bars .mono", `=1+1|<b>"é",x</b>|0700|-A1`)
		want := "\ufeff" + strings.ReplaceAll(`"sym","sum(px)","max(trade)"
"'=1+1",18446744073709551614,"'18446744073709551615"
"<b>""é"",x</b>",-9223372036854775808,0
"'0700",9007199254740993,0
"'-A1",0,0
`, "\n", "\r\n")
		if got := b.download("trades.csv"); got != want {
			t.Errorf("the file has %q, want %q", got, want)
		}
		b.eval(`scrollTo(0, document.body.scrollHeight)`)
		b.check(fmt.Sprint("query-bars-", width))
		b.submit("top", "2")
		b.shows(".bars .mono", "=1+1|0700")
		b.submit("top", "", "every", "1h")
		b.shows(".u-label", `Time|=1+1|<b>"é",x</b>|0700|-A1`)
		b.mentions(".u-legend", "9007199254740993")
	}
}

func TestQueryWarnings(t *testing.T) {
	root := t.TempDir()
	newStream(t, root, 3*capacity)
	s, err := stream.Open(filepath.Join(root, "fills"), stream.OpenOptions{})
	must(t, err)
	_, err = s.Retain(retention.Policy{BeforeSeq: capacity}, false)
	must(t, err, s.Close())
	b := open(t, browser(t), serve(t, root), 1280)
	b.site.note.Store(`a "quoted" note, é 😀`)
	b.goTo("#/fills/query?select=count()&from=0&partial=true", formReady)
	b.shows(".rows td", "8192")
	b.mentions(".warn", "Records 0 to 4,095 are missing")
	b.mentions(".warn + .warn", "lacks any row that only they would give")
	b.downloads("fills.csv", `"Incomplete: Records 0 to 4,095 are missing`)
	b.shows(".warn + .warn + .warn", `a "quoted" note, é 😀`)
	b.check("query-warnings")
}

func TestQueryAsOfAndHaving(t *testing.T) {
	const second = int64(time.Second)
	root := t.TempDir()
	create(t, filepath.Join(root, "trades"), "trade", []shapes.Trade{
		{TS: begin + second, Sym: 1, Px: 105}, {TS: begin + 4*second, Sym: 2, Px: 220},
	}, "A", "B")
	create(t, filepath.Join(root, "quotes"), "quote", []shapes.Quote{
		{TS: begin, Sym: 2, BidPx: 100}, {TS: begin, Sym: 1, BidPx: 200}, {TS: begin + 5*second, Sym: 2, BidPx: 107},
	}, "B", "A")
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/trades/query?select=max(px-q.bid_px)&by=sym&asof=q%3Dquotes&on=sym", formReady)
	b.shows(".rows td", "A|5|B|20")
	b.submit("having", "max(px) > 200")
	b.shows(".rows td", "B|20")
	b.submit("having", "", "asof_offset", "5s")
	b.shows(".rows td", "A|-2|B|20")
	b.submit("tolerance", "2s")
	b.shows(".bars .num:not(:empty)", "-2")
	b.check("query-asof")
	b.submit("having", "max(price) > 1")
	b.shows(".notice mark", "price")
	b.submit("having", "", "asof_where", "ask > 1")
	b.wait(`document.activeElement.matches('#asof_where[aria-invalid]')`)
}

// TestQueryLinkParameters checks that no parameter of a link is ignored.
func TestQueryLinkParameters(t *testing.T) {
	b := open(t, browser(t), twins(t), 1280)
	b.goTo("#/fills/query?select=count(),first(side)&session=09:31-09:32", formReady)
	b.shows(".rows td", "600|buy")
	b.submit("since", "25:00")
	b.wait(`document.activeElement.matches('#since[aria-invalid]')`)
	b.goTo("#/fills/query?wehre=qty<0", formReady)
	b.mentions(".notice", "wehre")
	b.goTo("#/fills/tape?at=soon", `document.activeElement.matches('#at[aria-invalid]')`)
}

// TestQueryOfManyRows checks that a long result is shown in pages, and that one too large for a tab is refused.
func TestQueryOfManyRows(t *testing.T) {
	root := t.TempDir()
	newStream(t, root, 170_000)
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/fills/query?select=count()&by=seq", formReady)
	b.shows("#position", "Rows 1–200 of 170,000")
	b.submit("select", "count() as "+strings.Repeat("n", 400))
	b.shows(".notice", "The result is larger than 64 MiB: ask for fewer rows.")
}
