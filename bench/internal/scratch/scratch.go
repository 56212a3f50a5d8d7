// Package scratch keeps the files of a running benchmark where git ignores them, because a run that is killed leaves
// them behind.
package scratch

import "os"

// Parent is the default place, for a benchmark that runs in the directory bench.
const Parent = "data"

// Dir makes a new directory in parent, which need not exist yet.
func Dir(parent, prefix string) (string, error) {
	if err := os.MkdirAll(parent, 0o750); err != nil {
		return "", err
	}
	return os.MkdirTemp(parent, prefix)
}
