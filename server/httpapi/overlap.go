package httpapi

import "bytes"

// A pageSender sends a page of a long response while the next page is scanned and formatted. At most one page is on its
// way, so a slow client still holds the scan back. The zero value is ready.
type pageSender struct {
	page   bytes.Buffer
	result chan error // of the page that is on its way; nil if there is none
}

// start takes the call's buffer, and sends that on another goroutine. The response must have begun, and nothing may
// touch its ResponseWriter until wait has returned.
func (s *pageSender) start(c *call) error {
	if err := s.wait(); err != nil {
		return err
	}
	if err := c.checkReader(); err != nil {
		return err
	}
	s.page.Reset()
	s.page, c.buf = c.buf, s.page
	result := make(chan error, 1)
	s.result = result
	go func() { result <- c.writeOut(s.page.Bytes()) }()
	return nil
}

// wait returns when no page is on its way.
func (s *pageSender) wait() error {
	if s.result == nil {
		return nil
	}
	err := <-s.result
	s.result = nil
	return err
}
