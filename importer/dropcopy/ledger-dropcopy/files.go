package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quickfixgo/quickfix"

	"example.com/ledger/internal/base/disk"
)

// The files of a sessionDir.
const (
	stateFile   = "state.json"
	markFile    = "stream.json" // see marks.go
	missingFile = "missing.txt" // a line for each range; the operator removes it
	unreadFile  = "unread.log"  // a FIX log
)

// A sessionDir is the directory that a session has beside the engine's files. Its lock covers those too.
type sessionDir struct {
	name string
	lock io.Closer
}

// A state is what a session must know after a restart, beside its sequence numbers.
type state struct {
	// Seen is the highest number that arrived without being counted. There is a gap until the session is past it.
	Seen int `json:"seen"`
	// Ended says that the venue or the schedule ended the last connection, so that no message is likely to follow.
	Ended bool `json:"ended"`
	// Restarted says that the venue's numbers have gone back, so that the next Logon must ask for all messages.
	Restarted bool `json:"restarted"`
	// BeforeReset is the number that was expected before a reset, until the rest of that connection is stored.
	BeforeReset int `json:"before_reset"`
}

// filePrefix returns what the names of the engine's files begin with.
func filePrefix(id quickfix.SessionID) string {
	join := func(separator string, parts ...string) string {
		return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
	}
	return join("-", id.BeginString, join("_", id.SenderCompID, id.SenderSubID, id.SenderLocationID),
		join("_", id.TargetCompID, id.TargetSubID, id.TargetLocationID), id.Qualifier)
}

func openSessionDir(name string) (sessionDir, error) {
	if err := os.MkdirAll(name, 0o750); err != nil {
		return sessionDir{}, err
	}
	if err := disk.OS().SyncDir(filepath.Dir(name)); err != nil {
		return sessionDir{}, err
	}
	lock, err := disk.OS().Lock(name)
	if errors.Is(err, disk.ErrLocked) {
		err = fmt.Errorf("another process runs this session, and has locked %s", name)
	}
	return sessionDir{name, lock}, err
}

func (d sessionDir) path(file string) string { return filepath.Join(d.name, file) }

// read returns nothing for a missing file.
func (d sessionDir) read(file string) ([]byte, error) {
	content, err := os.ReadFile(d.path(file))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return content, err
}

func (d sessionDir) load() (state, error) {
	s := state{Ended: true}
	content, err := d.read(stateFile)
	if err != nil || content == nil {
		return s, err
	}
	if err := json.Unmarshal(content, &s); err != nil {
		return s, fmt.Errorf("%s: %w", d.path(stateFile), err)
	}
	return s, nil
}

func (d sessionDir) save(s state) error {
	content, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return disk.Replace(disk.OS(), d.path(stateFile), disk.Content(content))
}

func (d sessionDir) append(file string, lines []byte) error {
	_, err := lineFile(d.path(file)).Write(lines)
	return err
}

// missing returns the lines of missingFile.
func (d sessionDir) missing() ([]string, error) {
	content, err := d.read(missingFile)
	return strings.FieldsFunc(string(content), func(r rune) bool { return r == '\n' || r == '\r' }), err
}

// A lineFile is the path of a file of lines. Each Write opens it, so an operator can move it away at any time.
type lineFile string

// Write appends whole lines durably. It first ends a line that a crash has cut.
func (path lineFile) Write(lines []byte) (n int, err error) {
	file, err := os.OpenFile(string(path), os.O_RDWR|os.O_CREATE|os.O_APPEND|os.O_SYNC, 0o600)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	info, err := file.Stat()
	if err != nil {
		return 0, err
	}
	last := []byte{'\n'}
	switch {
	case !info.Mode().IsRegular():
	case info.Size() == 0:
		err = disk.OS().SyncDir(filepath.Dir(string(path)))
	default:
		_, err = file.ReadAt(last, info.Size()-1)
	}
	if err == nil && last[0] != '\n' {
		_, err = file.WriteString("\n")
	}
	if err != nil {
		return 0, err
	}
	return file.Write(lines)
}

// makePrivate creates or restricts a file of the engine that may hold a Logon, before the engine opens it.
func makePrivate(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err == nil && info.Mode().IsRegular() { // and not a link to a device
		err = file.Chmod(0o600)
	}
	return errors.Join(err, file.Close())
}
