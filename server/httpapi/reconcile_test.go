package httpapi

import (
	"net/http"
	"testing"
)

func TestReconcileNeedsBothStreams(t *testing.T) {
	a, grant := serveAsDesk(t)
	grant("read trades")
	for right, want := range map[string]int{"trades": http.StatusOK, "other": http.StatusForbidden} {
		if res := a.do(http.MethodGet, tradesURL+"/reconcile?key=seq&right="+right, ""); res.StatusCode != want {
			t.Errorf("%s: got %s, want %d", right, res.Status, want)
		}
	}
}

func TestReconcileRefusesRepeatedKey(t *testing.T) {
	a, grant := serveAsDesk(t)
	grant("read trades")
	if res := a.do(http.MethodGet, tradesURL+"/reconcile?key=ts,ts&right=trades", ""); res.StatusCode != 400 {
		t.Errorf("got %s", res.Status)
	}
}
