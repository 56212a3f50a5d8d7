package partition

import "fmt"

// Dirs returns the directories of the partitions in dir, each that of a stream.
func Dirs(dir string) ([]string, error) {
	set, err := readSettings(dir)
	if err != nil {
		return nil, fmt.Errorf("ledger: partitions of %s: %w", dir, err)
	}
	dirs := make([]string, set.Partitions)
	for i := range dirs {
		dirs[i] = Dir(dir, i)
	}
	return dirs, nil
}
