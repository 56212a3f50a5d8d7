package snapshotlog

import (
	"math"
	"regexp"
)

// A replay has up to three consumers of its input. The one without a suffix holds what its snapshots need.
const (
	RollbackSuffix = ".rollback" // holds what the previous version needs
	ProgressSuffix = ".progress" // shows how far the state is, and holds nothing

	// HoldAll is the hold of the two that have one.
	HoldAll = math.MaxInt64

	nameMax = 64
)

var notInConsumerName = regexp.MustCompile(`[^\w.-]`)

// DefaultConsumer returns the name of the consumer of a replay into the stream or partition output.
func DefaultConsumer(output string) string {
	return "replay-" + notInConsumerName.ReplaceAllString(output, "-")
}

// WithSuffix returns the name of another consumer of the same replay.
func WithSuffix(name, suffix string) string {
	if suffix == "" {
		return name
	}
	return name[:min(len(name), nameMax-len(suffix))] + suffix
}
