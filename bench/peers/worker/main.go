// Command worker is Ledger's side of bench/peers. It takes the commands that the package comment of the driver lists.
//
//	worker stream|packed|store|keeping|hand DIR   an embedded journal
//	worker client URL                             a producer for a server or cluster
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"runtime/pprof"
	"strconv"
	"strings"

	"example.com/ledger/segment"
)

// A worker carries out one command, and returns its figures.
type worker interface {
	do(command string, args []int) ([]float64, error)
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: worker stream|packed|store|keeping|hand DIR, or worker client URL")
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func run(kind, place string) error {
	if path := os.Getenv("CPU_PROFILE"); path != "" {
		profile, err := os.Create(path)
		if err != nil {
			return err
		}
		defer profile.Close()
		if err := pprof.StartCPUProfile(profile); err != nil {
			return err
		}
		defer pprof.StopCPUProfile()
	}
	switch kind {
	case "stream":
		return serve(&embedded{dir: place, journal: new(rowJournal)})
	case "packed":
		return serve(&embedded{dir: place, journal: &rowJournal{layout: segment.Packed}})
	case "store":
		return serve(&embedded{dir: place, journal: new(structJournal)})
	case "keeping":
		return serve(&embedded{dir: place, journal: &structJournal{keeps: true}})
	case "hand":
		return serve(&embedded{dir: place, journal: newHandJournal()})
	case "client":
		return serve(&client{url: place})
	}
	return fmt.Errorf("unknown worker %q", kind)
}

func serve(w worker) error {
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		command, rest, _ := strings.Cut(lines.Text(), " ")
		var args []int
		for word := range strings.FieldsSeq(rest) {
			n, err := strconv.Atoi(word)
			if err != nil {
				return err
			}
			args = append(args, n)
		}
		figures, err := w.do(command, args)
		if err != nil {
			return fmt.Errorf("%s: %w", lines.Text(), err)
		}
		answer(figures...)
	}
	return lines.Err()
}

func answer(figures ...float64) {
	fmt.Print("=")
	for _, figure := range figures {
		fmt.Print(" ", figure)
	}
	fmt.Println()
}
