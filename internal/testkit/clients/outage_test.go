//go:build unix

package clients

import (
	"strings"
	"time"
)

// outageWithinStep begins an outage when a consumer has its records, and asks for their strings.
func outageWithinStep(s *suite) {
	const timeout = 2 * time.Second
	st := s.server()
	st.add(order(0, "ACME"))
	a := s.start()
	a.ok("connect", st.location, adminToken, milliseconds(timeout), "")
	reader := a.open("consume", a.orders(), "risk")
	a.reads(reader, 0, order(0, "ACME"))

	st.proxy.set(faults{downAtStrings: true})
	st.add(order(1, "BOLT"))
	a.write("next", reader)
	st.proxy.await("the request for strings", func() bool { return st.proxy.faults.refuse })
	time.Sleep(timeout * 3 / 2)
	st.proxy.set(faults{})
	r := a.response()
	if strings.Contains(r.String(), "gave up") { // the call may end, but not the reader
		r = a.ask("next", reader)
	}
	a.expect(r, "ok")
	s.same(r.rows, numbered(1, []record{order(1, "BOLT")}))
}
