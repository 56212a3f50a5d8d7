package cli

import (
	"bytes"
	"regexp"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

// TestProgress: a bar is for a person who waits, and gone in the end.
func TestProgress(t *testing.T) {
	for _, a := range []*app{{errTerminal: false}, {errTerminal: true, quiet: true}} {
		p := a.progress("bytes", 100, true)
		if p != nil {
			t.Errorf("a bar for %+v", a)
		}
		p.add(1)
		p.set(1, 2)
		p.end()
	}
	var b bytes.Buffer
	a := &app{errTerminal: true, noColor: true, errs: &b}
	if a.progress("bytes", 100, false) != nil || a.progress("bytes", 0, true) != nil {
		t.Error("a bar that nobody wants, or of nothing")
	}
	p := a.progress("records", 100, true)
	p.add(50)
	p.end()
	if b.Len() > 0 {
		t.Errorf("work that took no time shows %q", b.String())
	}
	p = a.progress("bytes", 1, true)
	p.begun = time.Now().Add(-time.Minute)
	p.set(50, 200)
	if !bytes.Contains(b.Bytes(), []byte("25%")) {
		t.Errorf("a quarter of the work shows %q", b.String())
	}
	p.end()
	n := b.Len()
	p.add(1)
	p.end()
	if b.Len() > n+200 || bytes.Contains(b.Bytes()[n:], []byte("%")) {
		t.Errorf("after its end the bar shows %q", b.Bytes()[n:])
	}
}

// TestProgressRate: the rate counts from the work's beginning. When it counted from
// the moment at which the bar was first shown, an export ran at 750 GB/s.
func TestProgressRate(t *testing.T) { synctest.Test(t, progressRate) }

func progressRate(t *testing.T) {
	var b bytes.Buffer
	a := &app{errTerminal: true, noColor: true, errs: &b}
	begun := time.Now()
	p := a.progress("records", 1_000_000, true)
	for !p.shown {
		if time.Since(begun) > time.Minute {
			t.Fatal("no bar after a minute")
		}
		time.Sleep(time.Millisecond) // work that does nothing
		p.add(10)
	}
	defer p.end()
	m := regexp.MustCompile(`(\d+) rec/s`).FindSubmatch(b.Bytes())
	if m == nil {
		t.Fatalf("no rate in %q", b.String())
	}
	rate, err := strconv.ParseFloat(string(m[1]), 64)
	if most := float64(p.done) / progressAfter.Seconds(); err != nil || rate > most+1 {
		t.Errorf("%d records after more than %v are %v rec/s, %v: at most %v", p.done,
			progressAfter, rate, err, most)
	}
}
