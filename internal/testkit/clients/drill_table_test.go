//go:build unix

package clients

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/ports"
)

var (
	drillBin      = flag.String("drills", "", "the directory with the programs that make test-drills builds")
	drillRelease  = flag.String("drill-release", "", "the name of the last release's ledgerctl in that directory")
	drillSeeds    = flag.Int("drill-seeds", 0, "the number of drills with two or three procedures")
	drillPrograms = flag.String("drill-programs", "", "a pattern for the programs of the drills")
)

// A program is a correct user of one stream. It tells its cell what it has stored or read.
type program interface {
	start() error
	// work stores or reads all records of the cell.
	work() error
	// try begins some work during an outage.
	try()
	stop()
}

type programKind struct {
	name string
	new  func(*cell) program
}

// programs has the consumers first, because one that waits during an outage occupies its adapter.
func programs() (all []programKind) {
	for _, language := range []string{"go", "java", "python", "c"} {
		all = append(all,
			programKind{language + "-consumer", func(c *cell) program { return newConsumer(c, language) }},
			programKind{language + "-writer", func(c *cell) program { return newWriter(c, language, false) }},
			programKind{language + "-unique", func(c *cell) program { return newWriter(c, language, true) }})
	}
	return append(all,
		programKind{"sink", func(c *cell) program { return newSink(c, false) }},
		programKind{"sink-skips", func(c *cell) program { return newSink(c, true) }},
		programKind{"source", newSource}, programKind{"replay", newReplay}, programKind{"dropcopy", newDropCopy})
}

// TestDrills takes every program through every procedure. README.md describes it.
func TestDrills(t *testing.T) {
	if *drillBin == "" {
		t.Skip("tier: make test-drills builds the programs")
	}
	t.Run("server", func(t *testing.T) { runDrills(t, 1, procedures) })
	t.Run("cluster", func(t *testing.T) { runDrills(t, 3, slices.Concat(procedures, nodeProcedures)) })
}

func runDrills(t *testing.T, servers int, procedures []procedure) {
	t.Parallel()
	shared := &adapterPool{suite: &suite{T: t}, running: map[string]*adapter{}}
	for range servers {
		shared.addresses = append(shared.addresses, ports.Reserve(t))
	}
	for _, p := range procedures {
		t.Run(p.name, func(t *testing.T) { runDrill(t, shared, p) })
	}
	for seed := range *drillSeeds {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) { runDrill(t, shared, combination(procedures, seed)...) })
	}
}

// combination returns two or three procedures, of which no two have the same subject.
func combination(procedures []procedure, seed int) (chosen []procedure) {
	random := rand.New(rand.NewPCG(uint64(seed), uint64(len(procedures))))
	for len(chosen) < 2+seed%2 {
		p := procedures[random.IntN(len(procedures))]
		if !slices.ContainsFunc(chosen, func(q procedure) bool { return q.subject == p.subject }) {
			chosen = append(chosen, p)
		}
	}
	upgrade := slices.IndexFunc(chosen, func(p procedure) bool { return p.subject == "release" })
	if upgrade > 0 { // the others are to test this release
		chosen[0], chosen[upgrade] = chosen[upgrade], chosen[0]
	}
	return chosen
}

// runDrill runs all programs at one location, each on its own stream, so that they share the servers' restarts.
func runDrill(t *testing.T, shared *adapterPool, steps ...procedure) {
	d := newDrill(t, shared, steps)
	kinds := map[*cell]programKind{}
	for _, mode := range []string{"running", "restarted"} {
		for _, kind := range programs() {
			if regexp.MustCompile(*drillPrograms).MatchString(kind.name) {
				c := newCell(d, kind.name+"-"+mode, mode == "restarted")
				kinds[c] = kind
				d.cells = append(d.cells, c)
			}
		}
	}
	d.each(func(c *cell) { c.program = kinds[c].new(c) })
	defer d.each((*cell).halt)
	d.each((*cell).round)
	for _, p := range steps {
		t.Log(p.name)
		p.run(d)
		d.applied = append(d.applied, p.name)
		d.each((*cell).round)
		d.showBucket(true)
		d.bucketIsDown = false
		d.each((*cell).judge)
	}
}

// An adapterPool keeps one adapter of each language for many drills. A program restarts within it, as a new client.
type adapterPool struct {
	*suite
	addresses []string // of every drill's servers
	mu        sync.Mutex
	running   map[string]*adapter
	drills    int
}

// renew ends the adapters that may run out of handles during the next drill.
func (p *adapterPool) renew() {
	p.drills++
	for language, a := range p.running {
		if a.handles > 128 || a.cmd.ProcessState != nil {
			a.kill()
			delete(p.running, language)
		}
	}
}

func (p *adapterPool) adapter(language string) *adapter {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running[language] == nil {
		p.running[language] = &adapter{process: p.run(p.commandOf(language))}
	}
	return p.running[language]
}

func (p *adapterPool) commandOf(language string) []string {
	jvm := slices.Concat([]string{"java"}, quickJVM, []string{"-cp", built("drills/classes") + ":" + built("kafka/*")})
	switch language {
	case "go":
		return self("adapter")
	case "python":
		return python(p.T, "adapter.py")
	case "java":
		return append(jvm, "com.example.ledger.Adapter")
	case "kafka":
		return append(jvm, "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "com.example.ledger.kafka.DrillAdapter")
	}
	return []string{built("drills/adapter")}
}

func built(name string) string { return filepath.Join(*drillBin, name) }

var errStalled = errors.New("the program runs on without progress")

// call is ask for a drill, in which one program's failure does not end the others.
func (a *adapter) call(words ...string) (response, error) {
	a.begin(words...)
	return a.finish()
}

func (a *adapter) begin(words ...string) {
	_, _ = fmt.Fprintln(a.input, strings.Join(words, "\t")) // finish notices the end of the process
}

func (a *adapter) finish() (r response, _ error) {
	for {
		select {
		case line := <-a.output:
			words := strings.Split(line, "\t")
			r.status, r.words = words[0], words[1:]
		case <-time.After(patience()):
			a.kill()
			return r, errStalled
		}
		switch r.status {
		case "row":
			r.rows = append(r.rows, r.words)
		case "ok":
			return r, nil
		case "":
			return r, errors.New("the adapter has ended")
		default:
			return r, errors.New(r.String())
		}
	}
}

// persist repeats a step until it is done or fails.
func persist(step func() (done bool, _ error)) error {
	for began := time.Now(); time.Since(began) < patience(); {
		if done, err := step(); done || err != nil {
			return err
		}
	}
	return errStalled
}
