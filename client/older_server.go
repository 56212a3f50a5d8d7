package client

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strings"

	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/report"
)

// A server refuses every option that it does not know. Before release 7, only its message tells so.

// withoutRefusedOption returns a request without the option that the server has refused, if the request can do without
// that option. A server that lacks --amendments ignore reads the records of these requests as they are stored.
func withoutRefusedOption(r wirecall.Request, refusal error) (_ wirecall.Request, ok bool) {
	text := refusal.Error()
	switch {
	case r.Scan.Amendments == "ignore" && strings.Contains(text, `unknown field "amendments"`):
		r.Scan.Amendments = ""
	case r.Query.Args["amendments"] == "ignore" && (r.Query.Name == "query" || r.Query.Name == "latest") &&
		strings.Contains(text, `has no parameter "amendments"`):
		r.Query.Args = maps.Clone(r.Query.Args)
		delete(r.Query.Args, "amendments")
	default:
		return r, false
	}
	return r, true
}

// adviseUpgrade explains the refusal of a query that this client has found valid.
func adviseUpgrade(r wirecall.Request, refusal error) error {
	text, opening := refusal.Error(), strings.TrimSpace(r.Query.Args["opening"])
	switch {
	case r.Op == wirecall.OpQuery && errors.Is(refusal, report.ErrUnknownOption),
		strings.Contains(text, " has no parameter "), strings.Contains(text, "there is no query "):
		return fmt.Errorf("%w on this server: upgrade the server", refusal)
	case strings.Contains(text, "is not a file of positions: ") && !strings.HasPrefix(opening, "{"):
		return fmt.Errorf("%w; this server takes no CSV there: upgrade the server", refusal)
	}
	return refusal
}

// withoutAllowUnknown returns a request for a server on which an unknown string is always an error.
func withoutAllowUnknown(r wirecall.Request) wirecall.Request {
	r.Scan.AllowUnknown = false
	r.Query.Args = maps.Clone(r.Query.Args)
	delete(r.Query.Args, report.AllowUnknown)
	return r
}

// withKind completes the note of a scan on a server that sends no kinds. Such a server has only these two.
func withKind(e report.Event) report.Event {
	if e.Kind == "" && strings.HasPrefix(e.Note, "compaction has removed expired tombstones") {
		e.Kind = report.NoteTombstones
	}
	e.Kind = cmp.Or(e.Kind, report.NoteAmendments)
	return e
}
