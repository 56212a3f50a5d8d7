package main

import (
	"testing"
	"time"
)

func TestDateWithoutMidnight(t *testing.T) {
	s := settings{date: "2026-09-06", tz: "America/Santiago", symbols: 1, batch: 1}
	if err := s.check(func(string) bool { return false }); err != nil || s.day.Format(time.DateOnly) != s.date {
		t.Errorf("the day is %v, %v", s.day, err)
	}
}
