// Command querydriver runs ledgerctl commands in one process, with streams kept open, for bench/queries.
// It reads JSON requests from standard input and answers each with a JSON string: the error, or "".
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"runtime/pprof"
	"strings"

	"example.com/ledger/cmd/ledgerctl/internal/cli"
)

type request struct {
	Args    []string `json:"args"`
	Stdout  string   `json:"stdout"`  // the file to create for the command's output
	Profile string   `json:"profile"` // if not empty, the file to create for a CPU profile of the command
}

func main() {
	var runner cli.Runner
	if err := errors.Join(serve(&runner, os.Stdin, os.Stdout), runner.Close()); err != nil {
		log.Fatal(err)
	}
}

func serve(runner *cli.Runner, in io.Reader, out io.Writer) error {
	for requests := json.NewDecoder(in); requests.More(); {
		var r request
		if err := requests.Decode(&r); err != nil {
			return err
		}
		reply := ""
		if err := profiled(runner, r); err != nil {
			reply = err.Error()
		}
		if err := json.NewEncoder(out).Encode(reply); err != nil {
			return err
		}
	}
	return nil
}

func profiled(runner *cli.Runner, r request) error {
	if r.Profile == "" {
		return run(runner, r)
	}
	profile, err := os.Create(r.Profile)
	if err != nil {
		return err
	}
	err = pprof.StartCPUProfile(profile)
	if err == nil {
		err = run(runner, r)
		pprof.StopCPUProfile()
	}
	return errors.Join(err, profile.Close())
}

func run(runner *cli.Runner, r request) error {
	stdout, err := os.Create(r.Stdout)
	if err != nil {
		return err
	}
	var stderr strings.Builder
	if code := runner.Run(context.Background(), r.Args, nil, stdout, &stderr); code != 0 {
		err = fmt.Errorf("exit status %d: %s", code, strings.TrimSpace(stderr.String()))
	}
	return errors.Join(err, stdout.Close())
}
