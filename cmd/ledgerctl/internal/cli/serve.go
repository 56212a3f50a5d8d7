package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/url"
	"os"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/cluster"
	"example.com/ledger/control"
	"example.com/ledger/internal/remote/address"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

type serveFlags struct {
	wire, http string
	readOnly   bool
	private    bool
	spin       bool
	config     string
	check      bool

	access, tokenFile string
	noAuth            bool
	hosts             []string
	httpURL           *flagValue[*url.URL]

	cert, key, clientCA string

	node nodeFlags

	drainDelay *flagValue[time.Duration]
	drainTime  *flagValue[time.Duration]
	memory     *flagValue[int64] // of one query
	allMemory  *flagValue[int64] // of all queries
	logFormat  string
	logLevel   string

	signing   *signingFlags
	signEvery *flagValue[time.Duration]
}

const serveHelp = `Serve the streams below ROOT over the wire protocol and HTTP. On SIGINT or
SIGTERM, finish the requests in progress and exit. With --read-only, other
processes can keep writing the streams.

Clients need a credential. Without --access or --token-file, the server
generates a token and stores it where ledgerctl finds it for the same user.
Cluster nodes on one machine share that token. An access file has one line per
credential:
  PRINCIPAL cert|sha256:HEX read,append,admin GLOB...
A non-loopback address requires --cert and --key. SIGHUP reloads the
certificates, their authorities, and the access or token file.

If ROOT is a cluster node (see ledgerctl help cluster), the server runs that
node. Always give a node --node: the server then refuses to start if ROOT has
lost its node. Followers redirect clients to the leader's --advertise and
--advertise-http addresses. The probes /healthz, /readyz and /leaderz need no
token.

Settings can also come from the environment (LEDGER_DRAIN_DELAY=5s) or from the
--config file (drain-delay = 5s). Flags override the environment, which
overrides the file.

--private is for a program that starts its own server. The server then ignores
the environment and the file, and prints its address and token as a JSON line.`

const serveExamples = `  ledgerctl create data/fills --shape fill
  ledgerctl serve data
  ledgerctl serve data --read-only --no-auth
  ledgerctl serve data --wire :7481 --cert cert.pem --key key.pem \
    --client-ca ca.pem --access access
  ledgerctl serve data --config ledger.conf --check`

func newServe(a *app) *cobra.Command {
	f := &serveFlags{}
	cmd := &cobra.Command{
		Use:     "serve ROOT [flags]",
		Short:   "Serve the streams below a directory over the network",
		Long:    serveHelp,
		Example: serveExamples,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || args[0] == "" {
				return usagef("missing argument: ROOT, the directory to serve")
			}
			return a.oneStream(cmd, args)
		},
		ValidArgsFunction: directories(true),
		PreRun:            func(*cobra.Command, []string) { a.queueErrors() },
	}
	a.verb(cmd, func(ctx context.Context, args []string) error {
		if f.private {
			if err := checkPrivateFlags(cmd.Flags()); err != nil {
				return err
			}
			return a.servePrivately(ctx, args[0], f)
		}
		if err := configure(cmd.Flags(), f.config); err != nil {
			return &usageError{err}
		}
		if err := f.loadEvidence(); err != nil {
			return err
		}
		return a.serve(ctx, args[0], f)
	})
	f.drainDelay, f.drainTime = durationFlag(), durationFlag()
	flags := cmd.Flags()
	flags.StringVar(&f.wire, "wire", "127.0.0.1:7481", "wire protocol listen `address`: HOST:PORT, unix:PATH or none")
	flags.StringVar(&f.http, "http", "127.0.0.1:7480", "listen `address` of the HTTP API and web view, or none")
	flags.StringSliceVar(&f.hosts, "host", nil, "host `names` to accept in HTTP requests, besides localhost")
	flags.BoolVar(&f.readOnly, "read-only", false, "serve reads only, and take no writer locks")
	flags.BoolVar(&f.private, "private", false, "serve reads to the parent process only, until standard input ends")
	flags.BoolVar(&f.spin, "spin", false, "with --read-only, wait for records in busy loops, which occupy cores")
	flags.StringVar(&f.access, "access", "", "access control `file`")
	flags.StringVar(&f.tokenFile, "token-file", "", "`file` with one token that has full access")
	flags.BoolVar(&f.noAuth, "no-auth", false, "disable authentication; requires --read-only and local addresses")
	flags.StringVar(&f.cert, "cert", "", "PEM `file` with the server certificate")
	flags.StringVar(&f.key, "key", "", "PEM `file` with the certificate's private key")
	flags.StringVar(&f.clientCA, "client-ca", "", "PEM `file` with the CA for client certificates")
	f.addCluster(cmd)
	flags.Var(f.drainDelay, "drain-delay", "time to keep serving after a shutdown signal while /readyz fails (0)")
	flags.Var(f.drainTime, "drain-timeout", "time to finish requests in progress at shutdown (10s)")
	f.addMemory(cmd)
	a.addServeEvidence(cmd, f)
	f.addLog(cmd)
	flags.StringVar(&f.config, "config", os.Getenv("LEDGER_CONFIG"), "configuration `file`")
	flags.BoolVar(&f.check, "check", false, "validate the settings and exit")
	cmd.MarkFlagsMutuallyExclusive("access", "token-file", "no-auth")
	cmd.MarkFlagsRequiredTogether("cert", "key")
	return cmd
}

func (f *serveFlags) addCluster(cmd *cobra.Command) {
	f.node.add(cmd.Flags())
	f.node.addServe(cmd.Flags())
	f.httpURL = &flagValue[*url.URL]{name: "URL", parse: parseHTTPURL}
	cmd.Flags().Var(f.httpURL, "advertise-http", "base URL to advertise to HTTP clients (--http)")
}

