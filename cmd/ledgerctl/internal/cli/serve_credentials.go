package cli

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"example.com/ledger/internal/remote/address"
	"example.com/ledger/server"
)

// loadTLS reads the certificate and who signs those of clients.
func (s *service) loadTLS() error {
	if (s.f.cert == "") != (s.f.key == "") { // cobra checks only the command line
		return usagef("--cert and --key must be given together")
	}
	if s.f.cert == "" {
		if s.f.clientCA != "" {
			return usagef("--client-ca needs --cert and --key")
		}
		return nil
	}
	if err := s.loadCertificate(s.startDespite); err != nil {
		return err
	}
	s.tls = &tls.Config{
		MinVersion:     tls.VersionTLS13,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.cert.Load(), nil },
	}
	if s.f.clientCA == "" {
		return nil
	}
	authorities, _, err := readAuthorities(s.f.clientCA)
	if err != nil {
		return fmt.Errorf("--client-ca: %w: want one or more in PEM", err)
	}
	s.clientCAs.Store(authorities)
	return s.startDespite(authorities.checkDates(s.f.clientCA))
}

// loadCertificate lets judge decide about the result of checkChainDates.
func (s *service) loadCertificate(judge func(outdated error) error) error {
	c, err := tls.LoadX509KeyPair(s.f.cert, s.f.key)
	if err != nil {
		return fmt.Errorf("certificate: %w; --cert and --key want a certificate and its key in PEM", err)
	}
	if err := judge(checkChainDates(s.f.cert, c)); err != nil {
		return err
	}
	s.cert.Store(&c)
	return nil
}

func (s *service) reloadCertificate() error {
	return s.loadCertificate(func(outdated error) error { return outdated })
}

// certificates returns those in force, for the metrics of their expiry. A node reports its own.
func (s *service) certificates() map[string][]*x509.Certificate {
	byUse := make(map[string][]*x509.Certificate)
	if own := s.cert.Load(); own != nil {
		for _, der := range own.Certificate {
			if c, err := x509.ParseCertificate(der); err == nil {
				byUse["server"] = append(byUse["server"], c)
			}
		}
		if checkChainDates(s.f.cert, *own) == nil {
			byUse["server"] = withoutExpired(byUse["server"])
		}
	}
	if authorities := s.clientCAs.Load(); authorities != nil {
		byUse["client-ca"] = authorities.certificates
		if authorities.checkDates(s.f.clientCA) == nil {
			byUse["client-ca"] = withoutExpired(authorities.certificates)
		}
	}
	return byUse
}

// withoutExpired is for a file that is valid. Its expired certificates are spares, whose alert would never end.
func withoutExpired(all []*x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(all), func(c *x509.Certificate) bool { return time.Now().After(c.NotAfter) })
}

// tlsFor returns the configuration of a port, or nil without a certificate. Each handshake uses the newest files.
func (s *service) tlsFor(protocols ...string) *tls.Config {
	config := s.tls.Clone()
	if s.f.clientCA == "" {
		return config
	}
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		now := s.tls.Clone()
		now.ClientCAs, now.ClientAuth = s.clientCAs.Load().pool, tls.VerifyClientCertIfGiven
		now.NextProtos = protocols
		now.SessionTicketsDisabled = true // a ticket would outlive its authority
		return now, nil
	}
	return config
}

func (s *service) reloadClientCA() error {
	authorities, whole, err := readAuthorities(s.f.clientCA)
	if err != nil {
		return err
	}
	if !whole { // a half-written bundle must not drop an authority
		return fmt.Errorf("%s has a corrupt certificate", s.f.clientCA)
	}
	if err := authorities.checkDates(s.f.clientCA); err != nil {
		return err
	}
	s.wire.RestrictClientCAs(authorities.pool)
	s.clientCAs.Store(authorities)
	return nil
}

// reloadAccess also renews the secret of sessions. A token that was replaced must not decrypt its successor's sessions.
func (s *service) reloadAccess() error {
	if err := s.access.Reload(); err != nil {
		return err
	}
	if s.sessionSecret.Load() != nil {
		s.loadSessionSecret()
	}
	return nil
}

// reload reads all credentials again, and logs which. An invalid file does not hold up the others.
func (s *service) reload() {
	var reloaded []string
	load := func(read func() error, files ...string) {
		if files[0] == "" {
			return
		}
		if err := read(); err != nil {
			s.log.Error("not reloaded: the old contents stay in use", "files", files, "err", err)
			return
		}
		reloaded = append(reloaded, files...)
	}
	f := s.f
	load(s.reloadCertificate, f.cert, f.key)
	load(s.reloadClientCA, f.clientCA)
	load(s.reloadAccess, cmp.Or(f.access, f.tokenFile))
	if s.node != nil {
		load(s.reloadNode, f.node.ca, f.node.cert, f.node.key)
	}
	if s.token != "" {
		s.log.Warn("the generated token stays valid: only --token-file and --access can change without a restart")
	}
	if len(f.signing.options.Keys) > 0 {
		s.log.Info("the signing keys stay in use: --evidence-key is read only at startup")
	}
	if len(reloaded) > 0 {
		s.log.Info("reloaded", "files", reloaded)
	}
}

// keptToken returns this user's token of that name on this machine. The first caller generates the token.
func keptToken(name string) (string, error) {
	path, err := address.TokenPath(name)
	if err != nil {
		return "", err
	}
	token := server.NewToken()
	draft := path + "." + server.NewToken()[:8]
	if err := server.SaveToken(draft, token); err != nil {
		return "", err
	}
	if err = os.Link(draft, path); errors.Is(err, fs.ErrExist) { // of servers that start together, one wins
		token, err = server.ReadToken(path)
	}
	return token, errors.Join(err, os.Remove(draft))
}

// endedSessionsDir returns where this user's servers on this machine note each sign-out, or "".
func (s *service) endedSessionsDir() string {
	path, err := address.TokenPath("sessions")
	if err != nil {
		s.log.Info("a restart will undo the sign-outs of browsers", "err", err)
		return ""
	}
	return path + ".ended"
}

// loadSessionSecret finds a secret that lasts as long as the credentials do, so that a restart signs no browser out.
// The hashes in an access file cannot serve: whoever reads them must not be able to make a session.
func (s *service) loadSessionSecret() {
	secret := s.token
	var err error
	switch {
	case s.f.access != "":
		secret, err = keptToken("sessions")
	case s.f.tokenFile != "":
		secret, err = server.ReadToken(s.f.tokenFile)
	}
	if err != nil {
		s.log.Info("browsers will have to sign in again after a restart", "err", err)
	}
	s.sessionSecret.Store(&secret)
}
