package importer_test

import (
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/importer"
)

// Inference reads only the start of a long file that the stream has. What its later rows have decided still holds.
func TestLaterRowsOfAKnownFileStillCount(t *testing.T) {
	for name, last := range map[string]string{"plain": "", "filter": "2026-10-12T11:00:01Z,ACME,Funding,Buy,3,10.6,USD\n"} {
		t.Run(name, func(t *testing.T) { importAfterLongFile(t, last) })
	}
}

func importAfterLongFile(t *testing.T, lastRow string) {
	const header, trades = "Time,Symbol,Type,Side,Qty,Price,Currency\n", 1500
	var known strings.Builder
	known.WriteString(header)
	for n := range trades {
		fmt.Fprintf(&known, "2026-10-12T10:%02d:%02dZ,ACME,Trade,Buy,%d,10.5,USD\n", n/60, n%60, 1+n)
	}
	known.WriteString("2026-10-12T11:00:00Z,BOLT,Trade,Buy,3,10.5,USD\n" + lastRow)
	s := emptySite(t)
	wantDoubt(t, "the first file", s.doubts(importer.Options{}, known.String()), "")

	inEuros := header + tradedAt + ",BOLT,Trade,Sell,3,9.5,EUR\n"
	wantDoubt(t, inEuros, s.doubts(importer.Options{}, known.String(), inEuros), "BOLT")
	next := strings.Replace(inEuros, "EUR", "USD", 1)
	wantDoubt(t, next, s.doubts(importer.Options{}, known.String(), next), "")
	if got := s.count(); got != trades+2 {
		t.Errorf("the stream has %d records, want %d", got, trades+2)
	}
}

// The stream lists its symbols only if they are few, so the known file is the only witness of the spelling.
func TestLaterRowsOfAKnownFileShowASpelling(t *testing.T) {
	const symbols = 2100
	var known strings.Builder
	known.WriteString(usualHeader)
	for n := range symbols {
		fmt.Fprintf(&known, "2026-10-12T10:00:00Z,S%04d,Buy,3,10.5\n", n)
	}
	known.WriteString("2026-10-12T11:00:00Z,SHEL,Buy,3,10.5\n")
	s := emptySite(t)
	wantDoubt(t, "the first file", s.doubts(importer.Options{}, known.String()), "")
	next := usualHeader + tradedAt + ",Shel,Sell,3,9.5\n"
	wantDoubt(t, next, s.doubts(importer.Options{}, known.String(), next), `looks like "SHEL"`)
}
