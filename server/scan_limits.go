package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/report"
	"example.com/ledger/wire"
)

// Limits of one scan or query.
const (
	scanTimeout     = 30 * time.Second
	expressionMax   = 4 << 10 // bytes, without the values of lists
	conditionMax    = 1 << 20 // bytes, with them
	expressionDepth = 32      // of brackets
	// asideTime is how long a scan keeps its slot while it waits for a bucket.
	asideTime = 250 * time.Millisecond
)

// Errors of scans and queries that exceed a server's limits.
var (
	// ErrScanTime means that a query, or one page of a scan, took too long.
	ErrScanTime = fmt.Errorf("the scan took more than %v: ask for a shorter range, or try again in a few minutes",
		scanTimeout)
	// ErrScanQueue means that too many scans are waiting. It wraps wire.ErrOverloaded.
	ErrScanQueue = fmt.Errorf("%w: too many scans are waiting already", wire.ErrOverloaded)
	// ErrExpression means that an argument is too long or too deeply nested.
	ErrExpression = errors.New("the server's limit is exceeded")
)

// admission returns the report.Admit of one request. Only a new request is refused when the queue
// is full. A follower is not, because many of them wake at once.
func (j *jobs) admission(who string, running bool) report.Admit {
	follows := running
	return func(ctx context.Context) (context.Context, int, func(), error) {
		w, err := j.enter(ctx, who, running)
		if running = true; err != nil {
			return nil, 0, nil, cmp.Or(context.Cause(ctx), err)
		}
		ctx, cancel := context.WithTimeoutCause(ctx, cmp.Or(j.timeLimit, scanTimeout), ErrScanTime)
		ctx, refuse := context.WithCancelCause(ctx)
		ctx = wait.OnStall(ctx, asideTime, func() func() {
			if j.stepAside(w) > jobsAside && !follows {
				refuse(ErrScanQueue)
			}
			return func() { j.stepBack(w) }
		})
		ctx, workers := j.idle.lend(ctx, j.share)
		return ctx, workers, func() {
			refuse(nil)
			cancel()
			j.end(w)
		}, nil
	}
}

func checkExpression(name, text string) error {
	if strings.HasSuffix(name, "where") && strings.Contains(text, "[") {
		if len(text) > conditionMax {
			return fmt.Errorf("%w: %s has more than %d bytes", ErrExpression, name, conditionMax)
		}
		text = syntax.WithoutLists(text)
	}
	if len(text) > expressionMax {
		return fmt.Errorf("%w: %s has more than %d bytes", ErrExpression, name, expressionMax)
	}
	depth, most := 0, 0
	for _, r := range text {
		switch r {
		case '(':
			depth++
		case ')':
			depth--
		}
		most = max(most, depth)
	}
	if most > expressionDepth || strings.Count(text, "!")+strings.Count(text, "not ") > expressionDepth*4 {
		return fmt.Errorf("%w: %s has brackets deeper than %d", ErrExpression, name, expressionDepth)
	}
	return nil
}
