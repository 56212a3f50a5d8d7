package disk

import (
	"errors"
	"strings"
	"syscall"
	"testing"
)

// TestSayLimit: who runs out of mappings hears which setting it is, and errors.Is goes on working.
func TestSayLimit(t *testing.T) {
	if err := sayLimit(syscall.ENOMEM); !errors.Is(err, syscall.ENOMEM) || !strings.Contains(err.Error(), "vm.max_map_count") {
		t.Errorf("too many mappings: %v", err)
	}
	if err := sayLimit(syscall.EACCES); err != syscall.EACCES {
		t.Errorf("another error: %v", err)
	}
}
