package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/store"
)

// Groups of verbs in the help.
const (
	groupWrite   = "write"
	groupRead    = "read"
	groupAnalyse = "analyse"
	groupInspect = "inspect"
	groupKeep    = "keep"
	groupHelp    = "help"
)

func init() {
	cobra.EnableCommandSorting = false // verbs stand in the order in which they are used
}

// newRoot returns all commands. .ci/compat calls it by this name in every release.
func newRoot(a *app) *cobra.Command { return newRootFor(a, nil) }

// newRootFor returns the commands that args can reach. Building all of them takes as long as a small query, so it
// leaves the others out if args start with one that reads records.
func newRootFor(a *app, args []string) *cobra.Command {
	root := newBareRoot(a)
	add := func(group string, commands ...*cobra.Command) {
		for _, cmd := range commands {
			cmd.GroupID = group
			root.AddCommand(cmd)
		}
	}
	a.stale = &flagValue[time.Duration]{name: "duration", parse: units.ParseStaleness}
	a.version = flagValue[int]{name: "n", parse: parseCapacity}
	records := []*cobra.Command{newDump(a), newGet(a), newTail(a), newExport(a)}
	analyses := newQueries(a)
	reads := slices.Concat(records, analyses)
	a.addSchemaVersion(reads...)
	a.addStaleness(reads...)
	named := slices.IndexFunc(reads, func(c *cobra.Command) bool { return len(args) > 0 && c.Name() == args[0] })
	if named >= 0 {
		add(groupRead, reads[named])
		a.addZoneFlags(root)
		guardPathFlags(root)
		return root
	}
	add(groupWrite, newCreate(a), a.signs(newAppend(a)), a.signs(newImport(a)), a.signs(newSeal(a)))
	listings := []*cobra.Command{newLs(a), newStat(a), newSegments(a), newConsumers(a)}
	a.addStaleness(listings...)
	add(groupRead, records...)
	add(groupAnalyse, analyses...)
	add(groupInspect, append(listings, newInspect(a), newStruct(a))...)
	add(groupKeep, newVerify(a), newRepair(a), newBackup(a), newRestore(a), newMigrate(a), a.signs(newRetain(a)),
		newIndex(a), newCompact(a), a.signs(newAlter(a)), newTier(a), newEvidence(a), newSnapshots(a), newRm(a),
		newServe(a), newCluster(a), newBench(a))
	add(groupHelp, newCompletion(a), newMan(a))
	a.addZoneFlags(root)
	guardPathFlags(root)
	return root
}

// newBareRoot returns the root without its commands.
func newBareRoot(a *app) *cobra.Command {
	var showVersion bool
	root := &cobra.Command{
		Use:   "ledgerctl",
		Short: "Create, query and operate Ledger streams",
		Long: `ledgerctl creates, queries and operates streams: append-only sequences of
fixed-width records. Name a stream by its directory or, on a server, by
ledger://HOST:PORT/NAME or https://HOST:PORT/NAME.

Data goes to standard output, and messages go to standard error. Listings are
tables on a terminal and CSV in a pipe; --format overrides this.

Exit codes: 0 success, 1 failure, 2 usage error, 3 corruption found.
Tampering also exits with 3. reconcile exits with 4 if the streams differ.
A result that is incomplete exits with 5, unless --partial is given.`,
		Example: `  ledgerctl create data/fills --shape fill
  ledgerctl append data/fills < fills.csv
  ledgerctl import data/executions broker.log
  ledgerctl dump data/fills --since 2026-10-12T09:30:00Z --limit 10
  ledgerctl verify data/fills`,
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if showVersion { // not cobra's own, whose words only a template can change
				_, err := fmt.Fprintln(cmd.OutOrStdout(), cmd.Name(), version())
				return err
			}
			cmd.SetOut(a.errs)
			if err := cmd.Help(); err != nil {
				return err
			}
			return errUsageShown
		},
	}
	root.SetUsageFunc(printUsage)
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return flagError(err) })
	root.PersistentFlags().BoolVarP(&a.quiet, "quiet", "q", false,
		"print only errors on standard error")
	root.PersistentFlags().BoolVar(&a.noColor, "no-color", false,
		"disable colors, like the NO_COLOR variable")
	root.Flags().BoolVar(&showVersion, "version", false, "print the version")
	root.AddGroup(
		&cobra.Group{ID: groupWrite, Title: "Write:"},
		&cobra.Group{ID: groupRead, Title: "Read records:"},
		&cobra.Group{ID: groupAnalyse, Title: "Analyse:"},
		&cobra.Group{ID: groupInspect, Title: "Inspect:"},
		&cobra.Group{ID: groupKeep, Title: "Operate:"},
		&cobra.Group{ID: groupHelp, Title: "Help:"},
	)
	root.SetHelpCommand(newHelp())
	root.SetHelpCommandGroupID(groupHelp)
	root.CompletionOptions.DisableDefaultCmd = true
	return root
}

