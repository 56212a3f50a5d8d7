package tidy

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestErrorNumbersArePortable: Windows returns none of the POSIX numbers, and interrupts no call.
func TestErrorNumbersArePortable(t *testing.T) {
	table, err := os.ReadFile("../../base/errno/native_windows.go")
	if err != nil {
		t.Fatal(err)
	}
	exempt := regexp.MustCompile(`_(test|unix|linux|darwin|windows)\.go$|^internal/testkit/`)
	use := regexp.MustCompile(`(errno\.Is\([^,]*, )?(syscall\.E[A-Z]+)\b`)
	sources(t, func(path string, content []byte) {
		if exempt.MatchString(path) || !strings.Contains(string(content), "syscall.E") {
			return
		}
		for _, m := range use.FindAllStringSubmatch(string(content), -1) {
			portable := m[1] != "" && strings.Contains(string(table), m[2]+":")
			if !portable && m[2] != "syscall.EINTR" {
				t.Errorf("%s: test %s with errno.Is, and list its numbers for Windows there", path, m[2])
			}
		}
	})
}
