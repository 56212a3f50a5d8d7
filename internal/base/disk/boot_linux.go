//go:build !portable

package disk

import (
	"encoding/hex"
	"os"
	"strings"
	"sync"
)

var bootID = sync.OnceValue(func() (id [16]byte) {
	b, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return id
	}
	raw, err := hex.DecodeString(strings.ReplaceAll(strings.TrimSpace(string(b)), "-", ""))
	if err != nil || len(raw) != len(id) {
		return id
	}
	return [16]byte(raw)
})

func (osFS) bootID() [16]byte { return bootID() }
