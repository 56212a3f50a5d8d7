package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/transport"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
)

// A TierAction is what a TierRequest asks for.
type TierAction string

// The actions.
const (
	SetTier    TierAction = "set"    // choose the bucket, or none; no object is moved
	UploadTier TierAction = "upload" // upload the sealed segments now
	AdoptTier  TierAction = "adopt"  // own the bucket, and fence the previous owner
	ExpireTier TierAction = "expire" // erase old records from the bucket
	RepairTier TierAction = "repair" // mend the bucket
)

// A TierRequest is an operation on the bucket of a replicated stream.
type TierRequest struct {
	Action   TierAction `json:"action"`
	Settings string     `json:"settings,omitempty"`  // for SetTier
	KeepDays int        `json:"keep_days,omitempty"` // for ExpireTier
	// BySettings makes ExpireTier apply the stream's setting, as the leader does each day, so that raising it brings
	// the records back. KeepDays is then ignored.
	BySettings bool `json:"by_settings,omitempty"`
	// Afresh makes SetTier accept a bucket that has lost what the cluster stored there, and start a new archive.
	Afresh bool `json:"afresh,omitempty"`
	// Principal is as in Node.Alter.
	Principal string `json:"principal,omitempty"`
}

// A request is a file next to the checkpoint, as for a backup: choosing a bucket decides where a
// node sends its credentials, so it takes write access to a node's directory. The node renames the
// file when it starts the work, and writes the response beside it.
const (
	tierRequestPrefix = "tier-request."
	tierRunningPrefix = "tier-running."
	tierReplyPrefix   = "tier-response."

	tierPickup = 15 * time.Second // how long a node may take to start the work, or to find a leader
	opTier     = "tier"
)

type tierQuestion struct {
	TierRequest
	Stream string `json:"stream"`
}

type tierResponse struct {
	Report TierReport `json:"report"`
	Error  string     `json:"error,omitempty"`
	Kinds  []string   `json:"kinds,omitempty"` // keys of tierErrors
}

// tierErrors are the errors that errors.Is still finds in a response.
var tierErrors = map[string]error{"fenced": tierapi.ErrFenced, "forked": tierapi.ErrForked, "level": ErrLevel,
	"clock":      tierapi.ErrClock,
	"not_leader": ErrNotLeader, "unknown": ErrUnknown, "busy": ErrBusy, "option": stream.ErrOption,
	"not_found": stream.ErrNotFound, "corrupt": stream.ErrCorrupt, "key": evidence.ErrKey,
	"tampered": evidence.ErrTampered, "anchor": evidence.ErrAnchor, "unavailable": tierapi.ErrUnavailable}

func respond(r TierReport, err error) tierResponse {
	x := tierResponse{Report: r}
	if err != nil {
		x.Error = err.Error()
	}
	for kind, known := range tierErrors {
		if errors.Is(err, known) {
			x.Kinds = append(x.Kinds, kind)
		}
	}
	return x
}

// A responseError is an error of another process.
type responseError struct{ x tierResponse }

func (e responseError) Error() string { return e.x.Error }

func (e responseError) Is(target error) bool {
	return slices.ContainsFunc(e.x.Kinds, func(kind string) bool { return errors.Is(tierErrors[kind], target) })
}

func decodeResponse(b []byte) (TierReport, error) {
	var x tierResponse
	if err := json.Unmarshal(b, &x); err != nil || x.Error == "" {
		return x.Report, err
	}
	return x.Report, responseError{x}
}

