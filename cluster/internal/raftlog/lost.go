package raftlog

// Lose records that the node has acknowledged entries up to p that the log does not have. Lost
// returns p until the log reaches it, also after a restart. Errors are those of Append.
func (l *Log) Lose(p Position) error {
	if l.failed != nil {
		return l.failed
	}
	l.mu.Lock()
	if below(l.lost, p) {
		l.lost = p
	}
	l.mu.Unlock()
	if err := l.write(l.state, nil, 0); err != nil {
		return err
	}
	return l.sync()
}
