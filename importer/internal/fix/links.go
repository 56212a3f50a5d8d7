package fix

import (
	"errors"
	"slices"
	"strings"
)

// A sign says what makes the fills of two sessions copies, beside their values. All but the last are words of a rule.
type sign string

const (
	idsSign      sign = "ids" // the ExecID and the OrderID
	execSign     sign = "exec"
	timeSign     sign = "time"
	valuesSign   sign = "values"
	separateSign sign = "separate" // nothing does
)

// A pairing is a rule "copies" or "separate".
type pairing struct {
	a, b string // sessions, which may be the same
	sign sign
}

// pairings has the sign of each pairing by its sessions.
type pairings map[[2]string]sign

func parsePairing(verb, argument string) (pairing, error) {
	p := pairing{sign: separateSign}
	if verb == "copies" {
		var word string
		argument, word, _ = strings.Cut(argument, " by ")
		p.sign = sign(word)
		if !slices.Contains([]sign{idsSign, execSign, timeSign, valuesSign}, p.sign) {
			return p, errors.New("end it with by ids, exec, time or values, as in copies MAIN>DESK,SPARE>DESK by ids")
		}
	}
	a, b, _ := strings.Cut(argument, ",")
	a, b = strings.TrimSpace(a), strings.TrimSpace(b)
	if a == "" || b == "" {
		return p, errors.New("name two sessions, as in MAIN>DESK,SPARE>DESK")
	}
	p.a, p.b = min(a, b), max(a, b)
	return p, nil
}

// A link is what the names of two sessions, and the rules, say about their fills.
type link struct {
	names      string // as a rule has them
	sameSender bool
	router     string // the party that receives in one and sends in the other
	outbound   uint32 // the session in which the router sends
	sign       sign   // of a rule
}

// pairsFills reports whether fills of the two sessions can be copies without a common ID.
func (l *link) pairsFills() bool {
	return l.sign == timeSign || l.sign == valuesSign || l.router != "" && l.sign != separateSign
}

func (h *History) link(first, second uint32) *link {
	key := uint64(min(first, second))<<32 | uint64(max(first, second))
	if known := h.links[key]; known != nil {
		return known
	}
	a, b := h.stream.Session(first), h.stream.Session(second)
	if a > b {
		a, b, first, second = b, a, second, first
	}
	senderA, targetA, _ := strings.Cut(a, ">")
	senderB, targetB, _ := strings.Cut(b, ">")
	l := &link{names: a + "," + b, sameSender: senderA == senderB}
	switch {
	case first == second:
	case targetA == senderB:
		l.router, l.outbound = targetA, second
	case targetB == senderA:
		l.router, l.outbound = targetB, first
	}
	l.sign = h.pairings[[2]string{a, b}]
	h.links[key] = l
	return l
}

// routes has the sessions of a day whose link with one session pairs fills.
type routes struct {
	examined int // of the day's sessions
	sessions []uint32
	sampled  int // fills that were compared by time, to notice a router that the names do not show
}

func (d *tradingDay) routesOf(session uint32) *routes {
	known := d.routes[session]
	if known == nil {
		known = &routes{}
		d.routes[session] = known
	}
	return known
}

func (h *History) linked(d *tradingDay, session uint32) []uint32 {
	known := d.routesOf(session)
	for _, other := range d.trades.sessions[known.examined:] {
		if h.link(session, other).pairsFills() {
			known.sessions = append(known.sessions, other)
		}
	}
	known.examined = len(d.trades.sessions)
	return known.sessions
}
