package cli

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func newGet(a *app) *cobra.Command {
	f := &recordFlags{}
	cmd := a.verb(&cobra.Command{
		Use:   "get DIR SEQ [flags]",
		Short: "Print one record",
		Long: `Print the record with the sequence number SEQ. In a partition set, give
PARTITION:SEQ, such as 3:4096.`,
		Example: `  ledgerctl get data/fills 4096
  ledgerctl get data/fills 4096 --format json --columns px,qty`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 || args[0] == "" {
				return usagef("expected two arguments: DIR and SEQ")
			}
			a.stream = args[0]
			return nil
		},
		ValidArgsFunction: directories(true),
	}, func(ctx context.Context, args []string) error {
		if _, err := parseSeq(args[1]); err != nil && !strings.Contains(args[1], ":") {
			return &usageError{err}
		}
		return a.withStream(ctx, args[0], func(s *store.Stream) error { return a.get(ctx, s, args[1], f) })
	})
	f.addFormat(cmd)
	f.add(cmd)
	return cmd
}

// recordOf returns the partition and the sequence number that an argument names.
func recordOf(s *store.Stream, text string) (*store.Stream, stream.Seq, error) {
	if s.Partitions() == 0 {
		seq, err := parseSeq(text)
		return s, stream.Seq(seq), err
	}
	id, err := partition.ParseID(text)
	if err == nil {
		s, err = s.Partition(id.Partition)
	}
	return s, id.Seq, err
}

func (a *app) get(ctx context.Context, s *store.Stream, id string, f *recordFlags) error {
	s, seq, err := recordOf(s, id)
	if err != nil {
		return &usageError{err}
	}
	p, err := a.newPrinter(f, s)
	if err != nil {
		return err
	}
	record, err := s.Get(ctx, seq)
	if errors.Is(err, stream.ErrNotFound) {
		return &hintedError{err, "ledgerctl tail " + a.stream + " prints the last records"}
	}
	if err = cmp.Or(err, p.loadDictionary(ctx)); err != nil {
		return err
	}
	return cmp.Or(p.print(store.FromRows(s.Schema(), record, nil)), p.Close())
}
