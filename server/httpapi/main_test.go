package httpapi

import (
	"testing"

	"example.com/ledger/internal/base/raftfiles"
)

func TestMain(m *testing.M) {
	raftfiles.UseSmall()
	m.Run()
}
