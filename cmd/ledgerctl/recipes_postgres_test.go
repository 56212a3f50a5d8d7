//go:build unix

package main

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// A postgres is a PostgreSQL server that listens only on a socket in its own directory.
type postgres struct {
	t        *testing.T
	bin, dir string
	user     *syscall.Credential // nil unless the test runs as root, which PostgreSQL refuses
}

// postgresPrograms returns the directory of PostgreSQL's programs. Debian does not put it on the PATH.
func postgresPrograms(t *testing.T) string {
	t.Helper()
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("there is no curl")
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb") // the pattern is valid
	if len(found) > 0 {
		return filepath.Dir(found[len(found)-1])
	}
	initdb, err := exec.LookPath("initdb")
	if err != nil {
		t.Skip("PostgreSQL is not installed")
	}
	return filepath.Dir(initdb)
}

func startPostgres(t *testing.T) *postgres {
	t.Helper()
	p := &postgres{t: t, bin: postgresPrograms(t)}
	dir, err := os.MkdirTemp("/tmp", "pg") //nolint:usetesting // another user must reach it, by a short path
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	p.dir = dir
	if os.Getuid() == 0 {
		p.user = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	p.own(dir)
	if _, err := output(p.command("initdb", "--no-sync", "--no-locale", "-E", "UTF8", "-U", "admin", "data")); err != nil {
		t.Fatal(err)
	}

	server := p.command("postgres", "-D", "data", "-k", dir, "-c", "listen_addresses=", "-c", "timezone=Asia/Tokyo")
	server.Cancel = func() error { return server.Process.Signal(syscall.SIGQUIT) }
	log, err := server.StderrPipe()
	if err == nil {
		err = server.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() }) // the end of the test's context stops it
	var said strings.Builder
	for lines := bufio.NewScanner(log); lines.Scan(); {
		said.WriteString(lines.Text() + "\n")
		if strings.Contains(lines.Text(), "ready to accept connections") {
			go func() { _, _ = io.Copy(io.Discard, log) }()
			return p
		}
	}
	t.Fatalf("postgres did not start: %s", &said)
	return nil
}

func (p *postgres) command(name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(p.t.Context(), filepath.Join(p.bin, name), args...)
	cmd.Dir = p.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + p.dir, "PGCLIENTENCODING=UTF8"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: p.user}
	return cmd
}

func (p *postgres) own(path string) {
	if p.user == nil {
		return
	}
	if err := os.Chown(path, nobody, nobody); err != nil {
		p.t.Fatal(err)
	}
}

// write creates a private file of the server's user, and returns its path.
func (p *postgres) write(name, content string) string {
	path := filepath.Join(p.dir, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		p.t.Fatal(err)
	}
	p.own(path)
	return path
}

func (p *postgres) as(role string) engine {
	return func(sql string) (string, error) {
		cmd := p.command("psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-h", p.dir, "-U", "admin", "postgres")
		cmd.Stdin = strings.NewReader("set role " + role + ";\n" + sql)
		return output(cmd)
	}
}

func TestPostgresRecipe(t *testing.T) {
	longtest.SlowSequential(t)
	t.Parallel()
	p := startPostgres(t)
	r := startRecipeServer(t)
	defer r.stop()
	blocks := r.blocks("PostgreSQL, for BI tools")
	header := p.write("bi.header", "Authorization: Bearer "+r.token+"\n")
	script := p.write("ledger-csv", strings.Replace(blocks[0], "/etc/ledger/bi.header", header, 1))
	admin, bi := p.as("admin"), p.as("bi")
	admin.prints(t, strings.Replace(blocks[1], "/usr/local/bin/ledger-csv", "sh "+script, 1), "")
	r.checkRecords(t, bi)
	admin.prints(t, blocks[2], "")

	// The reference's condition passes through the shell unchanged.
	where := regexp.MustCompile("`(where=.+?)`").FindStringSubmatch(readPage(t, "docs/reference/sql.md"))[1]
	admin.prints(t, `create foreign table one (seq bigint, sym text) server ledger options (format 'csv',
		header 'match', program 'sh `+script+` deals "columns=seq,sym&`+where+`"'); table one;`, "1|0700\n")

	// BI tools fetch through cursors, for which PostgreSQL looks at the program's exit code only when they are closed.
	const fetch = "begin; declare c cursor for select seq from deals; fetch all from c;"
	const noHeader = "header line"
	r.cutIn.Store(1)
	bi.fails(t, fetch, noHeader)
	p.write("bi.header", "Authorization: Bearer wrong\n")
	bi.fails(t, fetch, noHeader)
	p.write("bi.header", "Authorization: Bearer "+r.token+"\n")
	bi.prints(t, countDeals, "5005\n")
	r.makeGap()
	bi.fails(t, fetch, noHeader)
	admin.fails(t, "refresh materialized view deals_snapshot;", noHeader)
	bi.prints(t, "select count(*) from deals_snapshot;", "5005\n")

	if left, _ := filepath.Glob(filepath.Join(p.dir, "tmp.*")); len(left) > 0 {
		t.Errorf("the script left %v", left)
	}
}
