package main

import (
	"errors"
	"fmt"
	"log"
	"path/filepath"
	"strings"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/config"
	"github.com/quickfixgo/quickfix/log/composite"
	filelog "github.com/quickfixgo/quickfix/log/file"
)

// An engine is quickfixgo's acceptor or initiator.
type engine interface {
	Start() error
	Stop()
}

func newEngine(all *settings, r *receiver) (engine, error) {
	logs, err := newLogs(all, r)
	if err != nil {
		return nil, err
	}
	if all.accepts {
		acceptor, err := quickfix.NewAcceptor(r, r, all.Settings, logs)
		if err != nil {
			return nil, err
		}
		acceptor.SetNewListenerCallback(r.listen)
		acceptor.SetConnectionValidator(r)
		return acceptor, nil
	}
	relayed := quickfix.NewSettings()
	for _, s := range r.sessions {
		one, err := startRelay(s, all.names)
		if err == nil {
			_, err = relayed.AddSession(one)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return quickfix.NewInitiator(r, r, relayed, logs)
}

func newLogs(all *settings, r *receiver) (quickfix.LogFactory, error) {
	var prefixes []string
	for id, s := range r.sessions {
		if s.settings.HasSetting(config.FileLogPath) {
			prefixes = append(prefixes, filepath.Join(valueOf(s.settings, config.FileLogPath), filePrefix(id)))
		}
	}
	if len(prefixes) == 0 {
		return eventLog{receiver: r}, nil
	}
	files, err := filelog.NewLogFactory(all.Settings)
	if err != nil {
		return nil, fmt.Errorf("FileLogPath belongs in the section DEFAULT: %w", err)
	}
	prefixes = append(prefixes, filepath.Join(valueOf(all.GlobalSettings(), config.FileLogPath), "GLOBAL"))
	for _, prefix := range prefixes {
		for _, suffix := range []string{".messages.current.log", ".event.current.log"} {
			if err := makePrivate(prefix + suffix); err != nil {
				return nil, err
			}
		}
	}
	return composite.NewLogFactory([]quickfix.LogFactory{files, eventLog{receiver: r}}), nil
}

// An eventLog prints the engine's events, and shows its messages to their session. It is its own factory.
type eventLog struct {
	receiver *receiver
	session  *session // nil in the global log, which gets no messages
}

func (l eventLog) Create() (quickfix.Log, error) { return l, nil }

func (l eventLog) CreateSessionLog(id quickfix.SessionID) (quickfix.Log, error) {
	return eventLog{session: l.receiver.sessions[id]}, nil
}

func (l eventLog) OnIncoming(text []byte) { l.session.arrive(text) }

func (eventLog) OnOutgoing([]byte) {}

// OnEvent prints text up to its first SOH. Some events quote a whole message, which may have a password.
//
// An event is also the only sign of the schedule, and of a message that the engine cannot parse. It asks for that
// message once more, and if it cannot parse the resend either, it stays logged on and delivers nothing more.
func (l eventLog) OnEvent(text string) {
	text = strings.ReplaceAll(text, `\x01`, "\x01")
	shown, _, _ := strings.Cut(text, "\x01")
	s := l.session
	if s == nil {
		log.Print(shown)
		return
	}
	if strings.HasPrefix(text, "Failed to connect") && strings.HasSuffix(text, "host unreachable") {
		return // the relay has printed the reason
	}
	s.logf("%s", shown)
	switch {
	case text == "Not in session", text == "In session":
		s.offSchedule.Store(text != "In session")
	case strings.HasPrefix(text, "Msg Parse Error") && strings.Contains(text, "\x0143=Y\x01"):
		s.stop(errors.New("the engine cannot parse a resent message; the session has not advanced past it"))
	}
}

func (l eventLog) OnEventf(format string, args ...any) { l.OnEvent(fmt.Sprintf(format, args...)) }
