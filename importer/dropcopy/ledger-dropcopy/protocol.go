package main

import (
	"bytes"
	"strconv"

	"github.com/quickfixgo/quickfix"
)

// Tags and values of the session protocol.
const (
	tagBeginSeqNo             quickfix.Tag = 7
	tagBeginString            quickfix.Tag = 8
	tagEndSeqNo               quickfix.Tag = 16
	tagMsgSeqNum              quickfix.Tag = 34
	tagMsgType                quickfix.Tag = 35
	tagRefSeqNum              quickfix.Tag = 45
	tagText                   quickfix.Tag = 58
	tagRawDataLength          quickfix.Tag = 95
	tagRawData                quickfix.Tag = 96
	tagTestReqID              quickfix.Tag = 112
	tagGapFillFlag            quickfix.Tag = 123
	tagResetSeqNumFlag        quickfix.Tag = 141
	tagLastMsgSeqNumProcessed quickfix.Tag = 369
	tagRefMsgType             quickfix.Tag = 372
	tagSessionRejectReason    quickfix.Tag = 373
	tagUsername               quickfix.Tag = 553
	tagPassword               quickfix.Tag = 554
	tagNextExpectedMsgSeqNum  quickfix.Tag = 789

	typeHeartbeat      = "0"
	typeTestRequest    = "1"
	typeResendRequest  = "2"
	typeReject         = "3"
	typeSequenceReset  = "4"
	typeLogout         = "5"
	typeLogon          = "A"
	typeBusinessReject = "j"

	reasonCompID      = "9"
	reasonSendingTime = "10"
)

func newMessage(kind string) *quickfix.Message {
	m := quickfix.NewMessage()
	m.Header.SetString(tagMsgType, kind)
	return m
}

// A header has what a session needs of a message that the engine has not parsed.
type header struct {
	kind   string
	number int // 0 if it has none
}

func headerOf(text []byte) header {
	return header{string(valueIn(text, "35")), numberIn(text, "34")}
}

func numberIn(text []byte, tag string) int {
	n, err := strconv.Atoi(string(valueIn(text, tag)))
	if err != nil {
		return 0
	}
	return n
}

// valueIn returns the value of a tag, and not that of a message in XmlData.
func valueIn(text []byte, tag string) []byte {
	for len(text) > 0 {
		field, rest, _ := bytes.Cut(text, []byte{1})
		if len(field) > len(tag) && field[len(tag)] == '=' && string(field[:len(tag)]) == tag {
			return field[len(tag)+1:]
		}
		if length, isData := bytes.CutPrefix(field, []byte("212=")); isData {
			size, _ := strconv.Atoi(string(length)) // the engine refuses a bad one
			if size > 0 && size < len(rest)-len("213=") {
				rest = rest[len("213=")+size:]
			}
		}
		text = rest
	}
	return nil
}
