//go:build browser

package web

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const (
	capacity = 4096
	begin    = int64(1_791_797_400) * int64(time.Second)
)

// fills are n records of a market that goes up and down, from number first on, ten a
// second.
func fills(t *testing.T, first, n int) []byte {
	t.Helper()
	s := shapes.FillSchema()
	b := make([]byte, n*s.Width())
	for i := range n {
		rec, k := b[i*s.Width():(i+1)*s.Width()], first+i
		schema.PutTime(rec, begin+int64(k)*int64(time.Second)/10)
		sym := k % 3
		wave := (k/700)%40 - 20
		if wave < 0 {
			wave = -wave
		}
		values := map[string]int64{
			"px":   int64(6_400_000 + 1000*sym + wave*150 + k*7919%90),
			"qty":  int64(1 + k*31%50),
			"sym":  int64(sym + 1),
			"side": int64(k * 13 % 2),
		}
		for name, v := range values {
			field, ok := s.Index(name)
			if !ok {
				t.Fatalf("fills have no %s", name)
			}
			if err := s.PutInt(rec, field, v); err != nil {
				t.Fatal(err)
			}
		}
	}
	return b
}

// newStream makes the stream fills with n records.
func newStream(t *testing.T, root string, n int) {
	t.Helper()
	s, err := stream.Create(filepath.Join(root, "fills"),
		stream.Options{Schema: shapes.FillSchema(), Capacity: capacity, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	for at := 0; at < n; at += capacity {
		if _, _, err := s.Append(fills(t, at, min(capacity, n-at))); err != nil {
			t.Fatal(err)
		}
	}
	if n > 1 {
		c, err := stream.OpenConsumer(filepath.Join(root, "fills"), "settlement")
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Commit(stream.Seq(n / 2)); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// syncSome appends a few records and syncs each, so that there are times to show.
func syncSome(t *testing.T, s *site) {
	t.Helper()
	h, err := s.registry.Acquire(t.Context(), "fills")
	if err != nil {
		t.Fatal(err)
	}
	defer h.Release()
	w, err := h.Writer()
	if err != nil {
		t.Fatal(err)
	}
	for n := range 30 {
		if _, _, err = w.Append(fills(t, 100_000+n, 1)); err == nil {
			err = w.Sync()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func spoil(t *testing.T, root string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, "fills", "*.seg"))
	if err != nil || len(files) < 6 {
		t.Fatalf("%d segments, %v", len(files), err)
	}
	b, err := os.ReadFile(files[3])
	if err != nil {
		t.Fatal(err)
	}
	b[len(b)/2] ^= 1
	if err := os.WriteFile(files[3], b, 0o640); err != nil {
		t.Fatal(err)
	}
}

// TestScreens: each screen shows what there is, at a desk and on a phone, with no
// data, with one record, with many, and with damage.
func TestScreens(t *testing.T) {
	chrome := browser(t)
	for _, c := range []struct {
		name    string
		records int // −1: no stream
	}{{"none", -1}, {"empty", 0}, {"one", 1}, {"many", 100_000}, {"damage", 100_000}} {
		root := t.TempDir()
		if c.records >= 0 {
			newStream(t, root, c.records)
		}
		if c.name == "damage" {
			spoil(t, root)
		}
		s := serve(t, root)
		if c.name == "many" {
			syncSome(t, s)
		}
		for _, width := range []int{1280, 390} {
			t.Run(fmt.Sprintf("%s/%d", c.name, width), func(t *testing.T) {
				shot := func(screen string) string { return fmt.Sprintf("%s-%s-%d", c.name, screen, width) }
				b := open(t, chrome, s, width)
				if c.records < 0 {
					b.wait(`document.querySelector('main pre')`)
					b.check(shot("streams"))
					return
				}
				b.wait(`document.querySelector('tbody a')`)
				b.check(shot("streams"))
				ready := fmt.Sprintf(
					`document.querySelectorAll('.tape tbody tr').length === %d && document.querySelector('.legend')?.textContent`,
					min(c.records, 100),
				)
				if c.records == 0 {
					ready = `document.querySelector('main pre')`
				}
				b.goTo("#/fills", ready)
				b.check(shot("tape"))
				b.goTo("#/fills/storage", `document.querySelector('.facts')`)
				if got := value(b, chromedp.Text("main")); !strings.Contains(got, "journal.0") ||
					strings.Contains(got, "How long syncs took") != (c.name == "many") {
					t.Errorf("storage shows %q", got)
				}
				b.check(shot("storage"))
				ready = `document.querySelector('.u-wrap')`
				if c.records < 2 {
					ready = `document.querySelector('main pre')`
				}
				b.goTo("#/fills/consumers", ready)
				b.check(shot("consumers"))
				b.goTo("#/fills/verify", `document.querySelector('main button')`)
				b.do(chromedp.Click("main button"))
				b.wait(`document.querySelector('.notice')`)
				b.check(shot("verify"))
				if got := value(b, chromedp.Text("main")); strings.Contains(got,
					"problem") != (c.name == "damage") || !strings.Contains(got, "Tamper evidence: not enabled") {
					t.Errorf("verify shows %q", got)
				}
			})
		}
	}
}

// TestBook: the book of a journal of orders at any number, and an order's life.
func TestBook(t *testing.T) {
	root := t.TempDir()
	w, err := stream.Create(filepath.Join(root, "orders"),
		stream.Options{Schema: shapes.OrderSchema(), Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	const n = 5000
	rows := make([]byte, n*w.Schema().Width())
	for i := range n {
		rec := rows[i*w.Schema().Width():]
		schema.PutTime(rec, begin+int64(i)*int64(time.Second))
		side := int64(i % 2)
		values := map[string]int64{
			"px":    100_00 + (2*side-1)*int64(1+i*7%12)*5,
			"qty":   int64(1 + i*13%40),
			"order": int64(i + 1),
			"sym":   3,
			"kind":  int64(shapes.Limit),
			"side":  side,
		}
		for name, v := range values {
			field, _ := w.Schema().Index(name)
			if err := w.Schema().PutInt(rec, field, v); err != nil {
				t.Fatal(err)
			}
		}
	}
	if _, _, err := w.Append(rows); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	s, chrome := serve(t, root), browser(t)
	for _, width := range []int{1280, 390} {
		b := open(t, chrome, s, width)
		b.goTo("#/orders/book", `document.querySelectorAll('.depth tbody tr').length === 6`)
		b.do(
			chromedp.Evaluate[chromedp.Void](
				`const at = document.querySelector('#at'); at.value = 2; at.dispatchEvent(new Event('change'))`),
		)
		b.wait(`document.querySelectorAll('.depth tbody tr').length === 1`)
		b.do(chromedp.Evaluate[chromedp.Void](`at.value = 3000; at.dispatchEvent(new Event('change'))`))
		b.wait(`document.querySelectorAll('.depth tbody tr').length === 6`)
		b.do(chromedp.Click(".link"))
		b.wait(`document.querySelector('[aria-live] tbody tr')`)
		b.check(fmt.Sprintf("book-%d", width))
	}
}

// TestLive: records show as they are appended, also after the server was away.
func TestLive(t *testing.T) {
	root := t.TempDir()
	newStream(t, root, 1000)
	s := serve(t, root)
	b := open(t, browser(t), s, 1280)
	b.goTo("#/fills", `document.querySelectorAll('.tape tbody tr').length === 100`)
	h, err := s.registry.Acquire(t.Context(), "fills")
	if err != nil {
		t.Fatal(err)
	}
	defer h.Release()
	w, err := h.Writer()
	if err != nil {
		t.Fatal(err)
	}
	next := 1000
	appendOne := func(px int64) string {
		t.Helper()
		rec := fills(t, next, 1)
		field, _ := w.Schema().Index("px")
		if err := w.Schema().PutInt(rec, field, px); err != nil {
			t.Fatal(err)
		}
		if _, _, err := w.Append(rec); err != nil {
			t.Fatal(err)
		}
		next += 3 // of the same symbol
		return schema.FormatDecimal(px, 2)
	}
	shown := func(px string) string {
		return fmt.Sprintf(`document.querySelector('.tape tbody')?.textContent.includes(%q)`, px)
	}
	b.do(
		chromedp.Evaluate[chromedp.Void](
			`const s = document.querySelector('#symbol'); s.value = ''; s.dispatchEvent(new Event('change'))`),
	)
	b.wait(shown(appendOne(123_456_78)))
	b.check("live")

	s.away.Store(true)
	s.CloseClientConnections()
	b.wait(`document.querySelector('#state').classList.contains('bad')`)
	missed := appendOne(123_456_79)
	s.away.Store(false)
	b.wait(shown(missed))
	b.wait(`!document.querySelector('#state').classList.contains('bad')`)
}

// TestSignIn: who comes without a token is asked for it; keys change the screen.
func TestSignIn(t *testing.T) {
	root := t.TempDir()
	newStream(t, root, 10)
	b := open(t, browser(t), serve(t, root), 1280)
	b.do(chromedp.Evaluate[chromedp.Void](`sessionStorage.clear()`), chromedp.Reload())
	b.wait(`document.querySelector('#token')`)
	b.check("sign-in")
	b.do(chromedp.SendKeys("#token", "wrong"), chromedp.Click("main form button"))
	b.wait(`document.querySelector('[role=alert]').textContent.includes('does not accept this token')`)
	b.do(chromedp.Evaluate[chromedp.Void](`document.querySelector('#token').value = ''`),
		chromedp.SendKeys("#token", token), chromedp.Click("main form button"))
	b.wait(`document.querySelector('tbody a')`)
	b.goTo("#/fills", `document.querySelector('.tape tbody tr')`)
	b.do(chromedp.KeyEvent("2"))
	b.wait(`location.hash === '#/fills/storage' && document.querySelector('.facts')`)
	b.do(chromedp.KeyEvent("\u001b"))
	b.wait(`location.hash === '#/' && document.querySelector('tbody a')`)
}
