package metafile

import (
	"fmt"
	"strconv"
	"strings"
)

// KeysVersion is the newest version of KeysFile.
const KeysVersion = 2

const keyRunSuffix = ".keys"

// KeyRunName returns the name of a run of saved keys.
func KeyRunName(id uint64) string { return fmt.Sprintf("%020d%s", id, keyRunSuffix) }

// IsKeyRun reports whether a name is a result of KeyRunName.
func IsKeyRun(name string) bool {
	digits, ok := strings.CutSuffix(name, keyRunSuffix)
	if !ok {
		return false
	}
	id, err := strconv.ParseUint(digits, 10, 64)
	return err == nil && KeyRunName(id) == name
}