// flagError says of a number that can't be read what is wanted.
func flagError(err error) error {
	var number *strconv.NumError
	if !errors.As(err, &number) {
		return err
	}
	want := "want a whole number"
	switch {
	case number.Func == "ParseBool":
		want = "want true or false"
	case errors.Is(number.Err, strconv.ErrRange):
		want = "it is too large"
	case number.Func == "ParseFloat":
		want = "want a number"
	case number.Func == "ParseUint":
		want += " from 0"
	}
	return errors.New(wording.Replace(err, number.Error(), want))
}

// verb makes a command of its parts: RunE is wrapped so that errors before it
// are known as usage.
func (a *app) verb(cmd *cobra.Command, run func(ctx context.Context, args []string) error) *cobra.Command {
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		a.began = true
		a.noteRepeated(cmd)
		if runtime.GOOS == "windows" {
			expanded, err := expandWildcards(commandName(cmd), args)
			if err != nil {
				return err
			}
			args = expanded
		}
		if err := a.checkLocations(cmd, args); err != nil {
			return err
		}
		if err := fillWhere(cmd); err != nil {
			return err
		}
		run := a.withQuorum(cmd, run)
		if a.shared {
			return a.runSigning(cmd, args, run)
		}
		a.stores = map[string]*store.Store{}
		return cmp.Or(a.runSigning(cmd, args, run), a.closeStores())
	}
	cmd.DisableFlagsInUseLine = true
	cmd.Flags().SortFlags = false // related ones stand together
	return cmd
}

// streamVerb is verb for a command whose only argument is a stream's directory.
func (a *app) streamVerb(cmd *cobra.Command, run func(ctx context.Context, args []string) error) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction = a.oneStream, directories(true)
	return a.verb(cmd, run)
}

// newHelp is cobra's help command, but that an unknown topic is an error.
func newHelp() *cobra.Command {
	return &cobra.Command{
		Use:     "help [COMMAND]",
		Short:   "Show help for a command",
		Example: "  ledgerctl help append",
		ValidArgsFunction: func(cmd *cobra.Command, args []string, _ string) ([]string,
			cobra.ShellCompDirective) {
			var names []string
			for _, c := range cmd.Root().Commands() {
				if len(args) == 0 && c.IsAvailableCommand() {
					names = append(names, c.Name()+"\t"+c.Short)
				}
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			topic, rest, err := cmd.Root().Find(args)
			if err != nil || len(rest) > 0 {
				return fmt.Errorf("no help on %q", strings.Join(args, " "))
			}
			topic.InitDefaultHelpFlag()
			return topic.Help()
		},
	}
}

// version says what was built: Ledger's version, and the commit where the build knows it.
func version() string {
	settings := map[string]string{}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			settings[s.Key] = s.Value
		}
	}
	text := ledger.Version()
	if rev := settings["vcs.revision"]; rev != "" {
		text += " " + rev[:min(len(rev), 12)]
		if settings["vcs.modified"] == "true" {
			text += "+changes"
		}
	}
	return fmt.Sprintf("%s, %s %s/%s", text, runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
