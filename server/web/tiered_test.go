//go:build browser

package web

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// tiered serves a fill on each of three days, of which the first two are only in a bucket.
func tiered(t *testing.T) (s *site, bucket string) {
	t.Helper()
	root := t.TempDir()
	dir := filepath.Join(root, "fills")
	create(t, dir, "fill", []shapes.Fill{}, "ACME")
	var days []shapes.Fill
	for day := range int32(3) {
		days = append(days, shapes.Fill{TS: begin + int64(day)*int64(24*time.Hour), Sym: 1, Px: 10 + day, Qty: 1})
	}
	bucket = moveToBucket(t, dir, 2, days...)
	return serve(t, root), bucket
}

// moveToBucket appends each record to an empty stream as a segment, and uploads the segments to a new bucket. The
// records before a sequence number are then only in that bucket.
func moveToBucket[T any](t *testing.T, dir string, before uint64, records ...T) (bucket string) {
	t.Helper()
	bucket = filepath.Join(t.TempDir(), "bucket")
	must(t, os.Mkdir(bucket, 0o750))
	w, err := stream.Open(dir, stream.OpenOptions{Tier: tier.Attend(tier.Options{})})
	must(t, err)
	settings := tier.Settings{URL: "file://" + filepath.ToSlash(bucket)}
	_, err = w.Alter(stream.Change{Durability: new(stream.Commit), Tier: new(settings.String())})
	must(t, err)
	typed, err := stream.Bind[T](w)
	must(t, err)
	for _, record := range records {
		_, _, err = typed.Append([]T{record})
		must(t, err, w.Seal())
	}
	uploader, _, err := tier.OpenStream(dir, tier.Options{})
	must(t, err)
	_, err = uploader.Upload(t.Context())
	must(t, err)
	_, err = w.Retain(retention.Policy{BeforeSeq: before}, false)
	must(t, err, w.Close())
	return bucket
}

func TestTieredStream(t *testing.T) {
	s, _ := tiered(t)
	b := open(t, browser(t), s, 1280)
	b.goTo("#/fills", tapeReady)
	b.shows(tapePrices, "12")
	b.do(chromedp.Reload()) // which must not begin to read the bucket
	b.shows(tapePrices, "12")
	b.mentions("main form", "Apply includes earlier days")
	b.choose("every", "1d")
	b.shows(tapePrices, "12|11|10")
	b.fill("2026-10-14T10:00:00Z", "ACME", 12, 1)
	b.charts(flat("12 00:00", 10, 1, 10), flat("13 00:00", 11, 1, 11), flat("14 00:00", 12, 2, 12))
	b.download("Records.csv")
	b.shows(".saved", "Records saved: 4")
	b.submit("at", "2026-10-12 09:00")
	b.shows("tr[aria-current] td[data-label=Price]", "10")
	b.goTo("#/fills/query?select=sum(px)", formReady)
	b.shows(".rows td", "45")
	b.goTo("#/fills/storage", "true")
	b.mentions("[aria-label=Segments]", "in the bucket")
	b.check("tiered")
}

func TestScreensAfterAnExpiry(t *testing.T) {
	s, _ := tiered(t)
	b := open(t, browser(t), s, 1280)
	b.goTo("#/fills?every=1d&symbol=", tapeReady)
	b.shows(tapePrices, "12|11|10")
	h, err := s.registry.Acquire(t.Context(), "fills")
	must(t, err)
	defer h.Release()
	archive, _, err := tier.OpenStream(h.Settings().Dir, tier.Options{})
	must(t, err)
	_, err = archive.Expire(t.Context(), tier.ExpireOptions{Before: begin + 1})
	must(t, err)
	b.shows(tapePrices, "12|11")
	// The server knows only that the expired record is no newer than the next one.
	b.charts("2026-10-13 00:00 Incomplete: retention has dropped some trades", flat("14 00:00", 12, 1, 12))
	b.goTo("#/fills/order?id=77", "true")
	b.mentions("#found", "No remaining record has this ID. Records 0 to 0 of fills are missing")
}

// Without its bucket, a stream shows no figure that lacks the bucket's records.
func TestTieredStreamWithoutItsBucket(t *testing.T) {
	s, bucket := tiered(t)
	must(t, os.RemoveAll(bucket))
	b := open(t, browser(t), s, 1280)
	b.goTo("#/fills/query?select=sum(px)", `document.querySelector('.notice.bad')`)
	b.shows(".rows td", "")
}
