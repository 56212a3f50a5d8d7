package main

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quickfixgo/quickfix"
)

var (
	credentials = map[quickfix.Tag]string{tagUsername: username, tagPassword: password}

	engineTags = []quickfix.Tag{8, 9, 10, 34, 35, 49, 56}
	headerTags = []quickfix.Tag{50, 52, 57, 90, 91, 115, 116, 128, 129, 142, 143, 144, 145, 212, 213, 347, 1128, 1129,
		1156}
)

// logonFields are further fields of our Logon.
type logonFields map[quickfix.Tag]string

// add adds TAG=VALUE. Its errors do not quote the text, which may be a secret.
func (f logonFields) add(text string) error {
	digits, value, _ := strings.Cut(text, "=")
	number, err := strconv.Atoi(digits)
	tag := quickfix.Tag(number)
	switch {
	case err != nil || tag <= 0 || value == "" || strings.Contains(value, "\x01"):
		return errors.New("write TAG=VALUE, as in 9406=Y")
	case slices.Contains(engineTags, tag):
		return fmt.Errorf("only the engine can set tag %d", tag)
	case f[tag] != "":
		return fmt.Errorf("tag %d appears twice, and repeating groups are not supported", tag)
	}
	f[tag] = value
	return nil
}

func (f logonFields) put(m *quickfix.Message) {
	for tag, value := range f {
		if slices.Contains(headerTags, tag) {
			m.Header.SetString(tag, value)
		} else {
			m.Body.SetString(tag, value)
		}
	}
	if data := f[tagRawData]; data != "" {
		m.Body.SetInt(tagRawDataLength, len(data))
	}
}

// checkLogon checks the venue's Logon before the engine looks at its number.
func (s *session) checkLogon(m *quickfix.Message, number int) quickfix.MessageRejectError {
	for tag, name := range credentials {
		wanted := valueOf(s.settings, name)
		given, _ := m.Body.GetBytes(tag)
		if s.options.accepts && wanted != "" && subtle.ConstantTimeCompare(given, []byte(wanted)) != 1 {
			s.accept(0, nil, false)
			return quickfix.RejectLogon{Text: "wrong Username or Password"}
		}
	}
	resets, _ := m.Body.GetBool(tagResetSeqNumFlag)
	wanted, _ := m.Body.GetInt(tagNextExpectedMsgSeqNum)
	if !resets && number > 0 {
		s.checkRestart(number < s.expected() || wanted == 1 && s.expected() > 1)
	}
	return nil
}

// completeLogon adds to our Logon what the engine lacks or gets wrong.
func (s *session) completeLogon(m *quickfix.Message) error {
	for tag, name := range credentials {
		if value := valueOf(s.settings, name); value != "" && !s.options.accepts {
			m.Body.SetString(tag, value)
		}
	}
	s.options.logonFields.put(m)
	s.mu.Lock()
	next, answered := s.expected(), s.accepted.number
	s.mu.Unlock()
	if resets, _ := m.Body.GetBool(tagResetSeqNumFlag); resets {
		next = 1
		m.Header.SetInt(tagMsgSeqNum, 1) // the engine does so only after a signature is made
	}
	if s.options.accepts && answered == next {
		next++
	}
	if m.Body.Has(tagNextExpectedMsgSeqNum) {
		m.Body.SetInt(tagNextExpectedMsgSeqNum, next)
	}
	if len(s.options.logonCommand) == 0 {
		return nil
	}
	if err := s.sign(m); err != nil {
		return fmt.Errorf("%s: LogonCommand: %w", s.name, err)
	}
	return nil
}

// sign gives the fields of a Logon to the user's command, and adds those that it prints.
func (s *session) sign(m *quickfix.Message) error {
	ctx, cancel := context.WithTimeout(s.queue.failed, s.options.logonTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, s.options.logonCommand[0], s.options.logonCommand[1:]...)
	cmd.Stdin = strings.NewReader(strings.ReplaceAll(m.String(), "\x01", "\n"))
	cmd.Stderr, cmd.WaitDelay = os.Stderr, time.Second
	out, err := cmd.Output()
	if err != nil {
		return errors.Join(ctx.Err(), err)
	}
	fields := logonFields{}
	for i, line := range strings.Split(string(out), "\n") {
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		if err := fields.add(line); err != nil {
			return fmt.Errorf("line %d of its output: %w", i+1, err)
		}
	}
	fields.put(m)
	return nil
}
