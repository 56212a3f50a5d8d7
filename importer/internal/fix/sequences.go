package fix

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// openGapsMax is how many gaps of one session a resend can still fill. A log that omits heartbeats has thousands.
const openGapsMax = 1024

// Sequences finds the sequence numbers that logs lack. The zero value is ready to use.
type Sequences struct {
	sessions map[string]*sequence
	last     *sequence // of the previous message
	name     []byte    // scratch

	gaps, missing int64 // that nothing can fill any more
	examples      []gap
}

// A sequence follows the numbers of one direction of a session.
type sequence struct {
	name   string
	next   int64
	sent   []byte // the latest SendingTime
	gaps   []gap  // ascending
	inFile bool   // the current file has had a message of it
}

// A gap is the missing numbers in [from, to), and the place of the message after them.
type gap struct {
	from, to      int64
	session, file string
	line          int
}

// BeginFile says that the next messages are those of another file, which may be an older one.
func (s *Sequences) BeginFile() {
	for _, q := range s.sessions {
		q.inFile = false
	}
}

// See takes note of a message.
func (s *Sequences) See(m *Message, file string, line int) {
	number, ok := wholeNumber(m.value(msgSeqNum))
	if !ok {
		return
	}
	q := s.sequenceOf(m)
	end := number + 1
	isReset := m.char(msgType) == '4'
	if next, ok := wholeNumber(m.value(newSeqNo)); ok && isReset {
		end = max(end, next)
	}
	order := bytes.Compare(m.value(sendingTime), q.sent)
	resent := m.char(possDupFlag) == 'Y' || isReset && m.char(gapFillFlag) == 'Y'
	switch {
	case q.next == 0, !q.inFile && order < 0, !resent && number < q.next && (order > 0 || order == 0 && number == 1):
		// The numbers begin here, or begin again.
		s.settle(q, len(q.gaps))
		q.next, order = end, 1
	case number < q.next || order < 0 && number > q.next: // a resend, or a copy of older messages
		q.fill(number, end)
		if order >= 0 {
			q.next = max(q.next, end)
		}
	case number > q.next && (resent || !isReset): // a SequenceReset that fills no gap may have any number
		q.gaps = append(q.gaps, gap{q.next, number, q.name, file, line})
		s.settle(q, max(len(q.gaps)-openGapsMax, 0))
		q.next = end
	default:
		q.next = end
	}
	q.inFile = true
	if order > 0 {
		q.sent = append(q.sent[:0], m.value(sendingTime)...)
	}
}

func (s *Sequences) sequenceOf(m *Message) *sequence {
	s.name = appendSession(s.name[:0], m)
	if s.last != nil && s.last.name == string(s.name) {
		return s.last
	}
	s.last = s.sessions[string(s.name)]
	if s.last != nil {
		return s.last
	}
	if s.sessions == nil {
		s.sessions = map[string]*sequence{}
	}
	s.last = &sequence{name: string(s.name)}
	s.sessions[s.last.name] = s.last
	return s.last
}

// fill removes the numbers in [from, to) from the gaps.
func (q *sequence) fill(from, to int64) {
	i, _ := slices.BinarySearchFunc(q.gaps, from, func(g gap, n int64) int { return cmp.Compare(g.to-1, n) })
	for i < len(q.gaps) && q.gaps[i].from < to {
		before, after := q.gaps[i], q.gaps[i]
		before.to, after.from = from, to
		rest := slices.DeleteFunc([]gap{before, after}, func(g gap) bool { return g.from >= g.to })
		q.gaps = slices.Replace(q.gaps, i, i+1, rest...)
		i += len(rest)
	}
}

// examplesMax is how many gaps a note names.
const examplesMax = 5

// settle makes the first n gaps of a sequence final.
func (s *Sequences) settle(q *sequence, n int) {
	for _, g := range q.gaps[:n] {
		s.gaps++
		s.missing += g.to - g.from
		s.examples = append(s.examples, g)
		slices.SortStableFunc(s.examples, func(a, b gap) int {
			return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.line, b.line))
		})
		s.examples = s.examples[:min(len(s.examples), examplesMax)]
	}
	q.gaps = q.gaps[n:]
}

// Note describes the gaps after the last message. It is empty if there are none.
func (s *Sequences) Note() string {
	for _, q := range s.sessions {
		s.settle(q, len(q.gaps))
	}
	if s.gaps == 0 {
		return ""
	}
	var examples []string
	for _, g := range s.examples {
		numbers := fmt.Sprint(g.from)
		if g.to > g.from+1 {
			numbers = fmt.Sprintf("%d to %d", g.from, g.to-1)
		}
		examples = append(examples, fmt.Sprintf("%q lacks %s before line %d of %s", g.session, numbers, g.line, g.file))
	}
	return fmt.Sprintf("gaps in sequence numbers: %d; missing messages: %d (%s)", s.gaps, s.missing,
		strings.Join(examples, "; "))
}
