package main

import (
	"errors"
	"fmt"
	"log"
	"regexp"
	"slices"
	"strings"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/config"
)

// quickfixgo ignores a setting that it does not know or does not look for. A file that was written for another engine
// could thus lose its password, its TLS or its address without a word. The checks in this file prevent that.

// tlsSettings have no effect unless the session has a certificate or SocketUseSSL.
var tlsSettings = strings.Fields(`SocketPrivateKeyFile SocketCertificateFile SocketCAFile SocketInsecureSkipVerify
	SocketServerName SocketMinimumTLSVersion`)

// listenerSettings are read by an acceptor only from the section DEFAULT.
var listenerSettings = slices.Concat(tlsSettings, strings.Fields(`SocketUseSSL SocketAcceptHost UseTCPProxy`))

var knownSettings = slices.Concat(listenerSettings, strings.Fields(`ConnectionType Username Password
	BeginString SenderCompID SenderSubID SenderLocationID TargetCompID TargetSubID TargetLocationID SessionQualifier
	DefaultApplVerID StartTime EndTime StartDay EndDay Weekdays TimeZone TimeStampPrecision ResetOnLogon RefreshOnLogon
	ResetOnLogout ResetOnDisconnect ResetSeqTime DataDictionary TransportDataDictionary AppDataDictionary
	RejectInvalidMessage AllowUnknownMsgFields ValidateUserDefinedFields ValidateFieldsOutOfOrder
	ValidateFieldsHaveValues CheckLatency MaxLatency InChanCapacity ReconnectInterval LogoutTimeout LogonTimeout
	HeartBtInt HeartBtIntOverride SocketConnectHost SocketConnectPort SocketTimeout SocketAcceptPort ProxyType ProxyHost
	ProxyPort ProxyUser ProxyPassword DynamicSessions FileLogPath PersistMessages FileStorePath FileStoreSync
	ResendRequestChunkSize EnableLastMsgSeqNumProcessed EnableNextExpectedMsgSeqNum LogonCommand ResendTimeout`))

var (
	fallbackAddress = regexp.MustCompile(`^SocketConnect(Host|Port)\d+$`)
	logonTag        = regexp.MustCompile(`^LogonTag\d*$`)
	aboutTLS        = regexp.MustCompile(`(?i)SSL|TLS|Certif|Cipher|PrivateKey|KeyStore|TrustStore|SocketCA`)
)

// tidy removes the spaces around names and values, as other engines do, and checks each line.
func tidy(text string) (tidied string, names []string, _ error) {
	lines := strings.Split(text, "\n")
	section, first := "", 0 // first is where its settings begin in names
	for i, line := range lines {
		line = strings.TrimSpace(line)
		name, value, isSetting := strings.Cut(line, "=")
		name = strings.TrimSpace(name)
		var err error
		switch {
		case strings.HasPrefix(line, "#"):
		case isSetting && section == "":
			err = errors.New("a setting needs [DEFAULT] or [SESSION] before it")
		case isSetting:
			line = name + "=" + strings.TrimSpace(value)
			err = checkName(name)
			if logonTag.MatchString(name) && slices.Contains(names[first:], name) {
				err = fmt.Errorf("%s appears twice: number them, as in LogonTag1 and LogonTag2", name)
			}
			names = append(names, name)
		case strings.EqualFold(line, "[DEFAULT]") && strings.EqualFold(section, "[SESSION]"):
			err = errors.New("[DEFAULT] belongs before the first [SESSION]")
		case line != "":
			section, first = line, len(names)
		}
		if err != nil {
			return "", nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		lines[i] = line
	}
	return strings.Join(lines, "\n"), names, nil
}

func checkName(name string) error {
	switch {
	case slices.Contains(knownSettings, name) || fallbackAddress.MatchString(name) || logonTag.MatchString(name):
	case aboutTLS.MatchString(name):
		return fmt.Errorf("%s is not a setting of this program; for TLS, use SocketUseSSL, SocketCAFile, "+
			"SocketCertificateFile and SocketPrivateKeyFile", name)
	default:
		log.Printf("the setting %q is unknown, and has no effect", name)
	}
	return nil
}

// checkSession refuses a session that would not run as its settings say.
func checkSession(id quickfix.SessionID, session *quickfix.SessionSettings) error {
	role := valueOf(session, connectionType)
	useSSL, _ := session.BoolSetting(config.SocketUseSSL) // the engine refuses a bad value
	hasTLS := useSSL || session.HasSetting(config.SocketCertificateFile)
	dynamic, _ := session.BoolSetting(config.DynamicSessions)
	versions := []string{"", "SSL30", "TLS10", "TLS11", "TLS12"}
	switch {
	case role != "acceptor" && role != "initiator":
		return errors.New("set ConnectionType to acceptor or initiator")
	case valueOf(session, config.FileStorePath) == "":
		return errors.New("set FileStorePath, where the session keeps its sequence numbers")
	case id.SenderCompID == "" || id.TargetCompID == "":
		return errors.New("set SenderCompID and TargetCompID")
	case role == "acceptor" && valueOf(session, config.SocketAcceptHost) == "":
		return errors.New("set SocketAcceptHost to the address on which the acceptor listens, or to 0.0.0.0 for all")
	case dynamic:
		return errors.New("DynamicSessions is not supported: give each sender a [SESSION]")
	case !hasTLS && slices.ContainsFunc(tlsSettings, session.HasSetting):
		return errors.New("it has settings for TLS, which is off without SocketUseSSL=Y or SocketCertificateFile")
	case role == "acceptor" && useSSL && session.HasSetting(config.SocketCAFile):
		return errors.New("with SocketUseSSL=Y, an acceptor asks for no certificate: remove that or SocketCAFile")
	case !slices.Contains(versions, valueOf(session, config.SocketMinimumTLSVersion)):
		return errors.New("SocketMinimumTLSVersion must be TLS10, TLS11 or TLS12")
	}
	return nil
}

// shareListenerSettings copies the sessions' listenerSettings to where the acceptor reads them.
func shareListenerSettings(all *quickfix.Settings) error {
	sessions := all.SessionSettings()
	for _, name := range listenerSettings {
		values := map[string]bool{}
		for _, session := range sessions {
			value := valueOf(session, name)
			values[value] = true
			if value != "" {
				all.GlobalSettings().Set(name, value)
			}
		}
		if len(values) > 1 {
			return fmt.Errorf("%s must be the same for all acceptors: set it only in [DEFAULT]", name)
		}
	}
	return nil
}
