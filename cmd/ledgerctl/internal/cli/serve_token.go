package cli

import (
	"errors"
	"io/fs"
	"os"

	"example.com/ledger/internal/remote/address"
	"example.com/ledger/server"
)

// shareToken replaces the server's own token by the one that this user's nodes of the cluster share on
// this machine. A client has one token, and any node may become the leader.
func (s *service) shareToken() error {
	if s.node == nil || s.token == "" {
		return nil
	}
	path, err := address.TokenPath("cluster-" + s.node.Status().Cluster)
	if err != nil {
		return err
	}
	draft := path + "." + server.NewToken()[:8]
	if err := server.SaveToken(draft, s.token); err != nil {
		return err
	}
	if err = os.Link(draft, path); errors.Is(err, fs.ErrExist) { // of nodes that start together, one wins
		s.token, err = server.ReadToken(path)
	}
	s.access = server.TokenAccess(s.token)
	return errors.Join(err, os.Remove(draft))
}

// warnOfUnusedCredentials reports settings from the environment or a file that exclude each other. They are
// not refused, because LEDGER_TOKEN_FILE may be set for clients.
func (s *service) warnOfUnusedCredentials() {
	const message = "a setting is ignored: want only one of --access, --token-file and --no-auth"
	if s.f.access != "" && s.f.tokenFile != "" {
		s.log.Warn(message, "ignored", "token-file")
	}
	if s.f.noAuth && s.f.access+s.f.tokenFile != "" {
		s.log.Warn(message, "ignored", "no-auth")
	}
}
