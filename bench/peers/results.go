package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"example.com/ledger/bench/internal/measure"
)

// batch is the size of all batches.
const batch = 256

// The systems. Ledger's names begin with ledger.
const (
	ledger        = "Ledger"
	ledgerStore   = "Ledger store"
	ledgerStream  = "Ledger stream"
	ledgerPacked  = "Ledger stream, packed"
	ledgerKeeping = "Ledger store, keeping batches"
	byHand        = "By hand on stream"
	chronicle     = "Chronicle Queue"
	objects       = "Chronicle Queue, objects"
	aeronArchive  = "Aeron Archive"
	aeronCluster  = "Aeron Cluster"
	kafka         = "Kafka"
)

// converting are the systems that take and return structs with strings. The others have finished bytes, and only
// systems of the same kind are compared.
var converting = map[string]bool{ledgerStore: true, ledgerKeeping: true, byHand: true, objects: true}

// The units. More is better only for perSecond.
const (
	perSecond    = "records/s"
	microseconds = "µs"
	seconds      = "s"
)

// A row is one thing that is measured.
type row struct{ title, unit string }

var (
	singleAppends = row{"Embedded, single appends", perSecond}
	batchAppends  = row{fmt.Sprintf("Embedded, batches of %d", batch), perSecond}
	closing       = row{"Embedded, closing after those batches", seconds}
	reads         = row{"Embedded, reading the single appends", perSecond}
	batchReads    = row{"Embedded, reading the batches", perSecond}
	vwap          = row{"Embedded, a VWAP of the batches", perSecond}
	reopening     = row{"Embedded, reopening after the batches", seconds}
	syncedAppends = row{"Embedded, synced single appends", perSecond}
	delay         = row{"Embedded, from an append to a spinning process", microseconds}
)

// results has the figures of each round, in the order in which rows and systems first had one.
type results struct {
	rows    []row
	systems map[row][]string
	figures map[cell]measure.Series
}

type cell struct {
	row    row
	system string
}

func (r *results) add(to row, system string, figure float64) {
	if r.figures == nil {
		r.systems, r.figures = map[row][]string{}, map[cell]measure.Series{}
	}
	if !slices.Contains(r.rows, to) {
		r.rows = append(r.rows, to)
	}
	if !slices.Contains(r.systems[to], system) {
		r.systems[to] = append(r.systems[to], system)
	}
	r.figures[cell{to, system}] = append(r.figures[cell{to, system}], figure)
}

func (r *results) print(w io.Writer) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, row := range r.rows {
		fmt.Fprintf(table, "\n%s, in %s\n", row.title, row.unit)
		for _, system := range r.systems[row] {
			least, most := r.figures[cell{row, system}].Range()
			fmt.Fprintf(table, "  %s\t%s\t%s to %s\t%s\n", system, short(r.figure(row, system)), short(least), short(most),
				strings.Join(r.ratios(row, system), ", "))
		}
	}
	return table.Flush()
}

// figure returns the median of the best three rounds. A host's other guests slow whole rounds, and never speed one up.
func (r *results) figure(row row, system string) float64 {
	best := measure.Series(slices.Sorted(slices.Values(r.figures[cell{row, system}])))
	if row.unit == perSecond {
		slices.Reverse(best)
	}
	return best[:min(3, len(best))].Median()
}

// ratios compares a peer with each of Ledger's systems that does the same work.
func (r *results) ratios(row row, peer string) (ratios []string) {
	if strings.HasPrefix(peer, ledger) {
		return nil
	}
	for _, own := range r.systems[row] {
		if !strings.HasPrefix(own, ledger) || converting[own] != converting[peer] {
			continue
		}
		ratio := r.figure(row, own) / r.figure(row, peer)
		if row.unit != perSecond {
			ratio = 1 / ratio
		}
		ratios = append(ratios, fmt.Sprintf("%s %.2f", own, ratio))
	}
	return ratios
}

func short(figure float64) string {
	switch {
	case figure >= 1e6:
		return fmt.Sprintf("%.2f M", figure/1e6)
	case figure >= 1e4:
		return fmt.Sprintf("%.0f k", figure/1e3)
	case figure >= 100:
		return fmt.Sprintf("%.0f", figure)
	}
	return fmt.Sprintf("%.3g", figure)
}
