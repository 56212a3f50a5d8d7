package cli

import (
	"errors"
	"os"
	"slices"

	"example.com/ledger/internal/text/listing"
	"example.com/ledger/partition"
)

func isPartitions(dir string) bool {
	is, err := partition.Is(dir)
	return is && err == nil
}

// partitionDir returns the directory that a name such as "data/fills@3" stands for, or path itself.
func partitionDir(path string) string {
	set, index, ok := partition.SplitName(path)
	if _, err := os.Lstat(path); ok && err != nil && isPartitions(set) {
		return partition.Dir(set, index)
	}
	return path
}

// eachPartition calls f for one partition after the other, and joins the listings that it starts.
func (a *app) eachPartition(count int, f func(index int) error) (damage error) {
	a.part = &partListing{}
	defer func() { a.part = nil }()
	for a.part.partition = range count {
		if err := f(a.part.partition); errors.Is(err, errDamage) { // it has been reported
			damage = err
		} else if err != nil {
			return err
		}
	}
	if a.part.w != nil {
		return errors.Join(damage, a.part.w.Close())
	}
	return damage
}

// A partListing is one listing of rows of all partitions, each with its partition.
type partListing struct {
	w         listing.Writer // nil until one begins
	partition int
	row       listing.Row
}

// begin begins the listing, or goes on with it.
func (p *partListing) begin(a *app, l *listFlags, columns []listing.Column) listing.Writer {
	if p.w == nil {
		columns = slices.Concat([]listing.Column{{Name: "partition", Kind: listing.Number}}, columns)
		alone := *a
		alone.part = nil
		p.w = alone.listing(l, columns)
	}
	return p
}

// Write adds the partition to the row.
func (p *partListing) Write(r *listing.Row) error {
	p.row.Reset()
	p.row.Int(int64(p.partition))
	for i := range r.Len() {
		p.row.Buf = append(p.row.Buf, r.Cell(i)...)
		p.row.End()
	}
	return p.w.Write(&p.row)
}

func (p *partListing) Flush() error { return p.w.Flush() }

// Close leaves the listing open for the next partition, if there is one.
func (p *partListing) Close() error { return nil }
