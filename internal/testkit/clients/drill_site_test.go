//go:build unix

package clients

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

// A drill is a server with all programs, and what the operator has done to it so far.
type drill struct {
	*testing.T
	pool    *adapterPool
	dir     string
	server  *exec.Cmd
	token   string
	timeout time.Duration // of the clients
	cells   []*cell
	applied []string // the names of procedures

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
		hasStrings: true}
	for _, p := range steps {
		if p.prepare != nil {
			p.prepare(d)
		}
	}
	mustSucceed(os.Mkdir(d.path("data"), 0o700))
	d.newToken()
	t.Cleanup(d.stopServer)
	d.serve()
	return d
}

func (d *drill) path(name string) string { return filepath.Join(d.dir, name) }
func (d *drill) location() string        { return "ledger://" + d.pool.address }
func (d *drill) url(name string) string  { return d.location() + "/" + name }
func (d *drill) move(from, to string)    { mustSucceed(os.Rename(d.path(from), d.path(to))) }

// unused returns a name that no earlier procedure has used.
func (d *drill) unused(name string) string { return fmt.Sprint(name, len(d.applied)) }

func (d *drill) has(pattern string) bool {
	return slices.ContainsFunc(d.applied, regexp.MustCompile(pattern).MatchString)
}

func (d *drill) newToken() {
	d.token = fmt.Sprintf("%032x%032x", rand.Uint64(), rand.Uint64())
	mustSucceed(os.WriteFile(d.path("token"), []byte(d.token), 0o600))
}

func (d *drill) command(name string, arguments ...string) *exec.Cmd {
	cmd := exec.Command(built(name), strings.Fields(strings.Join(arguments, " "))...)
	cmd.Dir, cmd.Env = d.dir, append(os.Environ(), "LEDGER_TOKEN_FILE="+d.path("token"))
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

func (d *drill) connect() (*store.Store, error) {
	return connect.Open(d.Context(), d.location(), connect.Options{Client: client.Options{Token: d.token}})
}

func (d *drill) serve() {
	d.server = d.command("ledgerctl", "serve data --token-file token --drain-timeout 100ms --wire", d.pool.address,
		"--http", ports.Reserve(d))
	mustSucceed(d.server.Start())
	poll.UntilNil(d, "the server", func() error {
		db, err := d.connect()
		if err != nil {
			return err
		}
		return db.Close()
	})
}

func (d *drill) stopServer() {
	_ = d.server.Process.Signal(syscall.SIGTERM) // it may have ended
	_ = d.server.Wait()                          // it reports the requests that it has cut short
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

// offline calls f while the server is down.
func (d *drill) offline(f func()) {
	d.pause()
	d.stopServer()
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