// RequestTier asks the running node, leader or follower, that has the stream or set in dir to work on
// its bucket, and waits for the result. It needs write access to the node's directory. Errors: those
// of the action, ErrNoCluster, and ErrClosed if the node is not running.
func RequestTier(ctx context.Context, dir string, r TierRequest) (TierReport, error) {
	fsys := disk.OS()
	dir, err := resolve(dir)
	if err == nil {
		dir, err = filepath.Abs(dir)
	}
	if err != nil {
		return TierReport{}, err
	}
	root, ok := streamdir.NodeRoot(fsys, dir)
	if !ok {
		return TierReport{}, fmt.Errorf("%w: %s is not in a node's directory", ErrNoCluster, dir)
	}
	b, err := json.Marshal(tierQuestion{r, replica.New(fsys, root, stream.OpenOptions{}).NameOf(dir)})
	if err != nil {
		return TierReport{}, err
	}
	folder, id := filepath.Join(root, nodeDir), randomID()
	path := func(prefix string) string { return filepath.Join(folder, prefix+id) }
	defer func() {
		for _, prefix := range []string{tierRequestPrefix, tierRunningPrefix, tierReplyPrefix} {
			_ = fsys.Remove(path(prefix)) // at most one is left
		}
	}()
	if stopped(fsys, folder) {
		return TierReport{}, fmt.Errorf("%w: the node in %s is not running; start it, or use another node",
			ErrClosed, root)
	}
	if err := disk.Replace(fsys, path(tierRequestPrefix), disk.Content(b)); err != nil {
		return TierReport{}, fmt.Errorf("cannot ask the node: %w", err)
	}
	for began := time.Now(); ; {
		if wait.Sleep(ctx, requestsEvery/5) != nil {
			return TierReport{}, errors.Join(ErrUnknown, ctx.Err())
		}
		if b, err := streamdir.Read(fsys, path(tierReplyPrefix), tierResponseMax); !errors.Is(err, fs.ErrNotExist) {
			if err != nil {
				return TierReport{}, err
			}
			return decodeResponse(b)
		}
		if time.Since(began) > tierPickup && fsys.Remove(path(tierRequestPrefix)) == nil {
			return TierReport{}, fmt.Errorf("%w: the node in %s did not respond; check its log",
				ErrLevel, root)
		}
		if stopped(fsys, folder) {
			return TierReport{}, fmt.Errorf("%w: the node in %s stopped; run the command again", ErrUnknown, root)
		}
	}
}

// resolve follows the symbolic links in dir, which a node that is catching up may not have created yet.
func resolve(dir string) (string, error) {
	target, err := filepath.EvalSymlinks(dir)
	if !errors.Is(err, fs.ErrNotExist) {
		return target, err
	}
	dir = filepath.Clean(dir)
	parent, err := filepath.EvalSymlinks(filepath.Dir(dir))
	return filepath.Join(parent, filepath.Base(dir)), err
}

// stopped reports whether no node has the lock of a folder.
func stopped(fsys disk.FS, folder string) bool {
	lock, err := fsys.Lock(folder)
	return err == nil && lock.Close() == nil
}

// startRequest starts the work if name is a request in folder.
func (t *tiering) startRequest(folder, name string) {
	id, ok := strings.CutPrefix(name, tierRequestPrefix)
	running := filepath.Join(folder, tierRunningPrefix+id)
	if !ok || strings.HasSuffix(id, disk.TempSuffix) || t.fsys.Rename(filepath.Join(folder, name), running) != nil {
		return
	}
	t.done.Go(func() {
		var (
			q tierQuestion
			r TierReport
		)
		b, err := streamdir.Read(t.fsys, running, answerMax)
		if err == nil {
			err = json.Unmarshal(b, &q)
		}
		if err == nil {
			r, err = t.atLeader(q)
		}
		if err == nil { // so that the next command finds the result in this node's directory
			ctx, cancel := context.WithTimeout(t.ctx, tierPickup)
			_ = t.node.Barrier(ctx) // the action has succeeded either way
			cancel()
		}
		if _, gone := t.fsys.Stat(running); gone != nil {
			return // nobody waits any more
		}
		if b, err = json.Marshal(respond(r, err)); err == nil {
			err = disk.Replace(t.fsys, filepath.Join(folder, tierReplyPrefix+id), disk.Content(b))
		}
		if err != nil {
			t.o.Logger.Error("cannot respond to a tier command", "err", err)
		}
		_ = t.fsys.Remove(running)
	})
}

