package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// promptedImport starts an import on a new terminal in which some keys wait, and returns at its first prompt.
func promptedImport(t *testing.T, typedAhead string) (cmd *exec.Cmd, window *os.File, stream string) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	window, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("there is no pseudo-terminal: %v", err)
	}
	t.Cleanup(func() { _ = window.Close() })
	check(unix.IoctlSetPointerInt(int(window.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(int(window.Fd()), unix.TIOCGPTN)
	check(err)
	tty, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	check(err)
	defer tty.Close()
	_, err = window.WriteString(typedAhead)
	check(err)

	dir := t.TempDir()
	file, stream := filepath.Join(dir, "a.csv"), filepath.Join(dir, "s")
	check(os.WriteFile(file, []byte("Time,Symbol,Grade,Side,Qty,Price,Debit\n"+
		"1791903600,OIL,sour,Buy,10,70,-1.5\n1791903601,OIL,sweet,Sell,10,72,-1.6\n"), 0o600))
	cmd = ledgerctl(t, "import", stream, file)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = tty, tty, tty
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	check(cmd.Start())
	check(tty.Close()) // so that a read fails once the import has ended
	readUntil(t, window, "without a key) > ")
	return cmd, window, stream
}

// readUntil reads what a terminal shows, up to a text.
func readUntil(t *testing.T, window *os.File, text string) {
	t.Helper()
	var screen []byte
	for !bytes.HasSuffix(screen, []byte(text)) {
		var next [1]byte
		if _, err := window.Read(next[:]); err != nil {
			t.Fatalf("%v, and no %q in\n%s", err, text, screen)
		}
		screen = append(screen, next[0])
	}
}

// The user adds the month to the symbol, and takes the debits as fees. A second Enter accepts nothing unseen.
func TestImportIsChangedOnARealTerminal(t *testing.T) {
	cmd, window, stream := promptedImport(t, "")
	for _, step := range [][2]string{{"2\r", "\n> "}, {"2 3\r\r", "\n> "}, {"6\r", "\n> "}, {"-7\r", "Debit:neg"},
		{"", "\n> "}, {"\r", "Appended 2 records"}} {
		if _, err := window.WriteString(step[0]); err != nil {
			t.Fatal(err)
		}
		readUntil(t, window, step[1])
	}
	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
	if got := run(t, "dump", stream, "--columns", "sym,fee"); !strings.Contains(got, "OIL sweet,1.60") {
		t.Errorf("the stream has\n%s", got)
	}
}

func TestImportOnARealTerminal(t *testing.T) {
	for name, c := range map[string]struct {
		typedAhead, answer string // without an answer, the window is closed
		ending             string // "" is any failure
	}{
		"accepted":    {"q\r", "\r", "exit status 0"},
		"typed ahead": {"\r\ry", "q\r", "exit status 1"},
		"interrupted": {"", "\x03", "signal: interrupt"},
		"closed":      {"", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			if c.answer == "\x03" && signal.Ignored(os.Interrupt) {
				t.Skip("the command inherits that the signal is ignored")
			}
			cmd, window, stream := promptedImport(t, c.typedAhead)
			_, err := window.WriteString(c.answer)
			if err == nil && c.answer == "" {
				err = window.Close()
			}
			if err != nil {
				t.Fatal(err)
			}
			failure := cmd.Wait()
			_, absent := os.Stat(stream)
			if ending := cmd.ProcessState.String(); c.ending != "" && ending != c.ending {
				t.Errorf("the import ends with %s, want %s", ending, c.ending)
			}
			if isAccepted := c.answer == "\r"; isAccepted != (failure == nil) || isAccepted != (absent == nil) {
				t.Errorf("the import gives %v, and the stream %v", failure, absent)
			}
		})
	}
}
