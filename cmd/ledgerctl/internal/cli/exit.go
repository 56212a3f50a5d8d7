package cli

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"github.com/spf13/cobra"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/errno"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/wire"
)

// Exit codes. Scripts depend on them: never change one.
const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 2 // of the command: flags, arguments, values of either
	exitDamage = 3 // found by any verb that meets it
	exitDiffer = 4 // reconcile found differences

	exitIncomplete = 5 // a result lacks records or has empty cells
)

// A usageError is the caller's mistake.
type usageError struct{ err error }

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }

func usagef(format string, args ...any) error { return &usageError{fmt.Errorf(format, args...)} }

// A hintedError knows what to do next.
type hintedError struct {
	err  error
	hint string
}

func (e *hintedError) Error() string { return e.err.Error() }
func (e *hintedError) Unwrap() error { return e.err }

// errInterrupted: a signal ended the verb.
var errInterrupted = errors.New("interrupted")

// errDamage: a verb has reported damage on its own; nothing is left to say.
var errDamage = errors.New("damage")

// errShown: what failed has been said.
var errShown = errors.New("failed")

// errUsageShown: the help has been shown; nothing is left to say.
var errUsageShown = errors.New("usage")

// exit says what went wrong, on one line, and returns the exit code.
func (a *app) exit(cmd *cobra.Command, err error) int {
	var usage *usageError
	var output *writeError
	switch {
	case err == nil, errors.Is(err, errPipe):
		return exitOK
	case errors.Is(err, errDamage):
		return exitDamage
	case errors.Is(err, errDiffer):
		return exitDiffer
	case errors.Is(err, errShown):
		return exitFailed
	case errors.Is(err, errUsageShown):
		return exitUsage
	case errors.As(err, &usage), errors.As(err, new(*report.ArgumentError)), errors.Is(err, connect.ErrLocation),
		!a.began && !errors.As(err, &output):
		a.complain(err, "see "+cmd.CommandPath()+" --help")
		a.point(err)
		return exitUsage
	}
	if errors.Is(err, context.Canceled) {
		err = errInterrupted
	}
	a.complain(err, a.hint(err))
	if errors.Is(err, stream.ErrCorrupt) || isTampering(err) {
		return exitDamage
	}
	if errors.Is(err, query.ErrIncomplete) {
		return exitIncomplete
	}
	return exitFailed
}

func (a *app) complain(err error, hint string) {
	text := oneLine(err)
	if hint != "" {
		text += "; " + hint
	}
	prefix := "ledgerctl:"
	if a.color(a.errTerminal) {
		prefix = "\x1b[31m" + prefix + "\x1b[0m"
	}
	fmt.Fprint(terminal.Direct(a.errs), prefix, " ")
	fmt.Fprintln(a.errs, terminal.OneLine(text))
}

// note tells something on standard error that is no error.
func (a *app) note(format string, args ...any) {
	if !a.quiet {
		noting.Lock()
		defer noting.Unlock()
		fmt.Fprintln(a.errs, terminal.OneLine(fmt.Sprintf(format, args...)))
	}
}

// noting orders the notes of a command and of the goroutines that say what it waits for.
var noting sync.Mutex

// oneLine is the text of an error without line ends, and without the prefix that
// the packages put before theirs.
func oneLine(err error) string {
	text := strings.TrimSpace(err.Error())
	lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
	for i, l := range lines {
		lines[i] = strings.TrimPrefix(strings.TrimSpace(l), "ledger: ")
	}
	return strings.ReplaceAll(strings.Join(lines, "; "), ": ledger: ", ": ")
}

// streamWithin returns the first stream of a data directory, or "" if dir is not one.
func streamWithin(dir string) string {
	if connect.IsRemote(dir) || isPartitions(dir) {
		return ""
	}
	entries, _ := os.ReadDir(dir) // without them there is no hint
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if !entry.IsDir() || strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		if _, err := stream.ReadInfo(path); err == nil || isPartitions(path) {
			return path
		}
	}
	return ""
}

// hint says what to do next about an error.
func (a *app) hint(err error) string {
	var hinted *hintedError
	dir := a.stream
	if dir == "" {
		dir = "DIR"
	}
	switch {
	case errors.As(err, &hinted):
		return hinted.hint
	case a.evidenceHint(err) != "":
		return a.evidenceHint(err)
	case errors.Is(err, report.ErrDictionary):
		return "--raw-values prints the stored codes; filters that use codes need no dictionary"
	case errors.Is(err, stream.ErrSchemaChanged):
		return schemaChangedHint(dir)
	case errors.Is(err, stream.ErrVersion):
		return "upgrade ledgerctl"
	case errors.Is(err, tier.ErrUnavailable): // it has its own remedy
		return ""
	case errors.Is(err, stream.ErrCorrupt), errors.Is(err, stream.ErrFault):
		return "ledgerctl verify " + dir + " lists all problems"
	case errors.Is(err, backup.ErrRefused): // it has its own remedy
		return ""
	case errors.Is(err, stream.ErrLocked):
		return lockedHint(err)
	case errors.Is(err, tier.ErrNone):
		return "check the bucket's URL; ledgerctl tier upload stores a stream there"
	case errors.Is(err, stream.ErrNotFound) && awaitedAtNode(dir):
		return "if the cluster has this stream, the node is still catching up: see ledgerctl cluster status"
	case errors.Is(err, stream.ErrNotFound) && streamWithin(dir) != "":
		return "name a stream in that directory, such as " + streamWithin(dir)
	case errors.Is(err, stream.ErrNotFound):
		return "list streams with ledgerctl ls, or create one with ledgerctl create"
	case errors.Is(err, stream.ErrExists):
		return "choose another destination"
	case errors.Is(err, stream.ErrNoSpace):
		return "free disk space and run it again"
	case errors.Is(err, stream.ErrPoisoned):
		return "check the disk, then run it again: acknowledged records are kept"
	case errors.Is(err, stream.ErrCompacted):
		return "discard what was read and start from the beginning; with --to, dump reads the range as it is"
	case errors.Is(err, stream.ErrDropped):
		return "ledgerctl stat " + dir + " shows the oldest available record"
	case errors.Is(err, fs.ErrPermission):
		return "check the owner and mode of the file and its directory"
	case errors.Is(err, errInterrupted):
		return "run it again"
	}
	return serverHint(err)
}

// serverHint is hint for errors of reaching a server.
func serverHint(err error) string {
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "set LEDGER_CA to the PEM file of the server's CA"
	case errors.Is(err, wire.ErrUnauthorized):
		return "set LEDGER_TOKEN_FILE, or LEDGER_CLIENT_CERT and LEDGER_CLIENT_KEY"
	case leaderless(err):
		return "the cluster has no quorum, or is electing a leader: see ledgerctl cluster status"
	case errors.Is(err, wire.ErrStale):
		return "see ledgerctl cluster status; a read with --max-staleness any takes what the node has"
	case errno.Is(err, syscall.ECONNREFUSED):
		return "is ledgerctl serve running there?"
	}
	return ""
}
