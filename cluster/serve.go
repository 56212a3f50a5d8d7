package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/cluster/internal/transport"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// A question is what one node asks of another.
type question struct {
	Op     string       `json:"op"`
	Member state.Member `json:"member,omitzero"` // opJoin
	Stream string       `json:"stream,omitempty"`
	File   string       `json:"file,omitempty"`
	From   uint64       `json:"from,omitempty"`
	To     uint64       `json:"to,omitempty"`
	Free   int64        `json:"free,omitempty"` // opSpace: bytes that the asker may still write

	Applied *uint64 `json:"applied,omitempty"` // opSpace: the last entry that is in the asker's streams

	Number uint32        `json:"number,omitempty"` // opSums: of the stream
	Report *state.Report `json:"report,omitempty"`

	Session *sessionQuestion `json:"session,omitempty"` // opSession
	Tier    *tierQuestion    `json:"tier,omitempty"`    // opTier
	Reach   *reachQuestion   `json:"reach,omitempty"`   // opReach
	Built   *state.Built     `json:"built,omitempty"`   // opBuilt
	Root    *rootQuestion    `json:"root,omitempty"`    // opRoot
	Secret  *secretOffer     `json:"secret,omitempty"`  // opSecret
}

const (
	opJoin       = "join"
	opCheckpoint = "checkpoint"
	opInstalled  = "installed"
	opMove       = "move"
	opSpace      = "space"
	opManifest   = "manifest"
	opFile       = "file"
	opRows       = "rows"
	opSums       = "sums"
	opMark       = "mark"
)

// What a node asks has its own limits, besides the transport's: some of it goes into the log.
const (
	nameMax   = 512      // of an address, a token, a stream or a file
	answerMax = 64 << 10 // of a small answer
	nodesMax  = 64       // members, voters or not
)

func (q question) check() error {
	for _, s := range []string{q.Member.Address, q.Member.Service, q.Member.Token, q.Member.Keys.Signing, q.Stream, q.File} {
		if len(s) > nameMax {
			return fmt.Errorf("a name of %d bytes", len(s))
		}
	}
	if (q.Op == opJoin || q.Op == opMove) && (q.Member.Address == "" || q.Member.Token == "") {
		return errors.New("a member without an address")
	}
	if len(q.Member.Keys.Previous) > keysMax*nameMax {
		return errors.New("too many previous keys")
	}
	if q.Op == opRows && (q.From >= q.To || q.To-q.From > rowsMax) {
		return fmt.Errorf("records [%d, %d)", q.From, q.To)
	}
	return nil
}

// rowsMax is how many records are asked for at once, at most: a segment's.
const rowsMax = 1 << 24

// joined answers opJoin. One that has only a Leader isn't the leader's; Refused is final.
type joined struct {
	Cluster string `json:"cluster,omitempty"`
	Node    uint64 `json:"node,omitempty"`
	Leader  string `json:"leader,omitempty"`
	Refused string `json:"refused,omitempty"`
	Level   uint32 `json:"level,omitempty"` // the format's, which the node's release doesn't know

	secret string // that the new node has found on this machine; it is not sent
}

// serve answers a request of another node.
func (n *Node) serve(ctx context.Context, from transport.Identity, b []byte, w io.Writer) error {
	var r question
	if err := json.Unmarshal(b, &r); err != nil {
		return err
	}
	if err := r.check(); err != nil {
		return err
	}
	if r.Op == opJoin {
		answer, err := n.secret.join(ctx, r.Member, from.HasSecret)
		if err != nil {
			return err
		}
		return json.NewEncoder(w).Encode(answer)
	}
	if from.Cluster != n.id.Cluster {
		return errors.New("not a member")
	}
	switch r.Op {
	case opCheckpoint:
		return n.sendCheckpoint(w)
	case opURL:
		_, err := io.WriteString(w, n.ownURL())
		return err
	case opSpace:
		n.spaces.set(from.Node, r.Free)
		n.spaces.applied.set(from.Node, n.Leader().Term, r.Applied)
		return nil
	case opMove:
		return n.moved(ctx, r.Member)
	case opSession:
		return n.serveSession(ctx, from.Node, r.Number, r.Session, w)
	case opTier:
		return n.tiers.serve(ctx, r.Tier, w)
	case opReach:
		return json.NewEncoder(w).Encode(respond(TierReport{}, n.tiers.reaches(ctx, r.Reach)))
	case opSums, opBuilt:
		return n.logReport(ctx, from.Node, r)
	case opKeys:
		return n.evidence.logKeys(ctx, from.Node, r.Member.Keys)
	case opAskKeys:
		return n.evidence.announceKeys(ctx)
	case opRoot:
		return n.evidence.serveRoot(ctx, r.Stream, r.Root, w)
	case opBackupEnds:
		return n.evidence.serveBackupEnds(ctx, r.Stream, w)
	case opSecret:
		return n.secret.serveOffer(from.Node, r.Secret)
	case opMark:
		return n.mark(ctx)
	case opInstalled:
		e, err := n.current(ctx)
		if err == nil {
			e.step(core.Input{Reports: []core.Report{{Node: from.Node, Kind: core.SnapshotInstalled}}}, true)
		}
		return err
	}
	return n.serveStream(ctx, r, w)
}

// serveStream answers a request for the files or records of a stream.
func (n *Node) serveStream(ctx context.Context, r question, w io.Writer) error {
	e, st, err := n.open(ctx, r.Stream)
	if err != nil {
		return err
	}
	switch r.Op {
	case opManifest:
		m, err := replica.ManifestOf(n.fsys, st)
		if err != nil {
			return err
		}
		return json.NewEncoder(w).Encode(m)
	case opFile:
		err := replica.SendFile(ctx, n.fsys, st, r.File, w)
		if errors.Is(err, stream.ErrCorrupt) || errors.Is(err, fs.ErrNotExist) {
			e.noticed(filepath.Join(st.Info().Dir, r.File)) // so that the next one gets it
		}
		return err
	case opRows:
		return replica.SendRows(st, r.From, r.To, w)
	}
	return fmt.Errorf("unknown request %q", r.Op)
}

func (n *Node) sendCheckpoint(w io.Writer) error {
	b, err := streamdir.Read(n.fsys, filepath.Join(n.root, nodeDir, checkpointFile), metafile.SidecarMax)
	if err == nil {
		_, err = w.Write(b)
	}
	return err
}

// serveRequests answers the request files of tier commands and backups until the node stops.
func (n *Node) serveRequests() {
	dir := filepath.Join(n.root, nodeDir)
	for pause(n.ctx, requestsEvery); n.ctx.Err() == nil; pause(n.ctx, requestsEvery) {
		entries, _ := n.fsys.ReadDir(dir) // a backup that gets no answer says so
		for _, e := range entries {
			n.tiers.startRequest(dir, e.Name)
		}
		n.backups.answer(n.ctx, dir, entries)
	}
}
