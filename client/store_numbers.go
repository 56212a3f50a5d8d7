package client

import (
	"strings"

	"example.com/ledger/internal/remote/protocol"
)

// A codeWatch asks the server to report the fields in which a handle appends codes: see protocol.Numbers.
type codeWatch struct {
	fields string
	report func(field string)
}

// WatchCodes applies to the writers and pipelines that are opened from now on.
func (d *driver) WatchCodes(fields []string, report func(field string)) {
	if len(fields) > 0 {
		d.watch.Store(&codeWatch{"?" + strings.Join(fields, ","), report})
	}
}

// reportCodes takes a server's protocol.Numbers.
func (l *link) reportCodes(h protocol.Header, body []byte) error {
	var m protocol.Numbers
	if err := protocol.Decode(h, body, &m); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for s, handle := range l.handles {
		if handle == m.Handle && s.watch != nil {
			go s.watch.report(m.Fields) // the program's OnNote may use this link
		}
	}
	return nil
}
