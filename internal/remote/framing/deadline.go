package framing

import "time"

// slackMax is how much later than asked a deadline may be.
const slackMax = 10 * time.Millisecond

// A deadline is the one that a connection has for one direction. Setting it changes a timer, which can wake a thread,
// so it is set a little late and serves the frames that follow.
type deadline struct{ at time.Time }

// move makes the deadline at least limit from now, and reports whether it has changed.
func (d *deadline) move(now time.Time, limit time.Duration) bool {
	latest := limit + min(limit/2, slackMax)
	if left := d.at.Sub(now); left >= limit && left <= latest {
		return false
	}
	d.at = now.Add(latest)
	return true
}
