package abi

import (
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"example.com/ledger/internal/base/descriptors"
)

// formerlyTaken has the signals that Go's threads took up to release 7, by their numbers on Linux.
var formerlyTaken = []struct {
	name   string
	number int
}{{"SIGCHLD", 17}, {"SIGPROF", 27}}

// noteBlockedHandlers warns a program that relies on Go's threads to run its handler. They cannot simply take the
// signal, because another program with the same settings waits for it in ppoll or sigsuspend.
func (s *openStore) noteBlockedHandlers() {
	if os.Getenv("LEDGER_TAKE_SIGCHLD") != "" {
		return
	}
	handled := signalSet("/proc/self/status", "SigCgt")
	threads, _ := filepath.Glob("/proc/self/task/*/status") // the pattern is valid
	for _, signal := range formerlyTaken {
		bit := uint64(1) << (signal.number - 1)
		if handled&bit != 0 && allBlock(threads, bit) {
			s.notes.add("the program's handler of " + signal.name + " cannot run, because all threads block that " +
				"signal. Unblock it in one, or set LEDGER_TAKE_SIGCHLD=1 to let Ledger's threads run the handler; " +
				"LEDGER_TAKE_SIGCHLD=0 only ends this warning")
		}
	}
}

func allBlock(threads []string, bit uint64) bool {
	for _, status := range threads {
		if signalSet(status, "SigBlk")&bit == 0 {
			return false
		}
	}
	return len(threads) > 0
}

// signalSet returns a set of a status file in /proc. It is full if that is unreadable, as for a thread that has ended.
func signalSet(path, name string) uint64 {
	const full = ^uint64(0)
	f, err := descriptors.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return full
	}
	defer func() { _ = f.Close() }()
	status, _ := io.ReadAll(f) // after an error, the line is missing
	_, rest, _ := strings.Cut(string(status), "\n"+name+":\t")
	digits, _, _ := strings.Cut(rest, "\n")
	set, err := strconv.ParseUint(digits, 16, 64)
	if err != nil {
		return full
	}
	return set
}
