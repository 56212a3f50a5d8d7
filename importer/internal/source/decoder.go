package source

import (
	"errors"
	"fmt"
	"io"

	"example.com/ledger/internal/text/values"
)

// A decoder makes records of the messages of a protocol. It takes the place of a table and its bindings where a
// record depends on the type of its message or on earlier messages, which rules for columns cannot express.
//
// An input may be read several times, and must give the same records each time. So a decoder knows only its own
// input, and nothing of the destination's records.
type decoder interface {
	cursor
	// decode fills all of rec from the next message that gives a record. After a *RowError, of which it sets Column,
	// Text and Err, it can be called again. Any other error ends the input, and io.EOF is its regular end.
	decode(rec []byte) error
	// finish is called once after io.EOF, and sets the reader's counts and notes.
	finish(r *Reader)
}

// errNoRecord is what a decoder may return for a message that it skips. The reader of a pipe can then append the
// records that it has before it waits for the next message.
var errNoRecord = errors.New("the message gives no record")

// A protocol is what a preset with a decoder has instead of rules.
type protocol struct {
	// place is what the decoder's row counts, such as "line".
	place string
	// settle validates the flags and applies them to the preset.
	settle func(f *Settings, p *Preset) error
	// open returns the decoder of r.all. The reader has its schema, versions, blank record and env. settle may
	// set it in a copy of the protocol.
	open func(r *Reader, p Preset) (decoder, error)
	// mapping describes where each field comes from, as Preset.Describe does.
	mapping []string
	// isFIX says that its readers need Config.FIX.
	isFIX bool
	// flags are those that no other preset takes.
	flags []string
	// logs says that a member of an archive whose name ends in .log has data.
	logs bool
}

// decodeStep is step for a reader with a decoder.
func (r *Reader) decodeStep(rec []byte) (good bool, err error) {
	err = r.decoder.decode(rec)
	if err == nil && r.steps != nil {
		if offTick := r.steps.See(rec); offTick != nil {
			err = &RowError{Err: offTick}
		}
	}
	if err == nil {
		return true, nil
	}
	if errors.Is(err, errNoRecord) {
		r.skipped++
		return false, nil
	}
	if wrong, ok := errors.AsType[*RowError](err); ok {
		return false, r.Refuse(wrong)
	}
	if errors.Is(err, io.EOF) {
		r.decoder.finish(r)
	}
	return false, r.failed(err)
}

// settleProtocol refuses the flags that describe columns and cells, which no protocol has, and applies the others.
func (f *Settings) settleProtocol(p *Preset) error {
	err := refuseFlags(*p,
		nameIf(f.TimeColumn != "", "time-column"),
		nameIf(f.DateColumn != "", "date-column"),
		nameIf(f.Values.TimeFormat != "", "time-format"),
		nameIf(f.Values.Numbers != values.Numbers{}, "decimal, --thousands or --currency"),
		nameIf(f.Values.SignedQty, "signed-qty"),
		nameIf(len(f.Empty) > 0, "empty"),
	)
	if err != nil {
		return err
	}
	return p.protocol.settle(f, p)
}

// refuseFlags returns an error for the first of the flags that is not "".
func refuseFlags(p Preset, flags ...string) error {
	for _, flag := range flags {
		if flag != "" {
			return fmt.Errorf("--%s does not apply to --preset %s", flag, p.Name)
		}
	}
	return nil
}
