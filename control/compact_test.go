//go:build linux || darwin || freebsd

package control_test

import (
	"testing"

	"example.com/ledger/control"
	"example.com/ledger/internal/testkit/compacttest"
	"example.com/ledger/stream"
)

func TestCompactThroughTheSocket(t *testing.T) {
	dir := compacttest.Create(t)
	w, err := stream.Open(dir, stream.OpenOptions{Control: control.Serve})
	compacttest.Check(t, err)
	defer func() { compacttest.Check(t, w.Close()) }()
	_, _, err = w.Append(make([]byte, 2*compacttest.Capacity*w.Schema().Width()))
	compacttest.Check(t, err)
	s, err := control.Open(t.Context(), dir, stream.OpenOptions{})
	compacttest.Check(t, err)
	report, err := s.Compact(t.Context())
	if err != nil || s.Here() != nil || report.Removed != compacttest.Capacity-1 || report.Base.Records != 1 {
		t.Errorf("%+v, %v", report, err)
	}
}
