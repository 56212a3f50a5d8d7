package main

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/base/logqueue"
)

// serveHealth serves /healthz and /metrics until the process ends.
func (r *receiver) serveHealth(ctx context.Context, address string) error {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("--http: %w", err)
	}
	routes := http.NewServeMux()
	routes.HandleFunc("GET /healthz", r.health)
	routes.HandleFunc("GET /metrics", r.metrics)
	server := &http.Server{Handler: routes, ReadTimeout: defaultTimeout, WriteTimeout: defaultTimeout}
	go func() { log.Print(server.Serve(l)) }()
	log.Printf("serving http://%v/healthz and /metrics", l.Addr())
	return nil
}

// A status is one session at one moment.
type status struct {
	*session
	open, uncertain int // ranges
	age             time.Duration
}

// statuses answers the request itself if it fails.
func (r *receiver) statuses(w http.ResponseWriter) (all []status, ok bool) {
	byName := func(a, b *session) int { return cmp.Compare(a.name, b.name) }
	for _, s := range slices.SortedFunc(maps.Values(r.sessions), byName) {
		lines, err := s.dir.missing()
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return nil, false
		}
		one := status{session: s, open: oneIf(s.hasGap()), age: time.Since(time.Unix(0, s.lastMessage.Load()))}
		for _, line := range lines {
			if strings.Contains(line, certainlyMissing) {
				one.open++
			} else {
				one.uncertain++
			}
		}
		all = append(all, one)
	}
	return all, true
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

func (r *receiver) health(w http.ResponseWriter, _ *http.Request) {
	all, ok := r.statuses(w)
	if !ok {
		return
	}
	var text []byte
	code := http.StatusOK
	for _, s := range all {
		loggedOn := s.loggedOn.Load()
		if s.open > 0 || !loggedOn && !s.offSchedule.Load() {
			code = http.StatusServiceUnavailable
		}
		text = fmt.Appendf(text, "%s: logged on: %t; last message: %v ago; open gaps: %d\n", s.name, loggedOn,
			s.age.Round(time.Second), s.open)
	}
	text = fmt.Appendf(text, "rejects: %d; unread: %d\n", r.queue.rejected.Load(), r.queue.unread.Load())
	w.WriteHeader(code)
	_, _ = w.Write(text) // the client has gone
}

var sessionMetrics = []struct {
	name, help string
	value      func(status) any
}{
	{"logged_on", "1 while the session is logged on.", func(s status) any { return oneIf(s.loggedOn.Load()) }},
	{"last_message_age_seconds", "Time since the last message, or since the start.",
		func(s status) any { return s.age.Seconds() }},
	{"open_gaps", "Ranges of messages that are missing.", func(s status) any { return s.open }},
	{"uncertain_resets", "Resets before which messages may have been missed.",
		func(s status) any { return s.uncertain }},
	{"gap_filled_total", "Messages that the venue has replaced with a gap fill.",
		func(s status) any { return s.gapFilled.Load() }},
	{"next_sequence_number", "The persisted incoming number.", func(s status) any { return s.store.persisted.Load() }},
}

func (r *receiver) metrics(w http.ResponseWriter, _ *http.Request) {
	all, ok := r.statuses(w)
	if !ok {
		return
	}
	const prefix = "ledger_dropcopy_"
	var text []byte
	describe := func(name, help string) {
		kind := "gauge"
		if strings.HasSuffix(name, "_total") {
			kind = "counter"
		}
		text = fmt.Appendf(text, "# HELP %s %s\n# TYPE %[1]s %[3]s\n", prefix+name, help, kind)
	}
	for _, m := range sessionMetrics {
		describe(m.name, m.help)
		for _, s := range all {
			text = fmt.Appendf(text, "%s{session=%q} %v\n", prefix+m.name, s.name, m.value(s))
		}
	}
	single := func(name, help string, value int64) {
		describe(name, help)
		text = fmt.Appendln(text, prefix+name, value)
	}
	single("rejects_total", "Lines written to the file of --rejects.", r.queue.rejected.Load())
	single("unread_total", "Messages written to unread.log.", r.queue.unread.Load())
	single("dropped_log_lines_total", "Log lines that nobody read in time.", int64(logqueue.Dropped()))
	single("queued_messages", "Messages that wait to be stored.", r.queue.length())
	w.Header().Set("Content-Type", "text/plain; version=0.0.4")
	_, _ = w.Write(text) // the client has gone
}
