//go:build unix

package clients

import (
	"os"
	"syscall"
)

// serverVariable names this package's test binary of another version, which then runs the servers.
const serverVariable = "LEDGER_CLIENTS_SERVER"

// This is an init so that a release's suite gets the option from a copy of this file, as .ci/compat-suite makes it.
func init() {
	other := os.Getenv(serverVariable)
	if other == "" || os.Getenv(roleVariable) != "server" {
		return
	}
	mustSucceed(os.Unsetenv(serverVariable))
	mustSucceed(syscall.Exec(other, os.Args, os.Environ()))
}
