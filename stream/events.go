package stream

import (
	"log/slog"
	"sync"
	"time"
)

// An EventKind is what an Event is about.
type EventKind string

// The events of a stream.
const (
	EventRecovered  EventKind = "recovered"   // Open found an unclean end and recovered
	EventLost       EventKind = "lost"        // the range [From, To) was written, never durable, and is gone
	EventPoisoned   EventKind = "poisoned"    // a write or sync failed: no more appends until it is opened again
	EventWriteStall EventKind = "write_stall" // a segment could not be sealed, or an append had to wait for one
	EventLowDisk    EventKind = "low_disk"    // there is room for less than four more segments: Bytes
	EventRewound    EventKind = "rewound"     // a consumer has committed the lost records [From, To)
	EventHeld       EventKind = "held"        // retention kept what a consumer has not read: from From on
	EventUnread     EventKind = "unread"      // retention dropped what a consumer had not read
	EventLeaked     EventKind = "leaked"      // a snapshot was collected that nobody had closed; what it held is given back
	EventNoControl  EventKind = "no_control"  // the stream is open, and nobody can ask for maintenance: see OpenOptions.Control
	EventNoTier     EventKind = "no_tier"     // the stream is open, and nobody works on its bucket: see OpenOptions.Tier
	EventRetained   EventKind = "retained"    // retention dropped segments within [From, To); with Err, it failed, or a file could not be removed
	EventIndexed    EventKind = "indexed"     // the index could not be updated, so lookups scan more: Err
	EventResumed    EventKind = "resumed"     // the background work Job has succeeded after a failure
)

// An Event is something that an operator wants to know of.
type Event struct {
	Kind     EventKind
	Dir      string // of the stream
	From, To Seq    // records affected, where there are any
	Bytes    int64  // free bytes, for EventLowDisk
	Err      error  // the cause, or nil

	Records uint64 // how many were dropped, for EventRetained
	Rule    string // that dropped them, as in retention.Dropped; several are separated by commas

	Job string // the background work that has failed or resumed, such as "sealing"
}

// level is how loud an event is in a log.
func (e Event) level() slog.Level {
	switch e.Kind {
	case EventRetained, EventCompacted:
		if e.Err != nil {
			return slog.LevelWarn
		}
	case EventPoisoned, EventLost, EventEvidence:
		return slog.LevelError
	case EventWriteStall, EventLowDisk, EventLeaked, EventRewound, EventUnread,
		EventNoControl, EventNoTier, EventQuarantined, EventIndexed, EventResumed:
		return slog.LevelWarn
	}
	return slog.LevelInfo
}

// events logs what happens and hands it to the hook, in order, in a goroutine of
// its own, so that neither a slow log nor a hook that calls the stream is in the
// writer's way.
type events struct {
	log  *slog.Logger
	hook func(Event)

	mu        sync.Mutex
	queue     []Event
	delivered chan struct{} // closed when deliver ends; nil while it does not run
	failing   map[jobName]bool

	logged map[warning]time.Time // when each was last logged; only deliver uses these two
	open   map[string]bool       // the jobs whose failure was logged, and its end not yet
}

// eventsMax bounds what waits for a slow hook: what comes beyond it is dropped.
const eventsMax = 1024

// emit takes an event. It waits for nothing.
func (e *events) emit(v Event) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.queue) >= eventsMax {
		return
	}
	e.queue = append(e.queue, v)
	if e.delivered == nil {
		e.delivered = make(chan struct{})
		go e.deliver()
	}
}

func (e *events) deliver() {
	for {
		e.mu.Lock()
		if len(e.queue) == 0 {
			close(e.delivered)
			e.delivered = nil
			e.mu.Unlock()
			return
		}
		v := e.queue[0]
		e.queue = e.queue[1:]
		e.mu.Unlock()
		e.logEvent(v)
		if e.hook != nil {
			e.hook(v)
		}
	}
}

// awaitDelivered returns when the log and the hook have had every event so far.
func (e *events) awaitDelivered() {
	e.mu.Lock()
	delivered := e.delivered
	e.mu.Unlock()
	if delivered != nil {
		<-delivered
	}
}

func (e Event) attrs() []slog.Attr {
	a := []slog.Attr{slog.String("dir", e.Dir)}
	if e.Job != "" {
		a = append(a, slog.String("job", e.Job))
	}
	if e.To > e.From {
		a = append(a, slog.Uint64("from", uint64(e.From)), slog.Uint64("to", uint64(e.To)))
	}
	if e.Records > 0 {
		a = append(a, slog.Uint64("records", e.Records), slog.String("rule", e.Rule))
	}
	if e.Bytes > 0 {
		a = append(a, slog.Int64("bytes", e.Bytes))
	}
	if e.Err != nil {
		a = append(a, slog.Any("error", e.Err))
	}
	return a
}

// emit reports an event of this stream.
func (s *Stream) emit(v Event) {
	v.Dir = s.dir
	s.events.emit(v)
}

// checkRoom reports when the disk is nearly full, once until there is room again.
// It is called between seals, not under mu.
func (s *Stream) checkRoom(least int64) (low bool) {
	free, err := s.fsys.Free(s.dir)
	if err != nil {
		return false // not all file systems say
	}
	low = free < least
	s.mu.Lock()
	was := s.lowDisk
	s.lowDisk = low
	s.mu.Unlock()
	if low && !was {
		s.emit(Event{Kind: EventLowDisk, Bytes: free})
	}
	return low
}
