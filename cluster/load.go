package cluster

const (
	// lightBytes is the most that a round of the applier appends under a light load.
	lightBytes = 4 << 10
	// lightRounds is how many such rounds in a row make a load light.
	lightRounds = 2
)

// A load tells a light load, whose callers notice each delay, from bulk appends and catching up, which need
// more of sealing and the disk than a fixed pace allows.
type load struct {
	bytes int64 // of the records appended in this round
	light int   // rounds in a row
}

// endRound reports whether the round has appended records under a light load.
func (l *load) endRound() bool {
	bytes := l.bytes
	l.bytes = 0
	switch {
	case bytes == 0:
		return false
	case bytes > lightBytes:
		l.light = 0
	default:
		l.light = min(l.light+1, lightRounds)
	}
	return l.light == lightRounds
}
