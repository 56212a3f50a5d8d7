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
	"strings"

	"example.com/ledger/cmd/ledgerctl/internal/cli"
)

type request struct {
	Args   []string `json:"args"`
	Stdout string   `json:"stdout"` // the file to create for the command's output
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
		if err := run(runner, r); err != nil {
			reply = err.Error()
		}
		if err := json.NewEncoder(out).Encode(reply); err != nil {
			return err
		}
	}
	return nil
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
