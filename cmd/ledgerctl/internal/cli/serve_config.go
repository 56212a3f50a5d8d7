package cli

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"example.com/ledger/internal/text/textio"
)

// configure sets the flags that weren't given from the environment, and those that it
// doesn't have from a file of settings, if there is one.
func configure(flags *pflag.FlagSet, path string) error {
	file, err := readSettings(path)
	if err != nil {
		return err
	}
	flags.VisitAll(func(f *pflag.Flag) {
		switch f.Name {
		case "help", "config", "check", "private", "quiet", "no-color":
			return
		}
		text, found := file[f.Name]
		delete(file, f.Name)
		from := path
		variable := "LEDGER_" + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))
		if v, ok := os.LookupEnv(variable); ok {
			text, found, from = v, true, variable
		}
		if err != nil || !found || f.Changed {
			return
		}
		if serr := flags.Set(f.Name, text); serr != nil {
			err = fmt.Errorf("%s: %w", from, flagError(serr))
		}
	})
	for name := range file {
		if err == nil {
			err = fmt.Errorf("%s: there is no setting %q", path, name)
		}
	}
	return err
}

// readSettings reads lines of the form NAME = VALUE. Empty lines and comments are skipped.
func readSettings(path string) (map[string]string, error) {
	if path == "" {
		return nil, nil
	}
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	settings := make(map[string]string)
	lines, err := textio.ConfigLines(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	for i, line := range lines {
		if line == "" {
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		name = strings.TrimSpace(name)
		if _, twice := settings[name]; !ok || twice {
			return nil, fmt.Errorf("%s:%d: want NAME = VALUE, each name once", path, i+1)
		}
		settings[name] = strings.TrimSpace(value)
	}
	return settings, nil
}
