package main

import (
	"context"
	"crypto/subtle"
	"fmt"
	"log"
	"sync"
	"time"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/store/file"

	"example.com/ledger/importer/internal/importer"
)

// Tags and values of the session protocol.
const (
	tagMsgSeqNum           quickfix.Tag = 34
	tagMsgType             quickfix.Tag = 35
	tagRefSeqNum           quickfix.Tag = 45
	tagText                quickfix.Tag = 58
	tagTestReqID           quickfix.Tag = 112
	tagRefMsgType          quickfix.Tag = 372
	tagSessionRejectReason quickfix.Tag = 373
	tagUsername            quickfix.Tag = 553
	tagPassword            quickfix.Tag = 554

	typeLogon           = "A"
	typeTestRequest     = "1"
	typeReject          = "3"
	typeExecutionReport = "8"

	reasonCompID      = "9"
	reasonSendingTime = "10"
)

// A receiver is the engine's application, and the factory of its stores.
//
// An application can only accept a message or reject it, and either advances the session, so that the sender never
// repeats the message. The engine does end a session whose store fails. So a report that cannot be stored is accepted,
// and from then on the stores refuse every change.
type receiver struct {
	settings *settings
	sessions map[quickfix.SessionID]*quickfix.SessionSettings
	stores   sync.Map // *guardedStore by quickfix.SessionID
	retry    time.Duration

	failed context.Context // ends with the first failure as its cause
	fail   context.CancelCauseFunc

	mu   sync.Mutex // each session has a goroutine
	live *importer.Live
}

func newReceiver(s *settings, live *importer.Live, retry time.Duration) *receiver {
	r := &receiver{settings: s, sessions: s.SessionSettings(), live: live, retry: retry}
	r.failed, r.fail = context.WithCancelCause(context.Background())
	return r
}

// Create implements quickfix.MessageStoreFactory.
func (r *receiver) Create(id quickfix.SessionID) (quickfix.MessageStore, error) {
	files, err := file.NewStoreFactory(r.settings.Settings).Create(id)
	if err != nil {
		return nil, err
	}
	store := &guardedStore{MessageStore: files, failed: r.failed}
	r.stores.Store(id, store)
	return store, nil
}

func (r *receiver) storeOf(id quickfix.SessionID) *guardedStore {
	store, _ := r.stores.Load(id)
	return store.(*guardedStore) // the engine creates it with the session
}

// FromApp stores a message before the session advances.
func (r *receiver) FromApp(m *quickfix.Message, id quickfix.SessionID) quickfix.MessageRejectError {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failed.Err() != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.failed, r.retry)
	defer cancel()
	number, _ := m.Header.GetInt(tagMsgSeqNum) // the engine has checked it
	message := importer.LiveMessage{Source: id.String(), Number: number, Text: m.Bytes()}
	if _, err := r.live.Append(ctx, []importer.LiveMessage{message}); err != nil {
		r.fail(fmt.Errorf("%w; the session has not advanced past message %d", err, number))
	}
	return nil
}

// notes also waits for an append that is under way.
func (r *receiver) notes() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.live.Notes()
}

// FromAdmin checks the credentials of a sender that connects.
func (r *receiver) FromAdmin(m *quickfix.Message, id quickfix.SessionID) quickfix.MessageRejectError {
	if !r.settings.accepts || !m.IsMsgTypeOf(typeLogon) {
		return nil
	}
	for tag, name := range credentials {
		wanted := valueOf(r.sessions[id], name)
		given, _ := m.Body.GetBytes(tag)
		if wanted != "" && subtle.ConstantTimeCompare(given, []byte(wanted)) != 1 {
			// The engine counts a refused Logon, which would make it skip one of the real sender's messages.
			r.storeOf(id).skipNextCount.Store(true)
			return quickfix.RejectLogon{Text: "wrong Username or Password"}
		}
	}
	return nil
}

var credentials = map[quickfix.Tag]string{tagUsername: username, tagPassword: password}

// ToAdmin adds credentials to a Logon, and stops the engine from rejecting a report.
func (r *receiver) ToAdmin(m *quickfix.Message, id quickfix.SessionID) {
	if m.IsMsgTypeOf(typeReject) {
		r.refuseReject(m, id)
	}
	if r.settings.accepts || !m.IsMsgTypeOf(typeLogon) {
		return
	}
	for tag, name := range credentials {
		if value := valueOf(r.sessions[id], name); value != "" {
			m.Body.SetString(tag, value)
		}
	}
}

// refuseReject fails if an outgoing Reject would lose an execution report, as one for a tag that the DataDictionary
// lacks would.
func (r *receiver) refuseReject(reject *quickfix.Message, id quickfix.SessionID) {
	kind, _ := reject.Body.GetString(tagRefMsgType) // FIX 4.0 and 4.1 do not have it
	reason, _ := reject.Body.GetString(tagSessionRejectReason)
	number, _ := reject.Body.GetInt(tagRefSeqNum)
	advances := number == r.storeOf(id).NextTargetMsgSeqNum() && reason != reasonCompID && reason != reasonSendingTime
	if advances && (kind == typeExecutionReport || kind == "") {
		text, _ := reject.Body.GetString(tagText)
		r.fail(fmt.Errorf("%v: the engine refuses message %d: %s; the session has not advanced past it; "+
			"correct or remove the DataDictionary and the validation settings", id, number, text))
	}
}

// ToApp sees the engine's own BusinessMessageReject, since the program sends no application messages.
func (r *receiver) ToApp(m *quickfix.Message, id quickfix.SessionID) error {
	r.refuseReject(m, id)
	return nil
}

func (*receiver) OnCreate(quickfix.SessionID) {}

// OnLogon asks for a heartbeat. A sender may only store the reports that arise while it waits for our Logon, and the
// engine notices that gap with the next message, which could otherwise take a whole heartbeat interval.
func (*receiver) OnLogon(id quickfix.SessionID) {
	log.Printf("%v: logged on", id)
	request := quickfix.NewMessage()
	request.Header.SetString(tagMsgType, typeTestRequest)
	request.Body.SetString(tagTestReqID, "logon")
	if err := quickfix.SendToTarget(request, id); err != nil {
		log.Printf("%v: %v", id, err)
	}
}

func (*receiver) OnLogout(quickfix.SessionID) {}
