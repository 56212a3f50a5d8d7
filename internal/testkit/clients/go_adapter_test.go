//go:build unix

package clients

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/remote/address"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A goAdapter runs commands on package store.
type goAdapter struct {
	out       *bufio.Writer
	db        *store.Store
	timeout   time.Duration
	streams   map[string]goStream
	producers map[string]*goProducer
	readers   map[string]*goReader
}

type goReader struct {
	from   goStream
	next   func() (store.Records, error, bool)
	stop   func()
	cursor store.Cursor
}

func runGoAdapter() {
	a := &goAdapter{out: bufio.NewWriter(os.Stdout), streams: map[string]goStream{},
		producers: map[string]*goProducer{}, readers: map[string]*goReader{}}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Split(lines.Text(), "\t")
		ctx, cancel := context.WithTimeout(context.Background(), a.timeout)
		result, err := a.run(ctx, words[0], words[1:])
		cancel()
		switch err {
		case nil:
			a.print("ok", result)
		case io.EOF: // not a connection's, which is wrapped
			a.print("end", nil)
		default:
			a.print("error", describe(err))
		}
		mustSucceed(a.out.Flush())
	}
}

func (a *goAdapter) print(status string, words []string) {
	_, _ = fmt.Fprintln(a.out, strings.Join(append([]string{status}, words...), "\t")) // Flush reports a failure
}

func (a *goAdapter) printRows(rows []record) {
	for _, r := range rows {
		a.print("row", r)
	}
}

func (a *goAdapter) run(ctx context.Context, command string, args []string) (result []string, err error) {
	switch command {
	case "features":
		return strings.Fields("names receipts unique sets cursors consumers locks net queries tls unix"), nil
	case "connect":
		return nil, a.connect(args[0], args[1], args[2], args[3])
	case "ensure":
		a.streams[args[0]], err = ensureTyped(ctx, a.db, args[1], args[2])
		return nil, err
	case "append":
		return firstOf(a.streams[args[0]].append(ctx, args[1:]))
	case "producer":
		return a.openProducer(ctx, args[0], a.streams[args[1]], args[2], options(args[3:]))
	case "send":
		p := a.producers[args[0]]
		pending, err := p.send(ctx, args[1:])
		if err == nil {
			p.sent = append(p.sent, pending)
		}
		return nil, err
	case "flush":
		return nil, a.producers[args[0]].Flush(ctx)
	case "receipt":
		return firstOf(a.producers[args[0]].sent[must(strconv.Atoi(args[1]))].Wait(ctx))
	case "scan":
		s := a.streams[args[1]]
		a.read(args[0], s, s.stream().Scan(context.Background(), scanRequest(options(args[2:]))))
		return nil, nil
	case "consume":
		s := a.streams[args[1]]
		a.read(args[0], s, s.stream().Consume(context.Background(), args[2], store.ConsumeOptions{}))
		return nil, nil
	case "next":
		return nil, a.next(a.readers[args[0]])
	case "cursor":
		return []string{string(must(json.Marshal(a.readers[args[0]].cursor)))}, nil
	case "find":
		rows, err := a.streams[args[0]].find(ctx, args[1], args[2:])
		a.printRows(rows)
		return nil, err
	case "query":
		return nil, a.query(ctx, a.streams[args[0]], args[1], options(args[2:]))
	case "close":
		if p := a.producers[args[0]]; p != nil {
			return nil, p.Close()
		}
		a.readers[args[0]].stop()
		return nil, nil
	}
	panic("unknown command " + command)
}

func options(words []string) map[string]string {
	all := map[string]string{}
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		all[name] = value
	}
	return all
}

func (a *goAdapter) connect(location, token, timeout, ca string) (err error) {
	a.timeout = must(time.ParseDuration(timeout + "ms"))
	o := client.Options{Token: token}
	if ca != "" {
		o.Credentials = address.TLSFiles{CA: ca}.Credentials(token)
	}
	a.db, err = connect.Open(context.Background(), location, connect.Options{Client: o})
	return err
}

func firstOf(done []store.Appended, err error) ([]string, error) {
	if err != nil {
		return nil, err
	}
	return []string{fmt.Sprint(done[0].First)}, nil
}

func (a *goAdapter) openProducer(ctx context.Context, handle string, s goStream, name string,
	given map[string]string) ([]string, error) {
	o := store.ProducerOptions{Takeover: given["takeover"] != "", Unique: given["unique"]}
	if given["window"] != "" {
		o.Window = must(time.ParseDuration(given["window"] + "ns"))
	}
	p, err := s.openProducer(ctx, name, o)
	if err != nil {
		return nil, err
	}
	a.producers[handle] = p
	return []string{fmt.Sprint(p.Newest())}, nil
}

func scanRequest(given map[string]string) store.ScanRequest {
	r := store.ScanRequest{Where: given["where"], Follow: given["follow"] != "", Checkpoints: true}
	if given["from"] != "" {
		r.From = new(stream.Seq(must(strconv.ParseUint(given["from"], 10, 64))))
	}
	if given["net"] != "" {
		r.Amendments = store.AmendmentsApply
	}
	if given["cursor"] != "" {
		mustSucceed(json.Unmarshal([]byte(given["cursor"]), &r.Resume))
	}
	return r
}

func (a *goAdapter) read(handle string, s goStream, steps iter.Seq2[store.Records, error]) {
	next, stop := iter.Pull2(steps)
	a.readers[handle] = &goReader{from: s, next: next, stop: stop}
}

func (a *goAdapter) next(r *goReader) error {
	for {
		step, err, more := r.next()
		if !more {
			return io.EOF
		}
		r.cursor = step.Cursor
		if err != nil {
			return err
		}
		if step.Len() > 0 {
			rows, err := r.from.decode(context.Background(), step)
			a.printRows(rows)
			return err
		}
	}
}

func (a *goAdapter) query(ctx context.Context, s goStream, name string, args map[string]string) error {
	table, err := s.stream().Query(ctx, name, args)
	if err != nil {
		return err
	}
	for _, row := range table.Rows {
		a.print("row", row)
	}
	return nil
}

var errorKinds = []struct {
	err  error
	kind string
}{
	{schema.ErrRange, "value"}, {schema.ErrID, "value"}, {schema.ErrDecimal, "value"}, {stream.ErrOption, "value"},
	{stream.ErrSchemaMismatch, "mismatch"}, {wire.ErrAccess, "access"}, {wire.ErrUnauthorized, "access"},
	{store.ErrProducerBusy, "busy"}, {store.ErrFenced, "fenced"}, {stream.ErrStreamChanged, "changed"},
	{stream.ErrCompacted, "compacted"},
}

// describe returns the words of an error's line.
func describe(err error) []string {
	kind, fate := "other", "refused"
	var a, b stream.Seq
	for _, k := range errorKinds {
		if errors.Is(err, k.err) {
			kind = k.kind
		}
	}
	if e, ok := errors.AsType[*store.DuplicateError](err); ok {
		kind, a = "duplicate", stream.Seq(e.Record)
	}
	if e, ok := errors.AsType[*stream.DroppedError](err); ok {
		kind, a, b = "gap", e.From, e.To
	}
	if e, ok := errors.AsType[*stream.RewoundError](err); ok {
		kind, a = "rewound", e.To
	}
	if errors.Is(err, store.ErrFateUnknown) {
		fate = "unknown"
	}
	return []string{kind, fate, fmt.Sprint(a), fmt.Sprint(b), strings.Join(strings.Fields(err.Error()), " ")}
}
