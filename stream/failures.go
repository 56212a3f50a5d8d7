package stream

import (
	"context"
	"fmt"
	"log/slog"
	"time"
)

// Background work has no caller to return an error to. So each failure emits an event, as does the first success after
// a failure. The event hook gets every event, but the log gets at most one warning of each kind per repeatEvery.

type jobName string

const (
	jobSeal    jobName = "sealing"
	jobJournal jobName = "preparing a write-ahead log"
	jobRetain  jobName = "retention"
	jobState   jobName = "carrying the state"
	jobCompact jobName = "compaction"
	jobIndex   jobName = "indexing"
	jobKeys    jobName = "merging the saved keys"
)

// repeatEvery is the least time between two equal warnings in the log.
const repeatEvery = time.Minute

// noteOutcome records the result of job j. It emits v if v.Err is set, and EventResumed on a success after a failure.
func (s *Stream) noteOutcome(j jobName, v Event) {
	e := &s.events
	e.mu.Lock()
	wasFailing := e.failing[j]
	if e.failing == nil && v.Err != nil {
		e.failing = map[jobName]bool{}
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

// failure returns the event for a run that failed with err, or the zero Event if err is nil.
func failure(kind EventKind, what string, err error) Event {
	if err == nil {
		return Event{}
	}
	return Event{Kind: kind, Err: fmt.Errorf("%s: %w", what, err)}
}

// A warning is the key by which repeated events are rate-limited in the log.
type warning struct {
	kind   EventKind
	job    string
	failed bool
}

// logEvent writes v to the log, unless v is a rate-limited repeat. Only e.deliver calls it, so it needs no lock.
func (e *events) logEvent(v Event) {
	level := v.level()
	isRepeating := v.Job != "" || v.Kind == EventWriteStall
	if isRepeating && level >= slog.LevelWarn && !e.isDue(v) {
		return
	}
	e.log.LogAttrs(context.Background(), level, "ledger: "+string(v.Kind), v.attrs()...)
}

// isDue reports whether the rate limit allows v to be logged. EventResumed is logged only if the job's failure was
// logged, so that a job that alternately fails and succeeds cannot fill the log.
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
