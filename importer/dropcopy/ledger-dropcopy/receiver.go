package main

import (
	"fmt"

	"github.com/quickfixgo/quickfix"

	"example.com/ledger/importer/internal/fix"
)

// A receiver is the engine's application, and the factory of its stores. It passes each call to a session.
//
// An application can only accept a message or reject it, and either advances the engine, so that the sender never
// repeats the message. So every report is accepted, and the queue decides which number a restart begins with.
type receiver struct {
	queue    *queue
	sessions map[quickfix.SessionID]*session
}

func newReceiver(all *settings, q *queue) (*receiver, error) {
	r := &receiver{q, map[quickfix.SessionID]*session{}}
	for id := range all.SessionSettings() {
		s, err := openSession(id, all, q)
		if err != nil {
			return nil, fmt.Errorf("%v: %w", id, err)
		}
		r.sessions[id] = s
	}
	return r, nil
}

// Create implements quickfix.MessageStoreFactory.
func (r *receiver) Create(id quickfix.SessionID) (quickfix.MessageStore, error) {
	return r.sessions[id].store, nil
}

// FromApp takes a message that is in sequence.
func (r *receiver) FromApp(m *quickfix.Message, id quickfix.SessionID) quickfix.MessageRejectError {
	number, _ := m.Header.GetInt(tagMsgSeqNum) // the engine has checked it
	r.sessions[id].accept(number, m.Bytes(), false)
	return nil
}

// FromAdmin takes a message of the session protocol, which may be out of sequence.
func (r *receiver) FromAdmin(m *quickfix.Message, id quickfix.SessionID) quickfix.MessageRejectError {
	s := r.sessions[id]
	number, _ := m.Header.GetInt(tagMsgSeqNum)
	switch kind, _ := m.MsgType(); kind {
	case typeLogon:
		if err := s.checkLogon(m, number); err != nil {
			return err
		}
	case typeLogout:
		s.mu.Lock()
		s.end()
		s.mu.Unlock()
	case typeResendRequest:
		if from, _ := m.Body.GetInt(tagBeginSeqNo); from == 1 {
			s.suspectRestart()
		}
	}
	isGapFill, _ := m.Body.GetBool(tagGapFillFlag)
	s.accept(number, nil, isGapFill)
	return nil
}

// ToAdmin completes an outgoing message. A venue may take a Logon, a Logout or the answer to a TestRequest as proof
// that all before it has arrived, so those wait for the queue. If that fails, the store refuses them.
func (r *receiver) ToAdmin(m *quickfix.Message, id quickfix.SessionID) {
	s := r.sessions[id]
	kind, _ := m.MsgType()
	if kind == typeLogon || kind == typeLogout || kind == typeHeartbeat && m.Body.Has(tagTestReqID) {
		_ = r.queue.flush()
	}
	if m.Header.Has(tagLastMsgSeqNumProcessed) {
		m.Header.SetInt(tagLastMsgSeqNumProcessed, int(s.store.persisted.Load())-1)
	}
	switch kind {
	case typeLogon:
		r.queue.check(s.completeLogon(m))
	case typeLogout:
		s.mu.Lock()
		s.sentLogout = true
		s.mu.Unlock()
	case typeReject, typeBusinessReject:
		s.checkReject(m)
	}
}

// checkReject fails if an outgoing Reject would lose a trade, as one for a tag that the DataDictionary lacks would.
func (s *session) checkReject(reject *quickfix.Message) {
	kind, _ := reject.Body.GetString(tagRefMsgType) // FIX 4.0 and 4.1 do not have it
	reason, _ := reject.Body.GetString(tagSessionRejectReason)
	number, _ := reject.Body.GetInt(tagRefSeqNum)
	if number != s.expected() {
		return
	}
	if fix.Tradeless(kind) && kind != typeSequenceReset {
		s.accept(number, nil, false)
		return
	}
	s.mu.Lock()
	s.see(number)
	s.mu.Unlock()
	if reason == reasonCompID || reason == reasonSendingTime || kind == typeSequenceReset {
		return // the session asks for it again
	}
	text, _ := reject.Body.GetString(tagText)
	s.stop(fmt.Errorf("the engine refuses message %d: %s; the session has not advanced past it; "+
		"correct or remove the DataDictionary and the validation settings", number, text))
}

// stop ends the program once the earlier messages are stored.
func (s *session) stop(err error) {
	if s.queue.flush() == nil {
		s.queue.fail(fmt.Errorf("%s: %w", s.name, err))
	}
}

// ToApp sees the engine's own BusinessMessageReject, since the program sends no application messages.
func (r *receiver) ToApp(m *quickfix.Message, id quickfix.SessionID) error {
	r.ToAdmin(m, id)
	return nil
}

func (*receiver) OnCreate(quickfix.SessionID) {}

// OnLogon asks for a heartbeat. A sender may only store the reports that arise while it waits for our Logon, and the
// engine notices that gap with the next message, which could otherwise take a whole heartbeat interval.
func (r *receiver) OnLogon(id quickfix.SessionID) {
	s := r.sessions[id]
	s.begin()
	s.logf("logged on")
	request := newMessage(typeTestRequest)
	request.Body.SetString(tagTestReqID, "logon")
	s.send(request)
}

func (r *receiver) OnLogout(id quickfix.SessionID) { r.sessions[id].loggedOn.Store(false) }
