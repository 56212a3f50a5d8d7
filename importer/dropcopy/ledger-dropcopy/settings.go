package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/config"
	"github.com/quickfixgo/quickfix/log/composite"
	filelog "github.com/quickfixgo/quickfix/log/file"
)

// Settings that quickfixgo leaves to its application.
const (
	connectionType = "ConnectionType"
	username       = "Username"
	password       = "Password"
)

// settings are those of a QuickFIX settings file.
type settings struct {
	*quickfix.Settings
	accepts bool // the sessions wait for the sender to connect
}

func readSettings(path string) (*settings, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	tidied, err := tidy(string(text))
	if err != nil {
		return nil, err
	}
	parsed, err := quickfix.ParseSettings(strings.NewReader(tidied))
	if err != nil {
		return nil, err
	}
	// The engine would refuse reports that the preset reads without harm.
	for _, check := range []string{config.ValidateFieldsOutOfOrder, config.ValidateFieldsHaveValues} {
		if !parsed.GlobalSettings().HasSetting(check) {
			parsed.GlobalSettings().Set(check, "N")
		}
	}
	roles := map[string]bool{}
	for id, session := range parsed.SessionSettings() {
		if err := checkSession(id, session); err != nil {
			return nil, fmt.Errorf("%v: %w", id, err)
		}
		roles[valueOf(session, connectionType)] = true
		warnOfResets(id, session)
	}
	if len(roles) > 1 {
		return nil, errors.New("it has acceptors and initiators: run the program once for each kind")
	}
	if roles["acceptor"] {
		if err := shareListenerSettings(parsed); err != nil {
			return nil, err
		}
	}
	return &settings{Settings: parsed, accepts: roles["acceptor"]}, nil
}

// valueOf returns "" for a setting that is missing.
func valueOf(session *quickfix.SessionSettings, name string) string {
	value, _ := session.Setting(name)
	return value
}

func warnOfResets(id quickfix.SessionID, session *quickfix.SessionSettings) {
	for _, name := range []string{config.ResetOnLogon, config.ResetOnLogout, config.ResetOnDisconnect} {
		if on, _ := session.BoolSetting(name); on {
			log.Printf("%v: with %s=Y, the session cannot ask for the reports that it misses while it is down", id, name)
		}
	}
}

// An engine is quickfixgo's acceptor or initiator.
type engine interface {
	Start() error
	Stop()
}

func newEngine(s *settings, r *receiver) (engine, error) {
	logs := []quickfix.LogFactory{eventLog{fail: r.fail}}
	for _, session := range s.SessionSettings() {
		if session.HasSetting(config.FileLogPath) && len(logs) == 1 {
			files, err := filelog.NewLogFactory(s.Settings)
			if err != nil {
				return nil, fmt.Errorf("FileLogPath belongs in the section DEFAULT: %w", err)
			}
			logs = append(logs, files)
		}
	}
	if s.accepts {
		return quickfix.NewAcceptor(r, r, s.Settings, composite.NewLogFactory(logs))
	}
	return quickfix.NewInitiator(r, r, s.Settings, composite.NewLogFactory(logs))
}

// An eventLog prints the engine's events, and not its messages. It is its own factory.
type eventLog struct {
	prefix string
	fail   func(error)
}

func (l eventLog) Create() (quickfix.Log, error) { return l, nil }

func (l eventLog) CreateSessionLog(id quickfix.SessionID) (quickfix.Log, error) {
	return eventLog{id.String() + ": ", l.fail}, nil
}

func (eventLog) OnIncoming([]byte) {}

func (eventLog) OnOutgoing([]byte) {}

// OnEvent prints text up to its first SOH. Some events quote a whole message, which may have a password.
//
// An event is also the only sign of a message that the engine cannot parse. It asks for that message once more, and
// if it cannot parse the resend either, it stays logged on and delivers nothing more.
func (l eventLog) OnEvent(text string) {
	text = strings.ReplaceAll(text, `\x01`, "\x01")
	shown, _, _ := strings.Cut(text, "\x01")
	log.Print(l.prefix, shown)
	if strings.HasPrefix(text, "Msg Parse Error") && strings.Contains(text, "\x0143=Y\x01") {
		l.fail(fmt.Errorf("%sthe engine cannot parse a resent message; the session has not advanced past it", l.prefix))
	}
}

func (l eventLog) OnEventf(format string, args ...any) { l.OnEvent(fmt.Sprintf(format, args...)) }
