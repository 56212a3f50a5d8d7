package cli

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/report"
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

// A builder makes one of the root's commands.
type builder struct {
	group, name string
	build       func(*app) *cobra.Command
}

// builders returns the root's commands in the order of the help.
func builders() []builder {
	signing := func(build func(*app) *cobra.Command) func(*app) *cobra.Command {
		return func(a *app) *cobra.Command { return a.signs(build(a)) }
	}
	listing := func(build func(*app) *cobra.Command) func(*app) *cobra.Command {
		return func(a *app) *cobra.Command {
			cmd := build(a)
			a.addStaleness(cmd)
			return cmd
		}
	}
	reading := func(build func(*app) *cobra.Command) func(*app) *cobra.Command {
		return listing(func(a *app) *cobra.Command {
			cmd := build(a)
			a.addSchemaVersion(cmd)
			return cmd
		})
	}
	all := []builder{
		{groupWrite, "create", newCreate},
		{groupWrite, "append", signing(newAppend)},
		{groupWrite, "import", signing(newImport)},
		{groupWrite, "seal", signing(newSeal)},
		{groupRead, "dump", reading(newDump)},
		{groupRead, "get", reading(newGet)},
		{groupRead, "tail", reading(newTail)},
		{groupRead, "export", reading(newExport)},
	}
	for _, d := range report.Definitions() {
		all = append(all, builder{groupAnalyse, d.Name, reading(func(a *app) *cobra.Command { return newQuery(a, d) })})
	}
	return append(all, []builder{
		{groupInspect, "ls", listing(newLs)},
		{groupInspect, "stat", listing(newStat)},
		{groupInspect, "segments", listing(newSegments)},
		{groupInspect, "consumers", listing(newConsumers)},
		{groupInspect, "inspect", newInspect},
		{groupInspect, "struct", newStruct},
		{groupKeep, "verify", newVerify},
		{groupKeep, "repair", newRepair},
		{groupKeep, "backup", newBackup},
		{groupKeep, "restore", newRestore},
		{groupKeep, "migrate", newMigrate},
		{groupKeep, "retain", signing(newRetain)},
		{groupKeep, "index", newIndex},
		{groupKeep, "compact", newCompact},
		{groupKeep, "alter", signing(newAlter)},
		{groupKeep, "tier", newTier},
		{groupKeep, "evidence", newEvidence},
		{groupKeep, "snapshots", newSnapshots},
		{groupKeep, "rm", newRm},
		{groupKeep, "serve", newServe},
		{groupKeep, "cluster", newCluster},
		{groupKeep, "bench", newBench},
		{groupHelp, "completion", newCompletion},
		{groupHelp, "man", newMan},
	}...)
}

// buildersFor returns the commands that args can reach. Those of groupHelp describe all others.
func buildersFor(args []string) []builder {
	if slices.Equal(args, []string{"--version"}) {
		return nil
	}
	all := builders()
	named := slices.IndexFunc(all, func(b builder) bool { return len(args) > 0 && b.name == args[0] })
	if named < 0 || all[named].group == groupHelp {
		return all
	}
	return all[named : named+1]
}

// newRootFor leaves out the commands that args cannot reach, because building all takes as long as a small query.
func newRootFor(a *app, args []string) *cobra.Command {
	root := newBareRoot(a)
	a.stale = &flagValue[time.Duration]{name: "duration", parse: units.ParseStaleness}
	a.version = flagValue[int]{name: "n", parse: parseCapacity}
	for _, b := range buildersFor(args) {
		cmd := b.build(a)
		cmd.GroupID = b.group
		root.AddCommand(cmd)
	}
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
		Example: `  ledgerctl import data/fills fills.csv
  ledgerctl dump data/fills --since 2026-10-12T09:30:00Z --limit 10
  ledgerctl query data/fills --select 'vwap(px,qty)' --by sym
  ledgerctl positions data/fills
  ledgerctl verify data/fills`,
		SilenceErrors:      true,
		DisableSuggestions: true, // unknownCommand makes them
		SilenceUsage:       true,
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
	root.SetHelpFunc(a.printHelp)
	root.SetFlagErrorFunc(a.adviseOnFlag)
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
