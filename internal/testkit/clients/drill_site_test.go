//go:build unix

package clients

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/rig"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

// A drill is a server or cluster with all programs, and what the operator has done to it so far.
type drill struct {
	*testing.T
	pool    *adapterPool
	dir     string
	servers []*drillServer
	token   string
	timeout time.Duration // of the clients
	cells   []*cell
	applied []string // the names of procedures

	firstProgram string         // with which the servers start
	authority    *rig.Authority // of their certificate; nil without TLS
	caFile       string

	createFlags  string
	partitions   int
	schemaText   string // for which programs are built
	symField     string
	hasStrings   bool
	bucketIsDown bool
}

func newDrill(t *testing.T, pool *adapterPool, steps []procedure) *drill {
	pool.renew()
	d := &drill{T: t, pool: pool, dir: t.TempDir(), timeout: patience(), schemaText: orderSchema, symField: "sym",
		hasStrings: true, firstProgram: "ledgerctl"}
	for _, p := range steps {
		if p.prepare != nil {
			p.prepare(d)
		}
	}
	mustSucceed(os.Mkdir(d.path("data"), 0o700))
	d.newToken()
	for _, address := range pool.addresses {
		d.addServer(address)
	}
	d.serve()
	return d
}

func (d *drill) path(name string) string { return filepath.Join(d.dir, name) }
func (d *drill) location() string        { return "ledger://" + strings.Join(d.pool.addresses, ",") }
func (d *drill) url(name string) string  { return d.location() + "/" + name }
func (d *drill) move(from, to string)    { mustSucceed(os.Rename(d.path(from), d.path(to))) }

// unused returns a name that no earlier procedure has used.
func (d *drill) unused(name string) string { return fmt.Sprint(name, len(d.applied)) }

func (d *drill) has(pattern string) bool {
	return slices.ContainsFunc(d.applied, regexp.MustCompile(pattern).MatchString)
}

func (d *drill) newToken() {
	d.token = fmt.Sprintf("%032x%032x", rand.Uint64(), rand.Uint64())
	d.write("token", []byte(d.token))
}

func (d *drill) write(name string, content []byte) {
	mustSucceed(os.WriteFile(d.path(name), content, 0o600))
}

func (d *drill) command(name string, arguments ...string) *exec.Cmd {
	cmd := exec.Command(built(name), strings.Fields(strings.Join(arguments, " "))...)
	cmd.Dir, cmd.Env = d.dir, append(os.Environ(), "LEDGER_TOKEN_FILE="+d.path("token"), "LEDGER_CA="+d.caFile)
	return cmd
}

// pipe runs ledgerctl, which must succeed.
func (d *drill) pipe(input string, arguments ...string) string {
	var complaints strings.Builder
	cmd := d.command("ledgerctl", arguments...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &complaints
	out, err := cmd.Output()
	if err != nil {
		d.Errorf("ledgerctl %v: %v: %s", arguments, err, &complaints)
	}
	return string(out)
}

func (d *drill) ctl(arguments ...string) string { return d.pipe("", arguments...) }

// mustRefuse runs a command that must fail, with a reason that matches a pattern.
func (d *drill) mustRefuse(cmd *exec.Cmd, reason string) {
	var said strings.Builder
	cmd.Stderr = &said
	mustSucceed(cmd.Start())
	limit := time.AfterFunc(patience(), func() { _ = cmd.Process.Kill() }) // it may have ended
	defer limit.Stop()
	if err := cmd.Wait(); err == nil || !must(regexp.MatchString(reason, said.String())) {
		d.Errorf("FAULT %v is not refused with %q: %v: %s", cmd.Args, reason, err, &said)
	}
}

func (d *drill) connect() (*store.Store, error) {
	o := client.Options{Token: d.token}
	if d.authority != nil {
		o.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
		o.TLS.RootCAs.AppendCertsFromPEM(d.authority.PEM)
	}
	return connect.Open(d.Context(), d.location(), connect.Options{Client: o})
}

// each calls f for the cells that have neither failed nor been refused. Those that share an adapter, or a bucket that
// comes and goes, take turns.
func (d *drill) each(f func(*cell)) {
	groups := map[string][]*cell{}
	for _, c := range d.cells {
		shared, _, _ := strings.Cut(strings.Replace(c.name, "source", "sink", 1), "-")
		if d.bucketIsDown {
			shared = "bucket"
		}
		if !c.ended {
			groups[shared] = append(groups[shared], c)
		}
	}
	var running sync.WaitGroup
	for _, group := range groups {
		running.Go(func() {
			for _, c := range group {
				f(c)
			}
		})
	}
	running.Wait()
}

// pause stops the programs that are restarted after a procedure.
func (d *drill) pause() {
	d.each(func(c *cell) {
		if c.restarts {
			c.halt()
		}
	})
}

// offline calls f while all servers are down.
func (d *drill) offline(f func()) {
	d.pause()
	d.stopServers()
	f()
	d.serve()
}

func (d *drill) eachStream(f func(name string)) {
	d.each(func(c *cell) {
		for _, name := range c.streams {
			f(name)
		}
	})
}

// online runs a command on each stream, through the server.
func (d *drill) online(command, flags string) {
	d.pause()
	d.eachStream(func(name string) { d.ctl(command, d.url(name), flags) })
}

// showBucket ends or resumes an outage of the bucket.
func (d *drill) showBucket(shown bool) {
	from, to := "bucket", "hidden"
	if shown {
		from, to = to, from
	}
	if _, err := os.Stat(d.path(from)); err == nil && d.bucketIsDown {
		d.move(from, to)
	}
}
