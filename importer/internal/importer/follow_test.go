package importer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/stream"
)

// TestFollow: a row of a pipe is in the stream before the next one comes, and at the end
// of the run nothing is lost that has come.
func TestFollow(t *testing.T) {
	in, feed := io.Pipe()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := Options{Dir: filepath.Join(t.TempDir(), "s"), Paths: []string{"-"}, Stdin: in,
		Preset: preset(t, "kraken"), Symbol: "XBTUSD",
		Stream: stream.Options{Durability: stream.Os, Capacity: 64}}
	type result struct {
		r   Report
		err error
	}
	ended := make(chan result, 1)
	go func() {
		r, err := Import(ctx, o)
		ended <- result{r, err}
	}()
	for n := range 3 {
		if _, err := fmt.Fprintf(feed, "%d,1,1\n", 1672531436+n); err != nil {
			t.Fatal(err)
		}
		poll.Until(t, fmt.Sprint(n+1, " records"), func() bool { return appended(o.Dir) == stream.Seq(n+1) })
	}
	cancel()
	if got := <-ended; !errors.Is(got.err, context.Canceled) || got.r.Appended != 3 {
		t.Errorf("%+v, %v", got.r, got.err)
	}
}

// appended returns how many records a reader finds in a stream that may not be there yet.
func appended(dir string) stream.Seq {
	r, err := stream.OpenReader(dir)
	if err != nil {
		return 0
	}
	defer r.Close()
	s, err := r.Snapshot()
	if err != nil {
		return 0
	}
	defer s.Close()
	return s.End()
}

// TestDedupe: a row whose trade the stream has, or the file had before, is left out.
func TestDedupe(t *testing.T) {
	o := Options{Preset: preset(t, "binance-trades"), Symbol: "A", Dedupe: true,
		Dir: filepath.Join(t.TempDir(), "s")}
	row := func(id int) string { return fmt.Sprintf("%d,1,1,1,%d,true\n", id, 1722988800000+int64(id)) }
	for _, c := range []struct {
		ids         []int
		want, known uint64
	}{{[]int{1, 2, 4}, 3, 0}, {[]int{2, 3, 3, 9}, 2, 2}, {[]int{3, 4, 9}, 0, 3}, {[]int{7, 8, 1}, 2, 1}} {
		var in string
		for _, id := range c.ids {
			in += row(id)
		}
		o.Paths = nil
		_, r, err := load(t, o, in)
		if err != nil || r.Appended != c.want || r.Duplicates != c.known {
			t.Errorf("%v: %+v, %v, want %d appended and %d known", c.ids, r, err, c.want, c.known)
		}
	}
	if got := dump(t, o.Dir); len(got) != 7 {
		t.Errorf("%q", got)
	}
}
