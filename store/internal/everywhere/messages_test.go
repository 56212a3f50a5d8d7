package everywhere

import (
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"

	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func firstError[T any](steps iter.Seq2[T, error]) error {
	for _, err := range steps {
		if err != nil {
			return err
		}
	}
	return nil
}

func wantMessage(t *testing.T, err, kind error, part, never string) {
	t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), part) || strings.Contains(err.Error(), never) {
		t.Errorf("got %v; want %v with %q and without %q", err, kind, part, never)
	}
}

// A Go program reads the names of fields, and ledgerctl those of flags, wherever the message comes from.
func TestMessagesNameFieldsOrFlags(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		s.create(store.Config{})
		scan := func(r store.ScanRequest) func(*store.Stream) error {
			return func(st *store.Stream) error { return firstError(st.Scan(s.ctx, r)) }
		}
		ask := func(name string, args report.Args) func(*store.Stream) error {
			return func(st *store.Stream) error { return failure(st.Query(s.ctx, name, args)) }
		}
		consume := func(st *store.Stream) error {
			return firstError(st.Consume(s.ctx, "c", store.ConsumeOptions{Amendments: store.AmendmentsApply}))
		}
		program, ledgerctl := s.db, s.connect().KeepFlags()
		for _, c := range []struct {
			call        func(*store.Stream) error
			field, flag string
		}{
			{scan(store.ScanRequest{Follow: true, Reverse: true}), "Follow cannot be combined with Reverse", "--reverse"},
			{scan(store.ScanRequest{Amendments: "net"}), "Amendments: ", "--amendments: "},
			{scan(store.ScanRequest{Where: "n =="}), "Where: ", "--where: "},
			{consume, "AmendmentsApply cannot", "--amendments apply cannot"},
			{ask("candles", nil), `Args["every"]`, "--every"},
			{ask("query", report.Args{"select": "sum(none)"}), `Args["select"]: `, "--select: "},
		} {
			err := c.call(s.open(program, "s").Stream())
			wantMessage(s.T, err, query.ErrInvalid, c.field, "--")
			if _, ok := errors.AsType[*report.ArgumentError](err); !ok {
				s.Errorf("%v is no ArgumentError", err)
			}
			wantMessage(s.T, c.call(s.open(ledgerctl, "s").Stream()), query.ErrInvalid, c.flag, c.field)
		}
		if s.kind == "cluster" {
			config := store.Config{Schema: tickSchema, AppendTime: true}
			wantMessage(s.T, program.Create(s.ctx, "t", config), stream.ErrOption, "AppendTime", "--")
			wantMessage(s.T, ledgerctl.Create(s.ctx, "t", config), stream.ErrOption, "--append-time", "AppendTime")
		}
	})
}

type smallFill struct {
	TS  int64
	Sym string `ledger:"sym,dict=u8"`
}

func TestMessagesOfDictionariesAndBind(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		fills := must(store.Ensure[smallFill](s.ctx, s.db, "s", store.Config{}))
		all := []smallFill{{}}
		for i := range 255 {
			all = append(all, smallFill{Sym: fmt.Sprint("S", i)})
		}
		must(fills.Append(s.ctx, all))
		wantMessage(s.T, failure(fills.Append(s.ctx, []smallFill{{Sym: "more"}})), stream.ErrOption,
			"the dictionary of sym is full: the field holds codes up to 255", "bad option")
		long := strings.Repeat("x", 257)
		wantMessage(s.T, failure(fills.Append(s.ctx, []smallFill{{Sym: long}})), stream.ErrOption, "too long", "bad option")
		wantMessage(s.T, failure(fills.Stream().Intern(s.ctx, "sym", long)), stream.ErrOption, "too long", "bad option")

		wantMessage(s.T, failure(store.Bind[smallFill](fills.Stream())), stream.ErrSchemaMismatch, "BindByName", "reorder")
		wantMessage(s.T, failure(store.Bind[tick](fills.Stream())), stream.ErrSchemaMismatch, "Key", "BindByName")
		if s.kind == "directory" {
			second := must(store.BindByName[smallFill](must(s.connect().Open(s.ctx, "s", store.OpenOptions{}))))
			wantMessage(s.T, failure(second.Append(s.ctx, all)), stream.ErrLocked, "s: ", "Sym")
		}
	})
}
