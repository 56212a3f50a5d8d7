package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quickfixgo/quickfix"

	"example.com/ledger/importer/internal/fix"
)

// The engine asks for a gap once, and then waits for ever, with all later messages in memory. A session asks again, in
// smaller ranges, and stores the later messages meanwhile. It never skips a gap itself.

const (
	rangeMax     = 2500    // messages in a repeated request
	heldMax      = 4 << 20 // bytes of the messages after a gap
	attemptsMax  = 6       // requests without progress, after which they become rare
	slowFactor   = 12      // how many timeouts then lie between two
	growthPeriod = 32      // complete answers, after which a larger range is tried
)

// A gap is the progress of a session towards the messages that it lacks.
type gap struct {
	held      map[int][]byte // the messages after it, by number
	heldBytes int
	stashed   int // bytes of those that the engine has on this connection

	progressed time.Time // when it opened or last shrank
	active     time.Time // of the last request or answer
	from, to   int       // of the last request; to is 0 for the engine's
	size       int       // of the next request
	attempts   int       // requests since the last progress
	completed  int       // requests
	refused    bool
}

func (g *gap) forget(number int) {
	g.heldBytes -= len(g.held[number])
	delete(g.held, number)
}

func (s *session) hasGap() bool { return s.seen.Load() >= s.next.Load() }

// see takes note of a number that the session has not counted.
func (s *session) see(number int) {
	opens := !s.hasGap()
	s.state.Seen = max(s.state.Seen, number)
	s.seen.Store(int64(s.state.Seen))
	if opens {
		now := time.Now()
		s.gap = gap{progressed: now, active: now, from: s.expected()}
		_ = s.save()
	}
}

// hold keeps a message that has arrived after a gap. Most gaps close at once, and the records then keep their order.
func (s *session) hold(h header, text []byte) {
	s.see(h.number)
	g := &s.gap
	if !fix.Tradeless(h.kind) {
		if g.held == nil {
			g.held = map[int][]byte{}
		}
		g.forget(h.number)
		g.held[h.number] = text
		g.heldBytes += len(text)
	}
	if g.heldBytes > heldMax {
		s.release(s.state.Seen + 1)
	}
	g.stashed += len(text)
	if g.stashed > heldMax {
		g.stashed = 0
		s.disconnect() // nothing else frees the engine's copies
	}
}

// release stores the held messages below a number.
func (s *session) release(end int) {
	var numbers []int
	if end-s.expected() > len(s.gap.held) {
		numbers = slices.Sorted(maps.Keys(s.gap.held))
	} else {
		for n := s.expected(); n < end; n++ {
			numbers = append(numbers, n)
		}
	}
	for _, n := range numbers {
		if text := s.gap.held[n]; text != nil && n < end {
			s.queue.add(item{session: s, number: n, text: text})
			s.gap.forget(n)
		}
	}
}

// watch repeats requests until ctx ends.
func (s *session) watch(ctx context.Context) {
	for ticks := time.Tick(min(s.options.resendTimeout, 100*time.Millisecond)); ; {
		select {
		case <-ctx.Done():
			return
		case <-ticks:
		case <-s.answered:
		}
		from, to := s.nextRequest()
		if from == 0 {
			continue
		}
		s.logf("messages are missing; asking again for %d to %d", from, to)
		request := newMessage(typeResendRequest)
		request.Body.SetInt(tagBeginSeqNo, from)
		request.Body.SetInt(tagEndSeqNo, to)
		s.send(request)
	}
}

func (s *session) send(m *quickfix.Message) {
	if err := quickfix.SendToTarget(m, s.id); err != nil {
		s.logf("%v", err)
	}
}

// nextRequest returns the range to ask for now, or zeros.
func (s *session) nextRequest() (from, to int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.hasGap() {
		return 0, 0
	}
	_ = s.save()
	g, next, wait := &s.gap, s.expected(), s.options.resendTimeout
	if time.Since(g.progressed) >= wait {
		s.release(s.state.Seen + 1)
	}
	answered := next - g.from
	complete := g.to > 0 && next > g.to
	switch {
	case complete:
		wait = 0
	case answered == 0 && g.attempts >= attemptsMax:
		wait *= slowFactor
	case answered > 0 || g.refused:
		wait /= 5
	}
	if !s.loggedOn.Load() || time.Since(g.active) < wait {
		return 0, 0
	}
	switch {
	case complete:
		g.attempts = 0
		g.completed++
		if g.completed%growthPeriod == 0 { // the venue may only have been busy
			g.size *= 2
		}
	case answered > 0:
		g.size, g.attempts = answered, 0
	case g.to == 0:
		g.size, g.attempts = rangeMax, 1
	default:
		g.size = max((g.to-g.from+1)/5, 1)
		g.attempts++
	}
	g.size = min(g.size, s.options.rangeMax)
	g.from, g.to = next, min(next+g.size-1, s.state.Seen)
	g.active, g.refused = time.Now(), false
	return g.from, g.to
}

// certainlyMissing is in each line of missingFile whose range has an end.
const certainlyMissing = "are missing"

// recordMissing makes a range durable that the venue will not resend. to is 0 if nothing says whether it has messages.
func (s *session) recordMissing(from, to int, reason string) error {
	line := fmt.Sprintf("some or all of the messages %d to %d %s: %s", from, to, certainlyMissing, reason)
	if to == 0 {
		line = fmt.Sprintf("messages from %d on, if there were any, may be lost: %s", from, reason)
	}
	now := time.Now().UTC()
	err := s.dir.append(missingFile, []byte(now.Format(time.RFC3339)+" "+line+"\n"))
	s.queue.check(err)
	s.logf("%s; see %s", line, s.dir.path(missingFile))
	if err != nil || to == 0 {
		return err
	}
	s.queue.add(item{session: s, number: from, missingOn: now.Format("20060102")})
	return s.queue.flush() // the doubt is durable before the session's number passes the range
}

// printMissing reports all that the session lacks, at the start and at the end.
func (s *session) printMissing() error {
	const linesMax = 20
	lines, err := s.dir.missing()
	for _, line := range lines[max(len(lines)-linesMax, 0):] {
		s.logf("%s", line)
	}
	if len(lines) > 0 {
		s.logf("ranges in %s: %d; import the venue's log of them, and remove the file", s.dir.path(missingFile),
			len(lines))
	}
	if next := int(s.store.persisted.Load()); s.state.Seen >= next {
		s.logf("some or all of the messages %d to %d are missing; the next Logon asks for them", next, s.state.Seen)
	}
	return err
}
