package main

import "testing"

func TestCheckDirs(t *testing.T) {
	for arg, refused := range map[string]bool{"--remainder": true, "ledger://127.0.0.1/fills": true, "fills@1": false} {
		if err := checkDirs([]string{t.TempDir(), arg}); (err != nil) != refused {
			t.Errorf("%s: %v", arg, err)
		}
	}
}
