package stream

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/retention"
)

// ErrNoSigner is returned by Alter and by retention on a stream with tamper evidence, if no key is available to sign
// the audit log. Set OpenOptions.Evidence.
var ErrNoSigner = errors.New("ledger: the stream has tamper evidence, so this needs its signing key")

// EventEvidence reports that checkpoints cannot be signed or anchored. Appends continue.
const EventEvidence EventKind = "evidence"

// Evidence maintains the tamper evidence of an open stream. Package evidence implements it: see OpenOptions.Evidence.
// It is safe for concurrent use.
type Evidence interface {
	// Begin durably records the intent to perform an action, and signs a checkpoint that covers the affected records.
	// The caller performs the action only if err is nil, and then calls done with the action's error.
	Begin(ctx context.Context, a Action) (done func(error), err error)
	// Sealed announces a new sealed segment. It must not block.
	Sealed()
	// Stats returns the current statistics. It does not block.
	Stats() EvidenceStats
	// Close signs a last checkpoint and ends the background work. The stream is still open.
	Close() error
}

// An ActionKind is the kind of an administrative action.
type ActionKind string

// The kinds of actions.
const (
	ActionAlter  ActionKind = "alter"  // changes settings or the schema
	ActionDelete ActionKind = "delete" // deletes records for good, on the disk or in the bucket
	ActionTier   ActionKind = "tier"   // removes the local copies of records that are in the bucket

	ActionReinstate ActionKind = "reinstate" // brings back records that had expired in the bucket
	ActionState     ActionKind = "state"     // adds to the kept state, or erases it
)

// An Action is an administrative action that the audit log records.
type Action struct {
	Kind      ActionKind
	Principal string  // who requested the action: see Stream.As
	Reason    string  // why the action is taken, such as the retention rule that applies
	Ranges    []Range // the records to delete, tier or reinstate
	After     Info    // the stream's settings after ActionAlter

	// OldState and NewState are the SHA-256, in hex, of kept.json before and after ActionState, or "" without the file.
	OldState, NewState string
}

// EvidenceStats holds the statistics of a stream's tamper evidence.
type EvidenceStats struct {
	SignedSeq   Seq       // a signed checkpoint covers the records below this number
	SignedAt    time.Time // when the newest checkpoint was signed
	AnchoredSeq Seq       // records below this number are in a checkpoint sent to an external anchor
	AnchoredAt  time.Time // zero if no checkpoint was ever anchored
	Anchors     int       // the number of anchors configured in this process
	Failures    uint64    // failed attempts to sign or anchor since the stream was opened
	Tampered    bool      // the stream contradicts a checkpoint, so nothing is signed
	Error       string    // why the last attempt failed; "" if it succeeded
	Warning     string    `json:",omitempty"` // set if an anchor has lost checkpoints that were sent to it
}

// As returns another handle of the same open stream. The audit log attributes the handle's actions to principal.
func (s *Stream) As(principal string) *Stream {
	return &Stream{engine: s.engine, view: s.view, spin: s.spin, principal: principal, ctx: s.ctx}
}

// CheckEvidence returns an ErrOption if a stream with these settings cannot have tamper evidence.
func (i Info) CheckEvidence() error {
	switch {
	case !i.Compaction.IsZero():
		return fmt.Errorf("%w: a compacted stream cannot have tamper evidence: compaction removes signed records",
			ErrOption)
	case i.Durability == Os && i.SyncEvery == 0:
		return fmt.Errorf("%w: tamper evidence signs only durable records, so durability os needs a sync interval",
			ErrOption)
	}
	return nil
}

// beginAction records an action in the audit log, if the stream has tamper evidence. For a replica, the cluster has
// already recorded the action.
func (s *Stream) beginAction(a Action) (done func(error), err error) {
	if s.replica || !s.Info().Evidence {
		return func(error) {}, nil
	}
	signer := &s.attached.signer
	signer.starting.Lock() // wait for start, whose new signer may already have triggered retention
	e, closing := signer.current.Load(), signer.ended
	signer.starting.Unlock()
	if e == nil && closing {
		return nil, ErrClosed
	}
	if e == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		if err := s.usable(); err != nil {
			return nil, err
		}
		return nil, ErrNoSigner
	}
	a.Principal = s.principal
	done, err = (*e).Begin(orBackground(s.ctx), a)
	// If the disk is full, delete the file that reserves space and retry, so that retention can still free the disk.
	reserve := filepath.Join(s.dir, metafile.Reserve)
	if a.Kind != ActionAlter && errors.Is(err, ErrNoSpace) && s.fsys.Remove(reserve) == nil {
		if err = disk.SyncNames(s.fsys, s.dir); err == nil {
			done, err = (*e).Begin(orBackground(s.ctx), a)
		}
		if err != nil {
			s.keepReserve()
		}
	}
	return done, err
}

// beginAlter records in the audit log that info replaces the old settings. See beginAction.
func (s *Stream) beginAlter(old, info Info) (done func(error), err error) {
	if info.Evidence && !old.Evidence && !s.replica {
		// Enabling evidence must be the only change, because this Alter is not recorded in the audit log. Also, another
		// change could seal a segment, and that seal could deadlock with retention.
		only := old
		if only.Evidence = true; info != only {
			return nil, fmt.Errorf("%w: enable tamper evidence in a change of its own", ErrOption)
		}
		if log, err := evidencelog.Newest(s.fsys, s.dir); err != nil {
			return nil, err
		} else if log.Generation == 0 {
			return nil, fmt.Errorf("%w: tamper evidence is enabled with evidence.Enable or ledgerctl evidence init",
				ErrOption)
		}
	}
	if info == old {
		return func(error) {}, nil
	}
	return s.beginAction(Action{Kind: ActionAlter, After: info})
}

// dropAction returns the Action that describes removing the chosen segments from the local disk.
func dropAction(chosen []retention.Dropped, tiered bool) Action {
	a := Action{Kind: ActionDelete}
	if tiered {
		a.Kind = ActionTier
	}
	for _, d := range chosen {
		if n := len(a.Ranges); n > 0 && a.Ranges[n-1].To == Seq(d.First) {
			a.Ranges[n-1].To = Seq(d.End)
		} else {
			a.Ranges = append(a.Ranges, Range{From: Seq(d.First), To: Seq(d.End)})
		}
		a.Reason = d.Reason
	}
	return a
}

// Evidence returns the signer that OpenOptions.Evidence created, or nil.
func (s *Stream) Evidence() Evidence {
	if e := s.attached.signer.current.Load(); e != nil {
		return *e
	}
	return nil
}
