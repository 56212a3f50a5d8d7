package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

// paramEmptyCells changes no row, whereas partial also accepts gaps, and intervals that lack records.
var paramEmptyCells = param{"empty_cells", "boolean", "accept cells that the records do not decide, but no gaps"}

// queryRoutes returns one route for each of report.Definitions.
func queryRoutes() (routes []route) {
	for _, d := range report.Definitions() {
		r := route{path: cmp.Or(d.Path, "/"+d.Name), summary: d.Summary, produces: rowTypes, answer: "Rows",
			answersRows: true, serve: func(c *call) error { return c.query(d) }}
		for _, p := range d.Params {
			// A table of instruments or positions fits a URL. The state of a book does not.
			isState := p.Type == report.Output || p.Type == report.Input && d.Name != "positions"
			isChange := p.Name == "keep" // a GET request changes nothing
			if !isState && !isChange && !slices.Contains(pathParams(r.path), p.Name) {
				r.params = append(r.params, paramOf(p))
			}
		}
		r.params = append(r.params, paramGaps, paramEmptyCells, paramFormat, paramNum, paramNoEscape)
		routes = append(routes, r)
	}
	return ofStream(routes...)
}

func paramOf(p report.Param) param {
	help := strings.ReplaceAll(p.Help, "`", "")
	if p.Default != "" {
		help += "; the default is " + p.Default
	}
	kinds := map[report.Type]string{report.Bool: "boolean", report.Integer: "integer"}
	return param{p.Name, cmp.Or(kinds[p.Type], "string"), strings.Replace(help, " (0: all)", "", 1)}
}

// args returns the request's values of the given parameters.
func (c *call) args(params []report.Param) report.Args {
	args := report.Args{}
	for _, p := range params {
		args[p.Name] = cmp.Or(c.r.PathValue(p.Name), c.params.Get(p.Name))
	}
	return args
}

// zonedParams are those that tz can apply to. A response has its times in UTC.
var zonedParams = []string{
	"select", "every", "session", "since", "until", "day", "where", "having", "asof_where", "right_where", "marks",
	"marks_stream",
}

// applyHTTPRules handles the parameters whose released HTTP meaning differs from the flag's.
func (c *call) applyHTTPRules(args report.Args) error {
	for _, name := range []string{"top", "levels"} {
		if args[name] == "0" {
			delete(args, name)
		}
	}
	if args["tz"] != "" && !slices.ContainsFunc(zonedParams, func(name string) bool { return args[name] != "" }) {
		return badRequest("tz: the zone of no intervals or times: give every, since or until")
	}
	return nil
}

func (c *call) query(d report.Definition) error {
	r := report.Request{Name: d.Name, Args: c.args(d.Params)}
	if err := c.applyHTTPRules(r.Args); err != nil {
		return err
	}
	out, err := c.newDownload()
	if err != nil {
		return err
	}
	defer func() { out.done() }()
	w := &resultWriter{output: out}
	if w.acceptsEmpty, err = c.bool(paramEmptyCells.name); err != nil {
		return err
	}
	if partial, _ := c.bool("partial"); partial { // newDownload has checked it
		w.acceptsEmpty = true
	}
	if !out.strict {
		r.Args["partial"] = "true"
	}
	if err := w.run(r); errors.Is(err, report.ErrUndecided) && w.acceptsEmpty {
		w.note("the result is incomplete; the column note has each row's cause")
	} else if err != nil {
		return err
	}
	if err := w.rows.Close(); err != nil {
		return err
	}
	return out.finish("")
}

// A resultWriter writes a query's result into the response.
type resultWriter struct {
	*output
	acceptsEmpty bool // cells that the records do not decide; gaps=skip alone accepts only gaps

	rows listing.Writer
	mu   sync.Mutex // between the query and its keep-alive
}

// run runs the query. One that follows reports nothing while it is idle, so a timer keeps it alive.
func (w *resultWriter) run(r report.Request) error {
	if w.follow {
		ctx, stop := context.WithCancel(w.ctx)
		var timer sync.WaitGroup
		defer timer.Wait()
		defer stop()
		timer.Go(func() {
			for wait.Sleep(ctx, w.h.followIdle/5) == nil {
				w.mu.Lock()
				if w.begun {
					_ = w.flush() // a lost client or role also ends the query
				}
				w.mu.Unlock()
			}
		})
	}
	return w.stream.QueryWith(w.ctx, r, w, store.QueryOptions{})
}

// Begin implements report.Writer.
func (w *resultWriter) Begin(columns []report.Column) (err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	mayFailAtEnd := len(columns) > 0 && columns[len(columns)-1].Name == "note" && !w.acceptsEmpty
	if mayFailAtEnd && w.held == nil && !w.follow { // keep the status open
		w.held = &spool{until: time.Now().Add(w.h.spoolTime)}
	}
	w.rows, err = w.listing(w.format, columns)
	return err
}

// Write implements report.Writer.
func (w *resultWriter) Write(row *report.Row) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.rows.Write(row); err != nil || !w.full() {
		return err
	}
	return w.flush()
}

// Listing implements listing.Wrapper, except where a timer writes too.
func (w *resultWriter) Listing() listing.Writer {
	if w.follow {
		return nil
	}
	return w.rows
}

// AfterPiece implements listing.Sender.
func (w *resultWriter) AfterPiece() error {
	if !w.full() {
		return nil
	}
	return w.flush()
}

// Event implements report.Writer.
func (w *resultWriter) Event(e report.Event) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case e.Gap != nil:
		w.listGap(*e.Gap)
	case e.Kind == report.NoteIncomplete && !w.acceptsEmpty:
		return &statusError{http.StatusUnprocessableEntity, "undecided",
			fmt.Errorf("%s; --partial accepts the empty cells", e.Note)}
	case e.Note != "":
		w.note(e.Note)
	case e.Stats != nil:
		w.w.Header().Set("Ledger-Amendments-Applied", strconv.Itoa(e.Stats.AmendmentsApplied))
	case e.Resume != nil:
		return w.flush()
	}
	return nil
}

// note adds a warning to the headers. It is lost if those have been sent.
func (c *call) note(text string) {
	if rec, ok := c.w.(*recorder); !ok || !rec.keepsFlags {
		text = withoutDashes(text)
	}
	c.w.Header().Add("Ledger-Note", strconv.QuoteToASCII(text))
}

// withoutDashes turns the flags that a message names into parameters.
func withoutDashes(message string) string {
	return wording.Rename(message, func(p wording.Part) string { return p.Spell(p.Param, " ") })
}
