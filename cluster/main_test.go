package cluster

import (
	"testing"

	"example.com/ledger/internal/testkit/storetest"
)

func TestMain(m *testing.M) {
	storetest.SetProcessCredentials()
	m.Run()
}