// atLeader sends a question to the leader. Every action is idempotent, so it retries when the
// leader changes. Reports are not idempotent: the second expiry finds nothing to drop. So the report says if an
// earlier attempt may have done part of the work.
func (t *tiering) atLeader(q tierQuestion) (r TierReport, err error) {
	interrupted := false
	for deadline := (time.Time{}); ; pause(t.ctx, t.o.ElectionTimeout/2) {
		if l := t.node.Leader(); l.Here || l.Node == 0 {
			r, err = t.do(t.ctx, q)
		} else {
			b := replica.Buffer{Limit: tierResponseMax}
			if err = t.callLeader(l, question{Op: opTier, Tier: &q}, &b); err == nil {
				r, err = decodeResponse(b.Bytes())
			} else {
				err = fmt.Errorf("%w: no response from the leader: %w", ErrUnknown, err)
			}
		}
		if deadline.IsZero() {
			deadline = time.Now().Add(tierPickup)
		}
		retry := errors.Is(err, ErrNotLeader) || errors.Is(err, ErrUnknown)
		if !retry || t.ctx.Err() != nil || time.Now().After(deadline) {
			r.Repeated = interrupted
			return r, err
		}
		if errors.Is(err, ErrUnknown) {
			interrupted = true
		}
	}
}

// callLeader is call, but ends when another node leads: a leader that is frozen keeps its connections open.
// A new term alone does not end it, because l may be out of date, and the same node may be answering in that term.
func (t *tiering) callLeader(l Leadership, q question, w io.Writer) error {
	ctx, cancel := t.roles.while(t.ctx, func(now role) bool { return now.Node == 0 || now.Node == l.Node })
	defer cancel()
	return t.node.call(ctx, l.Node, q, w)
}

// do answers a question at the leader. It ends when this node stops leading.
func (t *tiering) do(ctx context.Context, q tierQuestion) (r TierReport, err error) {
	now := t.node.led(ctx)
	if !now.Here {
		return r, t.node.leaderError()
	}
	ctx, cancel := t.roles.whileLeading(ctx, now.Term)
	defer cancel()
	r, err = t.act(ctx, q.Stream, q.TierRequest)
	interrupted := ctx.Err() != nil || errors.Is(err, ErrNotLeader)
	if err != nil && interrupted {
		err = errors.Join(ErrUnknown, err)
	}
	return r, err
}

// Tier is RequestTier within the leader's process. It does not retry. Errors: ErrNotLeader, ErrBusy, ErrUnknown,
// ErrLevel, stream.ErrOption, stream.ErrNotFound, tier.ErrFenced, tier.ErrForked, and those of the bucket.
func (n *Node) Tier(ctx context.Context, name string, r TierRequest) (TierReport, error) {
	return n.tiers.act(ctx, name, r)
}

func (t *tiering) act(ctx context.Context, name string, q TierRequest) (r TierReport, err error) {
	switch q.Action {
	case SetTier:
		err = t.set(ctx, name, q)
	case UploadTier:
		r, err = t.upload(ctx, name, q.Principal)
	case AdoptTier:
		err = t.adopt(ctx, name)
	case ExpireTier:
		r, err = t.expire(ctx, name, q)
	case RepairTier:
		r, err = t.repair(ctx, name)
	default:
		err = fmt.Errorf("%w: tier action %.40q", stream.ErrOption, q.Action)
	}
	return r, err
}

// A leader pads a slow response with spaces, so that the connection does not time out.
const (
	tierPadEvery    = 10 * time.Second
	tierResponseMax = 1 << 20
)

// serve answers a follower's question.
func (t *tiering) serve(ctx context.Context, q *tierQuestion, w io.Writer) error {
	if q == nil {
		return errors.New("no tier request")
	}
	ctx, cancel := context.WithCancel(ctx)
	var padding sync.WaitGroup
	padding.Go(func() {
		for pause(ctx, tierPadEvery); ctx.Err() == nil; pause(ctx, tierPadEvery) {
			if _, err := w.Write([]byte(" ")); err != nil || transport.Flush(w) != nil {
				cancel()
			}
		}
	})
	x := respond(t.do(ctx, *q))
	cancel()
	padding.Wait()
	return json.NewEncoder(w).Encode(x)
}
