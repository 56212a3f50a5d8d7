package cli

import (
	"context"
	"fmt"
	"os"

	"example.com/ledger/evidence"
)

// openAnchor returns the anchor that a value of --anchor names.
func openAnchor(_ context.Context, location string) (evidence.Anchor, error) {
	if urlPattern.MatchString(location) {
		return nil, usagef("%s is an unsupported URL: give a directory, or use --anchor-cmd", location)
	}
	if info, err := os.Stat(location); err != nil {
		return nil, err
	} else if !info.IsDir() {
		return nil, fmt.Errorf("%s is not a directory", location)
	}
	return evidence.DirAnchor(location), nil
}
