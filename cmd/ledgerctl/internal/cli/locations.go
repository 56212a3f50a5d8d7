package cli

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// urlPattern needs only one slash, because path cleaning removes the second. A drive letter does not match.
var urlPattern = lazyregexp.New(`^[A-Za-z][A-Za-z0-9+.-]+:/`)

// An argKind says which URLs an argument accepts.
type argKind int

const (
	localArg  argKind = iota // none
	streamArg                // those of a server
	otherArg                 // the argument is not a path, and the command parses it
)

// argKinds gives the kinds of a command's arguments; the last applies to all further ones. Without
// an entry, a reading command takes streams, and any other takes local paths.
var argKinds = map[string][]argKind{
	"create": {streamArg}, "append": {streamArg, localArg}, "import": {streamArg, localArg}, "seal": {streamArg},
	"compact": {streamArg}, "export": {streamArg, localArg},
	"get": {streamArg, otherArg}, "inspect": {localArg}, "alter": {streamArg}, "rm": {streamArg},
	"retain": {streamArg}, "verify": {streamArg},

	"evidence init": {streamArg}, "evidence checkpoint": {streamArg}, "evidence prove": {streamArg, otherArg},
	"evidence status": {streamArg}, "evidence log": {streamArg}, "evidence new-generation": {streamArg},

	"snapshots list": {streamArg}, "snapshots read": {streamArg, otherArg}, "snapshots discard": {streamArg, otherArg},

	"tier set": {localArg, otherArg}, "tier restore": {otherArg, localArg}, "restore": {otherArg},
	"cluster status": {otherArg}, "cluster lead": {otherArg}, "cluster drain": {otherArg},
	"cluster remove": {otherArg}, "cluster members set": {otherArg}, "cluster upgrade": {otherArg},
	"completion": {otherArg}, "man": {otherArg},
}

// kindOfArg returns the kind of a command's argument at a position.
func kindOfArg(cmd *cobra.Command, position int) argKind {
	if kinds := argKinds[commandName(cmd)]; len(kinds) > 0 {
		return kinds[min(position, len(kinds)-1)]
	}
	if isReading(cmd) {
		return streamArg
	}
	return localArg
}

func isReading(cmd *cobra.Command) bool {
	return cmd.GroupID == groupRead || cmd.GroupID == groupAnalyse || cmd.GroupID == groupInspect
}

// check returns an error for a URL that would otherwise be taken for a relative path.
func (k argKind) check(value string) error {
	switch {
	case k == otherArg || !urlPattern.MatchString(value) || k == streamArg && connect.IsRemote(value):
		return nil
	case k == streamArg:
		return fmt.Errorf("%s is an unsupported URL: give a local directory, ledger://HOST:PORT/NAME "+
			"or https://HOST:PORT/NAME", value)
	}
	return fmt.Errorf("%s is a URL, but a local path is required", value)
}

// A pathValue is a flag that refuses URLs, also from the environment or a configuration file.
type pathValue struct {
	pflag.Value
	kind argKind
}

// Set implements pflag.Value.
func (v pathValue) Set(text string) error {
	if err := v.kind.check(text); err != nil {
		return err
	}
	return v.Value.Set(text)
}

// guardPathFlags makes a pathValue of every flag whose help calls its value a file or a directory, and a
// listValue of every string that it calls a list.
func guardPathFlags(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		switch value, _ := pflag.UnquoteUsage(f); {
		case f.Name == "like", f.Name == "marks":
			f.Value = pathValue{f.Value, streamArg}
		case f.Value.Type() == "string" && slices.Contains([]string{"fields", "names", "addresses", "list"}, value):
			f.Value = listValue{f.Value}
		case value == "file" || value == "dir" || value == "directory":
			f.Value = pathValue{f.Value, localArg}
			if f.DefValue == "[]" { // pflag no longer recognizes the empty list, and would print it in the help
				f.DefValue = ""
			}
		}
	})
	for _, sub := range cmd.Commands() {
		guardPathFlags(sub)
	}
}

// onServerInstead says what to run in place of a command that needs the files.
var onServerInstead = map[string]string{
	"backup":   "; for a cluster run ledgerctl cluster backup on a node, or take the records with ledgerctl export",
	"inspect":  "; ledgerctl segments and ledgerctl verify accept a URL",
	"evidence": "; to rotate a server's key, restart it with --evidence-key NEW,OLD",
	"repair":   " with the server stopped; ledgerctl verify accepts a URL",
	"tier":     ", such as data/fills; for a cluster, on any running node",
}

// commandName returns a command's path without the program's name.
func commandName(cmd *cobra.Command) string {
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	return name
}

// checkLocations refuses URLs where a command needs files, before anything is changed. For such a
// command it replaces a partition's name by its directory.
func (a *app) checkLocations(cmd *cobra.Command, args []string) error {
	name := commandName(cmd)
	for i, arg := range args {
		kind := kindOfArg(cmd, i)
		if err := kind.check(arg); err != nil && connect.IsRemote(arg) && i == 0 {
			verb, _, _ := strings.Cut(name, " ")
			return usagef("%s: %w: run it on the server's directory%s", name, err, onServerInstead[verb])
		} else if err != nil {
			return usagef("%s: %w", name, err)
		}
		if kind == streamArg && isSegmentFile(arg) {
			return fmt.Errorf("%s is a segment file: give its stream, %s, or examine it with ledgerctl inspect %[1]s",
				arg, streamAbove(arg))
		}
		if i == 0 && isFile(arg) {
			if err := fileAsFirstArgument(name, args); err != nil {
				return err
			}
		}
		if kind == localArg && i == 0 {
			args[i] = partitionDir(arg)
		}
	}
	if a.stale.set() && !slices.ContainsFunc(args, connect.IsRemote) {
		return usagef("--max-staleness applies only to a cluster, and %s is local", cmp.Or(a.stream, "this"))
	}
	return nil
}

func isSegmentFile(path string) bool {
	if filepath.Ext(path) != ".seg" {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// streamAbove names the stream that a segment file belongs to. An exported one has none.
func streamAbove(path string) string {
	if _, err := stream.ReadInfo(filepath.Dir(path)); err == nil {
		return filepath.Dir(path)
	}
	return "which is a directory"
}
