package cli

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// urlPattern needs only one slash, because path cleaning removes the second. A drive letter does not match.
var urlPattern = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]+:/`)

// An argKind says which URLs an argument accepts.
type argKind int

const (
	localArg  argKind = iota // none
	streamArg                // those of a server
	otherArg                 // the argument is not a path, and the command parses it
)

// argKinds lists the commands with an argument that is not a local path. The last kind applies to
// all further arguments.
var argKinds = map[string][]argKind{
	"create": {streamArg}, "append": {streamArg}, "import": {streamArg, localArg}, "seal": {streamArg},
	"dump": {streamArg}, "get": {streamArg, otherArg}, "tail": {streamArg}, "query": {streamArg},
	"candles": {streamArg}, "levels": {streamArg}, "positions": {streamArg}, "book": {streamArg},
	"lifecycle": {streamArg}, "export": {streamArg}, "ls": {streamArg}, "stat": {streamArg},
	"consumers": {streamArg}, "alter": {streamArg}, "rm": {streamArg},
	"tier set": {localArg, otherArg}, "tier restore": {otherArg, localArg},
	"cluster status": {otherArg}, "cluster lead": {otherArg}, "cluster drain": {otherArg},
	"cluster remove": {otherArg}, "cluster members set": {otherArg}, "cluster upgrade": {otherArg},
	"completion": {otherArg}, "man": {otherArg},
}

// check returns an error for a URL that would otherwise be taken for a relative path.
func (k argKind) check(value string) error {
	switch {
	case k == otherArg || !urlPattern.MatchString(value) || k == streamArg && isRemote(value):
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

// guardPathFlags makes a pathValue of every flag whose help calls its value a file or a directory.
func guardPathFlags(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		switch value, _ := pflag.UnquoteUsage(f); {
		case f.Name == "like":
			f.Value = pathValue{f.Value, streamArg}
		case value == "file" || value == "dir" || value == "directory":
			f.Value = pathValue{f.Value, localArg}
		}
	})
	for _, sub := range cmd.Commands() {
		guardPathFlags(sub)
	}
}

const (
	noBacklog    = "a cluster does not delay appends for consumers"
	noPartitions = "a cluster has no partitions"
	noWriteAge   = "the nodes of a cluster have no common write time; use --max-age"
	notCreated   = "it applies to a new stream, and import creates none there"
)

// refusedOnServers and refusedOnPartitions give the reason why a flag cannot be carried out there.
var (
	refusedOnServers = map[string]string{
		"create --max-lag": noBacklog, "create --max-lag-wait": noBacklog,
		"create --partitions": noPartitions, "create --key": noPartitions, "create --max-write-age": noWriteAge,
		"alter --journals":      "the number of journals is fixed in a cluster",
		"alter --max-write-age": noWriteAge, "alter --partitions": noPartitions,
		"import --durability": notCreated,
	}
	refusedOnPartitions = map[string]string{"import --durability": notCreated}
)

// commandName returns a command's path without the program's name.
func commandName(cmd *cobra.Command) string {
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	return name
}

// checkLocations refuses arguments and flags that do not fit the location, before anything is changed.
func checkLocations(cmd *cobra.Command, args []string) (err error) {
	name := commandName(cmd)
	kind := localArg
	for i, arg := range args {
		if kinds := argKinds[name]; i < len(kinds) {
			kind = kinds[i]
		}
		if err := kind.check(arg); err != nil {
			return usagef("%s: %w", name, err)
		}
	}
	var refused map[string]string
	switch {
	case len(args) == 0:
	case isRemote(args[0]):
		refused = refusedOnServers
	case isPartitions(args[0]):
		refused = refusedOnPartitions
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if reason, ok := refused[name+" --"+f.Name]; ok && err == nil {
			err = usagef("--%s is not supported for %s: %s", f.Name, args[0], reason)
		}
	})
	return err
}
