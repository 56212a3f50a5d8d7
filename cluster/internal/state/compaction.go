package state

import (
	"encoding/json"
	"fmt"
	"slices"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/compaction"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// ErrPassOutdated is the outcome of a command that was prepared before another pass started or ended.
var ErrPassOutdated = disk.Sentinel("state: another compaction pass has intervened; retry", stream.ErrBusy)

// A Pass is the body of command.Compact. It replaces the pass in progress.
type Pass struct {
	compaction.Plan
	// Leader proposed the pass. It does not end before that node has reported, so that the leader never
	// stops applying entries to build the file.
	Leader uint64 `json:"leader"`
}

// Built is the body of command.Compacted.
type Built struct {
	Node uint64            `json:"node"`
	Pass uint64            `json:"pass"` // Passes.Started at the time
	Base compaction.BaseID `json:"base"`
}

// Passes is what the log says about a stream's compaction.
type Passes struct {
	Base    compaction.BaseID `json:"base,omitzero"` // the newest that a quorum has built
	Started uint64            `json:"started,omitempty"`
	// Last is the pass that was started last, at the clock At. It is in progress if Running is set.
	Last    Pass    `json:"last,omitzero"`
	At      int64   `json:"at,omitempty"`
	Running bool    `json:"running,omitempty"`
	Reports []Built `json:"reports,omitempty"`
}

// Reported reports whether a node has built the base of the pass in progress.
func (p Passes) Reported(node uint64) bool {
	return slices.ContainsFunc(p.Reports, func(b Built) bool { return b.Node == node })
}

func (s *Stream) startPass(clock int64, body []byte) Outcome {
	var p Pass
	if err := json.Unmarshal(body, &p); err != nil {
		return Outcome{Err: fmt.Errorf("%w: %w", command.ErrMalformed, err)}
	}
	switch {
	case s.Compaction.IsZero():
		return Outcome{Err: stream.ErrNotCompacted}
	case p.After != s.Passes.Base:
		return Outcome{Err: ErrPassOutdated}
	case p.Horizon <= s.First || p.Horizon < p.After.Horizon || p.Horizon >= s.Next || p.Expired > p.After.Horizon:
		return Outcome{Err: fmt.Errorf("%w: the horizon %d", stream.ErrRange, p.Horizon)}
	case s.holds(p.Plan):
		return Outcome{Err: ErrHeld}
	}
	s.Passes = Passes{Base: p.After, Started: s.Passes.Started + 1, Last: p, At: clock, Running: true}
	return Outcome{First: s.Passes.Started}
}

// holds reports whether a consumer holds segments that a pass would merge.
func (s *Stream) holds(p compaction.Plan) bool {
	return p.Horizon > p.After.Horizon && p.Horizon > s.Kept(false)
}

// reportPass counts one node's result. Unless that completes the pass, the outcome is Again: no file changes.
func (s *Stream) reportPass(m Members, body []byte) Outcome {
	var b Built
	if err := json.Unmarshal(body, &b); err != nil {
		return Outcome{Err: fmt.Errorf("%w: %w", command.ErrMalformed, err)}
	}
	p := &s.Passes
	if _, member := m.Find(b.Node); !member || !p.Running || b.Pass != p.Started || p.Reported(b.Node) {
		return Outcome{Again: true}
	}
	if b.Base.Horizon != p.Last.Horizon || !p.Base.Before(b.Base) {
		return Outcome{Err: fmt.Errorf("%w: the horizon %d", stream.ErrRange, b.Base.Horizon)}
	}
	p.Reports = append(slices.Clip(p.Reports), b)
	agreed, ok := p.agreed(m.Conf.Voters)
	if !ok || !p.Reported(p.Last.Leader) {
		return Outcome{Again: true}
	}
	if p.Running, p.Reports = false, nil; s.holds(p.Last.Plan) { // since the pass started
		return Outcome{Again: true}
	}
	p.Base = agreed
	s.drop(0, agreed.Horizon)
	return Outcome{}
}

func (p Passes) agreed(voters []uint64) (compaction.BaseID, bool) {
	votes := map[compaction.BaseID]int{}
	for _, b := range p.Reports {
		if !slices.Contains(voters, b.Node) {
			continue
		}
		if votes[b.Base]++; votes[b.Base] > len(voters)/2 {
			return b.Base, true
		}
	}
	return compaction.BaseID{}, false
}

// refuseOnCompacted returns the reason why a command cannot apply to a compacted stream.
func (s *Stream) refuseOnCompacted(c command.Command) error {
	if s.Compaction.IsZero() {
		return nil
	}
	var keep retention.Policy
	var tier NewTier
	switch c.Kind {
	case command.GrowSet:
		return partition.ErrGrowCompacted
	case command.Drop:
		keep.KeepRecords = 1 // any rule
	case command.Policy:
		_ = json.Unmarshal(c.Body, &keep) // the command itself reports a malformed body
	case command.SetTier:
		_ = json.Unmarshal(c.Body, &tier) // likewise
	}
	return s.Compaction.CheckSettings(keep, tier.Settings)
}
