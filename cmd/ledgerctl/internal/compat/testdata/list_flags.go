package cli

import (
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// .ci/compat overlays this file on package cli, in the release and in the working tree,
// because the help shows neither the types of flags nor hidden ones.
func init() {
	if len(os.Args) == 2 && os.Args[1] == "list-flags" {
		printCommandTree(newRoot(&app{}), "ledgerctl")
		os.Exit(0)
	}
}

// helpDefault matches a numeric default that only the help states, such as "(300ms)".
var helpDefault = regexp.MustCompile(`\((?:default:? )?(\d\w*)\)$`)

func printCommandTree(cmd *cobra.Command, path string) {
	fmt.Println(path)
	list := func(f *pflag.Flag) {
		if f.Value.Type() == "stringSlice" { // only pflag's own lists print their default in brackets
			f.DefValue = strings.Trim(f.DefValue, "[]")
		}
		fmt.Printf("%s --%s: type %s, default %q, without a value %q\n",
			path, f.Name, f.Value.Type(), f.DefValue, f.NoOptDefVal)
		if f.Shorthand != "" {
			fmt.Printf("%s --%s: shorthand -%s\n", path, f.Name, f.Shorthand)
		}
		if m := helpDefault.FindStringSubmatch(f.Usage); m != nil {
			fmt.Printf("%s --%s: documented default %s\n", path, f.Name, m[1])
		}
	}
	cmd.LocalFlags().VisitAll(list)
	cmd.InheritedFlags().VisitAll(list)
	for _, sub := range cmd.Commands() {
		for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
			printCommandTree(sub, path+" "+name)
		}
	}
}
