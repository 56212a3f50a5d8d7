package core

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
)

// A Config is what a node is told. Sizes are in bytes. Zero values but for ID are defaults.
type Config struct {
	ID             uint64 // never 0, never used again
	ElectionTicks  int    // without a leader for this long, or up to twice, a node campaigns; 10
	HeartbeatTicks int    // 1

	MessageBytes     uint64 // of entries in one message; 1 MiB
	InflightMessages int    // to one node, not yet answered; 256
	InflightBytes    uint64 // 16 MiB
	UncommittedBytes uint64 // proposals beyond are ErrBusy; 64 MiB
	ApplyBytes       uint64 // of entries being applied; 16 MiB

	KeepEntries uint64 // that are in the checkpoint, for followers that lag; 4,096
	KeepBytes   uint64 // that these have at most; 256 MiB
	CutEntries  uint64 // cut the log this many at a time; 1,024

	// Down reports whether a node's process is known not to run, so that a probation need not wait for it. Step
	// calls it. With nil, every node may be running.
	Down func(node uint64) bool

	// NoProbation is for the simulator, from which a probation hides faults that show only just after a restart.
	NoProbation bool

	Logger func(level, message string) // what raft has to say; nil discards
}

func (c Config) withDefaults() Config {
	def(&c.ElectionTicks, 10)
	def(&c.HeartbeatTicks, 1)
	def(&c.MessageBytes, 1<<20)
	def(&c.InflightMessages, 256)
	def(&c.InflightBytes, 16<<20)
	def(&c.UncommittedBytes, 64<<20)
	def(&c.ApplyBytes, 16<<20)
	def(&c.KeepEntries, 4096)
	def(&c.KeepBytes, 256<<20)
	def(&c.CutEntries, 1024)
	return c
}

func def[T int | uint64](v *T, d T) {
	if *v == 0 {
		*v = d
	}
}

func (c Config) validate() error {
	switch {
	case c.ID == 0 || raft.IsLocalMsgTarget(c.ID):
		return fmt.Errorf("core: %d is no node's id", c.ID)
	case c.ElectionTicks <= c.HeartbeatTicks || c.HeartbeatTicks < 1:
		return errors.New("core: an election takes more ticks than a heartbeat")
	case c.InflightBytes < c.MessageBytes:
		return errors.New("core: a message is larger than what may be in flight")
	}
	return nil
}

func (c Config) raft(s raft.Storage) *raft.Config {
	return &raft.Config{
		ID: c.ID, ElectionTick: c.ElectionTicks, HeartbeatTick: c.HeartbeatTicks,
		Storage: s, Applied: s.(*storage).checkpoint.Index,
		AsyncStorageWrites: true, CheckQuorum: true, PreVote: true, StepDownOnRemoval: true,
		DisableProposalForwarding: true, // a proposal ends with its term
		MaxSizePerMsg:             c.MessageBytes,
		MaxCommittedSizePerReady:  c.ApplyBytes,
		MaxUncommittedEntriesSize: c.UncommittedBytes,
		MaxInflightMsgs:           c.InflightMessages,
		MaxInflightBytes:          c.InflightBytes,
		Logger:                    logger{c.Logger},
	}
}

// A raftPanic is what raft gives up with.
type raftPanic string

// A logger passes on what raft has to say.
type logger struct{ log func(level, message string) }

func (l logger) say(level, s string) {
	if l.log != nil {
		l.log(level, s)
	}
}

func (l logger) Debug(...any)                {}
func (l logger) Debugf(string, ...any)       {}
func (l logger) Info(v ...any)               { l.say("info", fmt.Sprint(v...)) }
func (l logger) Infof(f string, v ...any)    { l.say("info", fmt.Sprintf(f, v...)) }
func (l logger) Warning(v ...any)            { l.say("warn", fmt.Sprint(v...)) }
func (l logger) Warningf(f string, v ...any) { l.say("warn", fmt.Sprintf(f, v...)) }
func (l logger) Error(v ...any)              { l.say("error", fmt.Sprint(v...)) }
func (l logger) Errorf(f string, v ...any)   { l.say("error", fmt.Sprintf(f, v...)) }
func (l logger) Fatal(v ...any)              { panic(raftPanic(fmt.Sprint(v...))) }
func (l logger) Fatalf(f string, v ...any)   { panic(raftPanic(fmt.Sprintf(f, v...))) }
func (l logger) Panic(v ...any)              { panic(raftPanic(fmt.Sprint(v...))) }
func (l logger) Panicf(f string, v ...any)   { panic(raftPanic(fmt.Sprintf(f, v...))) }
