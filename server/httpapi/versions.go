package httpapi

import (
	"fmt"
	"mime"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// selectVersion puts the stream of an append into the version of its body. Without a header, record bytes
// have version 1, and text is matched by name with all fields, including retired ones.
func (c *call) selectVersion() (err error) {
	h := c.stream.Versions()
	version := h.Newest().Stored
	if len(c.r.Header.Values(headerSchema.name)) > 0 {
		if version, err = c.namedVersion(); err != nil {
			return err
		}
	} else if t, _, _ := mime.ParseMediaType(c.r.Header.Get("Content-Type")); t == typeRows {
		version = h.Version(1).Schema
	}
	c.stream, err = c.stream.WithSchema(version)
	return err
}

// namedVersion returns the version that the request's header spells out.
func (c *call) namedVersion() (*schema.Schema, error) {
	want := strings.Join(strings.Fields(c.r.Header.Get(headerSchema.name)), " ")
	if want == "" {
		return nil, badRequest("%s is empty", headerSchema.name)
	}
	h := c.stream.Versions()
	for n := h.Len(); n >= 1; n-- {
		for _, s := range []*schema.Schema{h.Version(n).Schema, h.Version(n).Stored} {
			if s.String() == want {
				return s, nil
			}
		}
	}
	return nil, fmt.Errorf("%w: %s has schema %q, expected %q", stream.ErrSchemaMismatch, c.name,
		c.stream.Schema(), shorten(want))
}

// A versionFacts is one version of a stream's schema.
type versionFacts struct {
	Version int            `json:"version"`
	From    stream.Seq     `json:"from_seq,string"`
	Schema  *schema.Schema `json:"schema"`
}

// versionsOf lists the versions of h, which is nil for a stream with only one.
func versionsOf(h *schema.History) (list []versionFacts) {
	for n := 1; h != nil && n <= h.Len(); n++ {
		list = append(list, versionFacts{n, stream.Seq(h.Version(n).From), h.Version(n).Schema})
	}
	return list
}
