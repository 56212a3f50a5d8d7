package cli

import (
	"context"
	"io"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"example.com/ledger/cmd/ledgerctl/internal/structs"
	"example.com/ledger/store"
)

type structFlags struct {
	language, name string
	strings        []string
}

func newStruct(a *app) *cobra.Command {
	f := &structFlags{}
	cmd := a.streamVerb(&cobra.Command{
		Use:   "struct DIR [flags]",
		Short: "Print a stream's record as a struct for C, C++ or Rust",
		Long: `Print a source file for libledger. It has the record as a struct, the layout
that ledger_ensure checks, and assertions of each offset. The file for C also
serves C++. A name that the language reserves gets an underscore.

Fields that hold strings become symbols. If a new stream has not declared such
a field yet, name it with --strings.`,
		Example: `  ledgerctl struct data/fills --name fill > fill.h
  ledgerctl struct data/fills --language rust --strings sym > fill.rs`,
	}, func(ctx context.Context, args []string) error {
		language, ok := structs.Languages[f.language]
		if !ok {
			return usagef("--language %s: use c or rust", f.language)
		}
		return a.withStream(ctx, args[0], func(s *store.Stream) error { return a.printStruct(ctx, s, language, f) })
	})
	cmd.Flags().StringVar(&f.language, "language", "c", "print for this `language`: c or rust")
	cmd.Flags().StringVar(&f.name, "name", "", "the `name` of the struct (from the stream's)")
	cmd.Flags().StringSliceVar(&f.strings, "strings", nil, "these `fields` also hold strings")
	a.addSchemaVersion(cmd)
	return cmd
}

func (a *app) printStruct(ctx context.Context, s *store.Stream, language structs.Language, f *structFlags) error {
	printed := structs.Struct{Name: f.name, Schema: s.Schema(), Strings: slices.Clone(f.strings)}
	if printed.Name == "" {
		printed.Name = language.NameFor(filepath.Base(s.Name()))
	}
	if err := language.CheckName(printed.Name); err != nil {
		return usagef("--name: %w", err)
	}
	for _, name := range f.strings {
		if m, ok := s.Schema().Member(name); !ok || m.Kind.IsID() || m.Scale != 0 {
			return usagef("--strings: %s has no field %q that can hold strings", a.stream, name)
		}
	}
	d, err := s.DictionaryOnDemand(ctx)
	if err != nil {
		return err
	}
	for _, m := range s.Schema().Members() {
		if d.Has(m.Name) {
			printed.Strings = append(printed.Strings, m.Name)
		}
	}
	_, err = io.WriteString(a.out, language.Print(printed))
	return err
}
