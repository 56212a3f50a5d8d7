package httpapi

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
)

// A stalledClient blocks the first write of a response until resume is closed.
type stalledClient struct {
	*httptest.ResponseRecorder
	stalled func()
	resume  chan struct{}
}

func (c stalledClient) Write(p []byte) (int, error) {
	c.stalled()
	<-c.resume
	return len(p), nil
}

func TestStalledDownloadsAreLimited(t *testing.T) {
	a, resume := newAPI(t, 3), make(chan struct{})
	paths := []string{tradesURL + "/records", tradesURL + "/query"}
	var requests sync.WaitGroup
	for i := range downloadsByPrincipal {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, a.url+paths[i%2], nil)
		r.Header.Set("Authorization", "Bearer "+token)
		stalled := make(chan struct{})
		client := stalledClient{httptest.NewRecorder(), sync.OnceFunc(func() { close(stalled) }), resume}
		requests.Go(func() { a.h.ServeHTTP(client, r) })
		<-stalled
	}
	for _, path := range paths {
		a.refused(http.StatusTooManyRequests, "too_many_downloads", http.MethodGet, path, "")
	}
	a.get(tradesURL + "/segments")
	if err := a.h.sending.admit("another"); err != nil {
		t.Errorf("another principal is refused: %v", err)
	}
	close(resume)
	requests.Wait()
	if left := &a.h.sending; left.all != 0 || len(left.by) != 0 {
		t.Errorf("%d downloads are still counted: %v", left.all, left.by)
	}
	a.h.sending.add("another", downloadsMax)
	a.refused(http.StatusTooManyRequests, "too_many_downloads", http.MethodGet, paths[0], "")
}
