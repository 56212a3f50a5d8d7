package stream

import (
	"context"
	"fmt"
	"log/slog"
	"time"
)

// Work in the background has no caller that could get its error. Each failure is an event, and so is the first success
// after one. The hook gets them all, and the log at most one warning of a kind in repeatEvery.

// A job is one kind of such work.
type job string

const (
	jobSeal    job = "sealing"
	jobJournal job = "preparing a write-ahead log"
	jobRetain  job = "retention"
	jobCompact job = "compaction"
	jobIndex   job = "indexing"
	jobKeys    job = "merging the saved keys"
)

// repeatEvery is the least time between two equal warnings in the log.
const repeatEvery = time.Minute

// noteOutcome emits the event of a job's run if it has an Err, and otherwise ends the job's failure, if there is one.
func (s *Stream) noteOutcome(j job, v Event) {
	e := &s.events
	e.mu.Lock()
	wasFailing := e.failing[j]
	if e.failing == nil && v.Err != nil {
		e.failing = map[job]bool{}
	}
	if wasFailing || v.Err != nil {
		e.failing[j] = v.Err != nil
	}
	e.mu.Unlock()
	switch v.Job = string(j); {
	case v.Err != nil:
		s.emit(v)
	case wasFailing:
		s.emit(Event{Kind: EventResumed, Job: v.Job})
	}
}

// failure returns the event of a run with an error, which may be nil.
func failure(kind EventKind, what string, err error) Event {
	if err == nil {
		return Event{}
	}
	return Event{Kind: kind, Err: fmt.Errorf("%s: %w", what, err)}
}

// A warning tells the events apart that the log does not repeat.
type warning struct {
	kind   EventKind
	job    string
	failed bool
}

// logEvent is called only by deliver.
func (e *events) logEvent(v Event) {
	level := v.level()
	isRepeating := v.Job != "" || v.Kind == EventWriteStall
	if isRepeating && level >= slog.LevelWarn && !e.isDue(v) {
		return
	}
	e.log.LogAttrs(context.Background(), level, "ledger: "+string(v.Kind), v.attrs()...)
}

// isDue also keeps a job that fails and succeeds by turns from filling the log: an end is logged if its failure was.
func (e *events) isDue(v Event) bool {
	if e.logged == nil {
		e.logged, e.open = map[warning]time.Time{}, map[string]bool{}
	}
	if v.Kind == EventResumed {
		wasLogged := e.open[v.Job]
		e.open[v.Job] = false
		return wasLogged
	}
	key := warning{v.Kind, v.Job, v.Err != nil}
	if last, ok := e.logged[key]; ok && time.Since(last) < repeatEvery {
		return false
	}
	e.logged[key], e.open[v.Job] = time.Now(), true
	return true
}