func (f *serveFlags) addLog(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.logFormat, "log", "text", "`format` of the log on standard error: text or json")
	cmd.Flags().StringVar(&f.logLevel, "log-level", "info", "lowest `level` to log: debug, info, warn or error")
	complete(cmd, "log", "text", "json")
	complete(cmd, "log-level", "debug", "info", "warn", "error")
}

func (f *serveFlags) addMemory(cmd *cobra.Command) {
	f.memory, f.allMemory = memoryFlag(), memoryFlag()
	cmd.Flags().Var(f.memory, "query-memory", "memory limit of one query (128MiB)")
	cmd.Flags().Var(f.allMemory, "total-query-memory", "memory limit of all queries together (twice --query-memory)")
}

// A service is what serve runs.
type service struct {
	f        *serveFlags
	log      *slog.Logger
	node     *cluster.Node // nil if the root is none's
	registry *server.Registry
	wire     *server.Server
	access   *server.Access
	token    string // of the server's own making

	tokenFiles []string    // where clients find it
	tls        *tls.Config // nil without a certificate
	cert       atomic.Pointer[tls.Certificate]
	clientCAs  atomic.Pointer[bundle]

	sessionSecret atomic.Pointer[string] // nil without HTTP
}

// newService checks the settings and reads the files that they name.
func (a *app) newService(root string, f *serveFlags) (s *service, err error) {
	s = &service{f: f}
	if s.log, err = a.newLog(f); err != nil {
		return nil, err
	}
	if off(f.wire) && off(f.http) {
		return nil, usagef("nothing to serve: both --wire and --http are none")
	}
	for _, l := range []struct{ flag, address string }{{"--wire", f.wire}, {"--http", f.http}} {
		local, err := address.IsLocal(l.address)
		switch err = cmp.Or(checkAddress(l.address), err); {
		case off(l.address):
		case err != nil:
			return nil, usagef("%s: %w or none", l.flag, err)
		case !local && f.noAuth:
			return nil, usagef("%s %s: --no-auth requires a loopback address or a Unix socket", l.flag, l.address)
		case !local && f.cert == "":
			return nil, usagef("%s %s: other machines can reach it, so it needs --cert and --key",
				l.flag, l.address)
		}
	}
	if err := f.checkNames(); err != nil {
		return nil, err
	}
	if f.httpURL.set() && off(f.http) {
		return nil, usagef("--advertise-http needs an address for --http")
	}
	if f.noAuth && !f.readOnly {
		return nil, usagef("--no-auth needs --read-only")
	}
	if f.spin && !f.readOnly {
		return nil, usagef("--spin needs --read-only")
	}
	if err := s.loadTLS(); err != nil {
		return nil, err
	}
	s.warnOfUnusedCredentials()
	switch {
	case f.access != "":
		if s.access, err = server.OpenAccess(f.access); err == nil && s.access.Len() == 0 {
			s.log.Warn("the access file has no credentials, so no client can connect", "file", f.access)
		}
	case f.tokenFile != "":
		s.access, err = server.OpenTokenAccess(f.tokenFile)
	case f.noAuth:
		s.access = server.NoAuth()
	default:
		s.token = server.NewToken()
		s.access = server.TokenAccess(s.token)
	}
	if err != nil {
		return nil, err
	}
	if s.node, err = s.openNode(root); err != nil {
		return nil, err
	}
	s.registry, err = server.OpenRegistry(root, s.registryOptions())
	if err != nil && s.node != nil {
		err = errors.Join(err, s.node.Close())
	}
	return s, err
}

func (s *service) registryOptions() server.RegistryOptions {
	o := server.RegistryOptions{ReadOnly: s.f.readOnly, Node: s.node, Logger: s.log, QueryMemory: s.f.memory.v,
		TotalQueryMemory: s.f.allMemory.v, Stream: stream.OpenOptions{Control: control.Serve}, Spin: s.f.spin}
	if s.node == nil {
		o.Evidence = s.evidenceOptions()
	}
	if s.f.check {
		o.BackgroundInterval = -1
	}
	return o
}

// off reports whether an address says that nothing listens.
func off(address string) bool { return address == "" || address == "none" }

// addServeEvidence adds the flags with which a server or node signs.
func (a *app) addServeEvidence(cmd *cobra.Command, f *serveFlags) {
	f.signing, f.signEvery = a.addSigning(cmd), durationFlag()
	f.signing.deferred = true // until the configuration file was read
	cmd.Flags().Var(f.signEvery, "evidence-interval", "time between checkpoints of a stream with new records (1m)")
}

// loadEvidence reads the keys and opens the anchors.
func (f *serveFlags) loadEvidence() error {
	f.signing.options.Interval = f.signEvery.v
	err := f.signing.load(false)
	switch keys := len(f.signing.options.Keys); {
	case err != nil:
		return err
	case f.readOnly && keys > 0:
		return usagef("--read-only signs nothing, so it cannot be combined with --evidence-key")
	case f.signEvery.set() && keys == 0:
		return usagef("--evidence-interval needs --evidence-key")
	case f.signEvery.set() && f.signEvery.v == 0:
		return usagef("--evidence-interval must not be 0")
	}
	return nil
}

// shareToken replaces the server's own token by the one that this user's nodes of the cluster share on
// this machine. A client has one token, and any node may become the leader.
func (s *service) shareToken() error {
	if s.node == nil || s.token == "" {
		return nil
	}
	token, err := keptToken("cluster-" + s.node.Status().Cluster)
	if err != nil {
		return err
	}
	s.token, s.access = token, server.TokenAccess(token)
	return nil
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
