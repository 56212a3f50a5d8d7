package httpapi

import (
	"cmp"
	"errors"
	"strconv"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/partition"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/audit"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

const typeText = "text/plain"

// evidenceRoutes read a stream's tamper evidence.
func evidenceRoutes() []route {
	return ofStream(route{
		path: "/evidence", summary: "How many records are signed and anchored, for each partition",
		produces: []string{typeJSON}, answer: "Any", serve: (*call).evidenceStatus,
	}, route{
		path: "/evidence/checkpoint", summary: "The newest signed checkpoint of each partition",
		produces: []string{typeText}, serve: (*call).checkpoint,
	}, route{
		path: "/evidence/proof", summary: "A proof for one record of a plain stream or one partition",
		params: []param{
			{"seq", "integer", "the record's sequence number; required"},
			{"against", "string", "the text of the checkpoint to use instead of the newest one"},
		},
		produces: []string{typeJSON}, answer: "Any", serve: (*call).proof,
	})
}

// An evidenceStatus is the status of a plain stream or one partition.
type evidenceStatus struct {
	Stream string `json:"stream"`
	evidence.Status
	Unsigned   uint64 `json:"unsigned,string"`
	Unanchored uint64 `json:"unanchored,string"`
	Signer     bool   `json:"signer"`          // this server signs the stream
	Error      string `json:"error,omitempty"` // why its last attempt failed
}

func (c *call) evidenceStatuses() ([]evidenceStatus, error) {
	parts, err := c.stream.Parts(c.r.Context())
	all := make([]evidenceStatus, len(parts))
	for i, part := range parts {
		s, err := audit.Of(part).Status(c.r.Context())
		if err != nil {
			return nil, err
		}
		all[i] = evidenceStatus{Stream: part.Name(), Status: s.Status, Unsigned: s.Unsigned(),
			Unanchored: s.Unanchored(), Signer: s.Signer != nil}
		if s.Signer != nil {
			all[i].Error = c.h.withoutRoot(errors.New(s.Signer.Error)).Error()
		}
	}
	return all, err
}

func (c *call) evidenceStatus() error {
	all, err := c.evidenceStatuses()
	if err != nil {
		return err
	}
	return c.json(map[string]any{"stream": c.name, "evidence": all})
}

func (c *call) checkpoint() error {
	all, err := c.evidenceStatuses()
	if err != nil {
		return err
	}
	c.begin(typeText)
	for _, s := range all {
		c.buf.WriteString(s.Checkpoint.String())
	}
	return c.send()
}

func (c *call) proof() error {
	seq, err := strconv.ParseUint(c.params.Get("seq"), 10, 64)
	if err != nil {
		return badRequest("seq: a sequence number is required")
	}
	var at evidence.Checkpoint
	if err := at.UnmarshalText([]byte(c.params.Get("against"))); err != nil {
		return inParam("against", err)
	}
	p, err := audit.Of(c.stream).Prove(c.r.Context(), stream.Seq(seq), at)
	if err != nil {
		return err
	}
	return c.json(p)
}

// A verification is the response of the verify route.
type verification struct {
	*verify.Report
	Evidence *evidenceSum `json:"evidence,omitempty"` // nil if the stream has none
}

// An evidenceSum adds up the evidence of all partitions. Its findings are among the report's problems.
type evidenceSum struct {
	Verified   uint64             `json:"verified,string"`
	Unsigned   uint64             `json:"unsigned,string"`
	Unanchored uint64             `json:"unanchored,string"`
	Removed    []evidence.Removal `json:"removed,omitempty"`
	Error      string             `json:"error,omitempty"` // why the check is incomplete
}

// verifyEvidence adds the check of each partition's tamper evidence to a report.
func (c *call) verifyEvidence(r *verify.Report) (v verification, err error) {
	v.Report = r
	parts, err := c.stream.Parts(c.r.Context())
	for i, part := range parts {
		file := ""
		if c.stream.Partitions() > 0 {
			file = partition.Dir("", i)
		}
		if err := c.verifyPart(&v, part, file); errors.Is(err, server.ErrVerifying) || c.r.Context().Err() != nil {
			return v, cmp.Or(err, c.r.Context().Err())
		} else if err != nil {
			v.OK, v.Evidence.Error = false, wording.Plain(c.h.withoutRoot(err))
		}
	}
	return v, err
}

func (c *call) verifyPart(v *verification, part *store.Stream, file string) error {
	all, err := part.Describe(c.r.Context())
	if err == nil && !all[0].Evidence || err != nil && !v.OK { // the report says why it cannot be described
		return nil
	}
	v.Evidence = cmp.Or(v.Evidence, &evidenceSum{})
	r, err := audit.Of(part).Verify(c.r.Context(), evidence.VerifyOptions{})
	if err != nil && len(r.Findings) == 0 {
		return err
	}
	for i, text := range r.Findings {
		v.OK, v.Problems = false, append(v.Problems, verify.Problem{File: file, Kind: "tampered", Offset: -1,
			FromSeq: r.Affected[i].From, ToSeq: r.Affected[i].To, Detail: c.h.withoutRoot(errors.New(text)).Error()})
	}
	for _, text := range r.Notes {
		v.Notes = append(v.Notes, verify.Note{File: file, Detail: text})
	}
	sum := v.Evidence
	sum.Verified, sum.Unsigned = sum.Verified+r.Verified, sum.Unsigned+r.Unsigned
	sum.Removed = append(sum.Removed, r.Removed...)
	if s, err := audit.Of(part).Status(c.r.Context()); err == nil {
		sum.Unanchored += s.Unanchored()
	}
	return nil
}
