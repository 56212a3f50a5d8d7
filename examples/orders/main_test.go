package main

import (
	"log"
	"regexp"
	"strings"
	"testing"
)

func TestSecondRunRestoresTheOpenOrders(t *testing.T) {
	dir := t.TempDir()
	var out strings.Builder
	for range 2 {
		if err := run(t.Context(), dir, log.New(&out, "", 0)); err != nil {
			t.Fatal(err)
		}
	}
	const firstRun = `order 500: 10 shares, fee 0.25
order 501: 20 shares, fee 0.25
order 502: 30 shares, fee 0.99
`
	want := regexp.MustCompile(`^restored 0 open orders
compacted the records below [89]00
` + firstRun + `restored 3 open orders
compacted the records below 1\d\d\d
` + firstRun + `order 1002: 10 shares, fee 0.25
order 1003: 20 shares, fee 0.25
order 1004: 30 shares, fee 0.99
$`)
	if !want.MatchString(out.String()) {
		t.Error(out.String())
	}
}
