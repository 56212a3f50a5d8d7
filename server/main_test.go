package server

import (
	"testing"

	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/internal/testkit/storetest"
)

func TestMain(m *testing.M) {
	raftfiles.UseSmall()
	storetest.SetProcessCredentials()
	m.Run()
}
