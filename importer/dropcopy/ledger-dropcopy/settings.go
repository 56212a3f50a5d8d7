package main

import (
	"cmp"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/config"

	"example.com/ledger/internal/text/textio"
)

// Settings that quickfixgo leaves to its application.
const (
	connectionType = "ConnectionType"
	username       = "Username"
	password       = "Password"
	logonCommand   = "LogonCommand"
	resendTimeout  = "ResendTimeout"
)

// settings are those of a QuickFIX settings file.
type settings struct {
	*quickfix.Settings
	accepts bool     // the sessions wait for the sender to connect
	names   []string // of all settings, which the engine cannot list
}

func readSettings(path string) (*settings, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text, err := textio.Decode(content)
	if err != nil {
		return nil, err
	}
	tidied, names, err := tidy(text)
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
			names = append(names, check)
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
	warnIfExposed(path, names)
	slices.Sort(names)
	return &settings{Settings: parsed, names: slices.Compact(names), accepts: roles["acceptor"]}, nil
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

// warnIfExposed warns of a settings file that has secrets, and that other accounts can read.
func warnIfExposed(path string, names []string) {
	isSecret := func(name string) bool { return strings.HasSuffix(name, password) || logonTag.MatchString(name) }
	info, err := os.Stat(path)
	if err == nil && runtime.GOOS != "windows" && info.Mode()&0o044 != 0 && slices.ContainsFunc(names, isSecret) {
		log.Printf("other accounts can read the credentials in %s: run chmod 600 on it", path)
	}
}

const defaultTimeout = 10 * time.Second

// sessionOptions are the settings of a session that the program carries out itself.
type sessionOptions struct {
	accepts      bool
	logonFields  logonFields
	logonCommand []string
	rangeMax     int

	socketTimeout, logonTimeout, logoutTimeout, resendTimeout time.Duration
}

func readOptions(s *quickfix.SessionSettings, all *settings) (sessionOptions, error) {
	o := sessionOptions{accepts: all.accepts, logonFields: logonFields{}, rangeMax: rangeMax,
		logonCommand: strings.Fields(valueOf(s, logonCommand)), socketTimeout: defaultTimeout,
		logonTimeout: defaultTimeout, logoutTimeout: 2 * time.Second, resendTimeout: 5 * time.Second}
	for name, timeout := range map[string]*time.Duration{config.SocketTimeout: &o.socketTimeout,
		config.LogonTimeout: &o.logonTimeout, config.LogoutTimeout: &o.logoutTimeout, resendTimeout: &o.resendTimeout} {
		given, err := time.ParseDuration(cmp.Or(valueOf(s, name), "0"))
		if err != nil {
			given, err = time.ParseDuration(valueOf(s, name) + "s")
		}
		if err != nil || given < 0 {
			return o, fmt.Errorf("%s must be a number of seconds, or a duration such as 500ms", name)
		}
		*timeout = cmp.Or(given, *timeout)
	}
	if size, _ := s.IntSetting(config.ResendRequestChunkSize); size > 0 { // the engine refuses a bad value
		o.rangeMax = size
	}
	for _, name := range all.names {
		if !logonTag.MatchString(name) || !s.HasSetting(name) {
			continue
		}
		if err := o.logonFields.add(valueOf(s, name)); err != nil {
			return o, fmt.Errorf("%s: %w", name, err)
		}
	}
	if len(o.logonCommand) > 0 {
		if _, err := exec.LookPath(o.logonCommand[0]); err != nil {
			return o, fmt.Errorf("%s: %w", logonCommand, err)
		}
	}
	return o, nil
}
