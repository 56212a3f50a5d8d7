package units

import "errors"

// ParseMemory reads the size of a memory budget.
func ParseMemory(text string) (int64, error) {
	size, err := ParseSize(text)
	if err == nil && size < 1<<20 {
		return 0, errors.New("want at least 1MiB")
	}
	return size, err
}
