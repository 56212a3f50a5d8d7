package main

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/quickfixgo/quickfix"
)

var errStopped = errors.New("the session ends, because a report could not be stored")

// A guardedStore keeps a session's sequence numbers where they are once the receiver has failed. It also refuses to
// save outgoing messages then, which keeps the engine from sending them.
type guardedStore struct {
	quickfix.MessageStore
	failed        context.Context
	skipNextCount atomic.Bool // the current incoming message is not the sender's
}

// unlessFailed makes a change to the store.
func (s *guardedStore) unlessFailed(change func() error) error {
	if s.failed.Err() != nil {
		return errStopped
	}
	return change()
}

func (s *guardedStore) IncrNextTargetMsgSeqNum() error {
	if s.skipNextCount.Swap(false) {
		return nil
	}
	return s.unlessFailed(s.MessageStore.IncrNextTargetMsgSeqNum)
}

func (s *guardedStore) SetNextTargetMsgSeqNum(next int) error {
	return s.unlessFailed(func() error { return s.MessageStore.SetNextTargetMsgSeqNum(next) })
}

func (s *guardedStore) IncrNextSenderMsgSeqNum() error {
	return s.unlessFailed(s.MessageStore.IncrNextSenderMsgSeqNum)
}

func (s *guardedStore) SaveMessageAndIncrNextSenderMsgSeqNum(number int, message []byte) error {
	return s.unlessFailed(func() error { return s.MessageStore.SaveMessageAndIncrNextSenderMsgSeqNum(number, message) })
}

func (s *guardedStore) Reset() error { return s.unlessFailed(s.MessageStore.Reset) }
