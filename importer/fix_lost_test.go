package importer_test

import (
	"errors"
	"io"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

func TestFIXRejectedTradesAreDoubts(t *testing.T) {
	const other, second = "55=B|37=P|11=D", "58=text"
	good := reports(other, "", second)
	for name, c := range map[string]struct{ log, rows string }{
		"a bad price":      {reports(other, "", "31=ten"), "ACME,,;B,100,1000"},
		"a wrong checksum": {strings.Replace(good, "58=text", "58=next", 1), "ACME,,;B,,"},
		"a cut line":       {good[:strings.LastIndex(good, "54=1")], "ACME,,;B,,"},
		"a bad order":      {reports(other, "", "150=0|32=|31=|38=ten"), "ACME,100,1000;B,100,1000"},
	} {
		for _, r := range []route{direct, served} {
			s := smallSite(t)
			s.load(r, importer.Options{Rejects: io.Discard}, c.log)
			if rows, notes := s.printedPositions(nil); rows != c.rows {
				t.Errorf("%s: positions %q with the notes %q, want %q", name, rows, notes, c.rows)
			}
			s.load(r, importer.Options{Again: true}, good)
			if rows, notes := s.printedPositions(nil); rows != "ACME,200,2000;B,100,1000" {
				t.Errorf("%s: then positions %q with the notes %q", name, rows, notes)
			}
		}
	}
}

func TestFIXDoubtsOfLaterReports(t *testing.T) {
	const other = "115=B|55=B|37=P|11=D"
	for name, c := range map[string]struct{ later, note string }{
		"a known originator": {reports("115=B|17=E2|52=20261012-15:00:00"), "accept repeats"},
		"other values":       {reports("115=A|17=E2|32=7|97=Y"), "accept rejected"},
	} {
		s := smallSite(t)
		s.load(direct, importer.Options{}, reports(other, "115=A"))
		s.load(direct, importer.Options{Rejects: io.Discard}, c.later)
		if rows, notes := s.printedPositions(nil); rows != "ACME,,;B,100,1000" || !strings.Contains(notes, c.note) {
			t.Errorf("%s: positions %q with the notes %q", name, rows, notes)
		}
	}
}

func TestFIXAmountMayContradictTheMultiplier(t *testing.T) {
	const bond = "167=CORP|423=1|31=99|32=5000|231=1000|381="
	for amount, want := range map[string]string{"4950": "ACME,5000,", "4950000": "ACME,5000,4950000"} {
		s := smallSite(t)
		s.load(direct, importer.Options{}, reports(bond+amount))
		if rows, notes := s.printedPositions(nil); rows != want {
			t.Errorf("with the amount %s: positions %q with the notes %q, want %q", amount, rows, notes, want)
		}
	}
}

func TestFIXDoubtsConcernOrdersAndNetFills(t *testing.T) {
	const entry, other = "150=0|38=500|32=|31=", "55=B|37=P|11=D|38=100|14=100|39=2"
	const markup = "49=D|56=K|37=R|11=G|38=100|14=100|39=2|31=10.5"
	for cause, doubtful := range map[string]string{"duplicates": markup, "memos": "150=J", "35=U1": "35=U1"} {
		s := smallSite(t)
		s.load(direct, importer.Options{}, reports(other, entry, "", doubtful))
		check := func(where string, isIncomplete bool) {
			s.stream(func(st *store.Stream) {
				errs := map[string]error{"a read": nil}
				_, errs["orders"] = st.Query(t.Context(), "orders", report.Args{"where": where})
				_, errs["reconcile"] = st.Query(t.Context(), "reconcile", report.Args{"where": where, "right": "s"})
				request := store.ScanRequest{Where: where, Amendments: store.AmendmentsApply}
				for _, err := range st.Scan(t.Context(), request) {
					errs["a read"] = errors.Join(errs["a read"], err)
				}
				for name, err := range errs {
					if errors.Is(err, report.ErrUndecided) != isIncomplete || (err != nil && !isIncomplete) {
						t.Errorf("%s: %s of %q: %v", cause, name, where, err)
					}
				}
			})
		}
		check("", true)
		check(`sym == "ACME"`, true)
		check(`sym == "B"`, false)
		accept := s.rules("accept " + cause)
		accept.Again = true
		s.load(direct, accept, reports(other))
		check("", false)
	}
}

// Reading one message of a private type says nothing about another of that day.
func TestFIXUnreadMessagesAreSettledOneByOne(t *testing.T) {
	first, second := reports("35=UCC"), reports("35=UCC|17=X|52=20261012-15:00:00")
	s := smallSite(t)
	read := s.rules("read 35=UCC")
	read.Again = true
	s.load(direct, importer.Options{}, first)
	s.load(direct, read, first)
	s.load(direct, importer.Options{}, second)
	if rows, _ := s.printedPositions(nil); rows != "ACME,," {
		t.Errorf("with an unread message: %q", rows)
	}
	s.load(direct, read, second)
	if rows, notes := s.printedPositions(nil); rows != "ACME,200,2000" {
		t.Errorf("then %q with the notes %q", rows, notes)
	}
}
