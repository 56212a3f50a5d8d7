package main

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/quickfixgo/quickfix"
)

var errStopped = errors.New("the session ends, because a report could not be stored")

// A guardedStore is the engine's file store, except that the engine sees the session's incoming number, and the file
// has the one that the queue has reached. After a failure it refuses to save outgoing messages, which keeps the engine
// from sending them.
type guardedStore struct {
	quickfix.MessageStore
	session   *session
	persisted atomic.Int64
	mu        sync.Mutex // of the files, which the queue writes too
}

func (s *guardedStore) persist(next int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.MessageStore.SetNextTargetMsgSeqNum(next); err != nil {
		return err
	}
	s.persisted.Store(int64(next))
	return nil
}

// unlessFailed makes a change to the files.
func (s *guardedStore) unlessFailed(change func() error) error {
	if s.session.queue.failed.Err() != nil {
		return errStopped
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	err := change()
	s.session.queue.check(err)
	return err
}

func (s *guardedStore) NextTargetMsgSeqNum() int { return s.session.expected() }

func (s *guardedStore) IncrNextTargetMsgSeqNum() error { return s.session.count() }

func (s *guardedStore) SetNextTargetMsgSeqNum(next int) error { return s.session.skipTo(next) }

func (s *guardedStore) NextSenderMsgSeqNum() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.MessageStore.NextSenderMsgSeqNum()
}

func (s *guardedStore) IncrNextSenderMsgSeqNum() error {
	return s.unlessFailed(s.MessageStore.IncrNextSenderMsgSeqNum)
}

// SaveMessageAndIncrNextSenderMsgSeqNum keeps only the number of a Logon, which has secrets and is never resent.
func (s *guardedStore) SaveMessageAndIncrNextSenderMsgSeqNum(number int, message []byte) error {
	if headerOf(message).kind == typeLogon {
		bare := newMessage(typeLogon)
		bare.Header.SetString(tagBeginString, s.session.id.BeginString)
		bare.Header.SetInt(tagMsgSeqNum, number)
		message = bare.Bytes()
	}
	return s.unlessFailed(func() error { return s.MessageStore.SaveMessageAndIncrNextSenderMsgSeqNum(number, message) })
}

func (s *guardedStore) Refresh() error {
	if err := s.session.queue.flush(); err != nil {
		return err
	}
	return s.unlessFailed(func() error {
		if err := s.MessageStore.Refresh(); err != nil {
			return err
		}
		s.readNumber()
		return nil
	})
}

// readNumber gives the session the number in the file.
func (s *guardedStore) readNumber() {
	next := int64(s.MessageStore.NextTargetMsgSeqNum())
	s.persisted.Store(next)
	s.session.next.Store(next)
}

func (s *guardedStore) Reset() error {
	if err := s.session.restart(reasonReset); err != nil {
		return err
	}
	return s.unlessFailed(s.MessageStore.Reset)
}
