package httpapi

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// endedSessionsMax bounds what one principal can make the server remember.
const endedSessionsMax = 1000

// endedSessions are the sessions that their users have ended, until those would have expired.
type endedSessions struct {
	dir string // if not "", it has an empty file for each session, which other Handlers see too

	mu   sync.Mutex
	byID map[string]endedSession
}

type endedSession struct {
	principal string
	expires   time.Time
}

func (e *endedSessions) has(id string) bool {
	e.mu.Lock()
	_, isKnown := e.byID[id]
	e.mu.Unlock()
	if isKnown || e.dir == "" {
		return isKnown
	}
	_, err := os.Stat(filepath.Join(e.dir, id))
	return err == nil
}

// add ends a session. If its file cannot be written, the session still ends for this Handler.
func (e *endedSessions) add(s *session, principal string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := s.of.now()
	maps.DeleteFunc(e.byID, func(_ string, old endedSession) bool { return !now.Before(old.expires) })
	count := 0
	for _, old := range e.byID {
		if old.principal == principal {
			count++
		}
	}
	if count >= endedSessionsMax {
		return &statusError{http.StatusTooManyRequests, "too_many_sessions",
			errors.New("this principal has ended too many sessions in 12 hours; replace its token to end them all")}
	}
	if e.byID == nil {
		e.byID = map[string]endedSession{}
	}
	e.byID[s.id] = endedSession{principal, s.expires}
	if e.dir == "" {
		return nil
	}
	if err := e.store(s.id, now); err != nil {
		return fmt.Errorf("the session has ended only until the server restarts: %w", err)
	}
	return nil
}

// store writes the file of a session, and removes those of the sessions that have expired.
func (e *endedSessions) store(id string, now time.Time) error {
	if err := os.MkdirAll(e.dir, 0o700); err != nil {
		return err
	}
	files, err := os.ReadDir(e.dir)
	if err != nil {
		return err
	}
	for _, file := range files {
		if info, err := file.Info(); err == nil && isSessionFile(info, id) && now.Sub(info.ModTime()) > sessionTime {
			_ = os.Remove(filepath.Join(e.dir, file.Name())) // the next sign-out tries again
		}
	}
	return os.WriteFile(filepath.Join(e.dir, id), nil, 0o600)
}

// isSessionFile reports whether a file looks like the one of the session id. Other files are not ours to remove.
func isSessionFile(info fs.FileInfo, id string) bool {
	return info.Mode().IsRegular() && info.Size() == 0 && len(info.Name()) == len(id)
}
