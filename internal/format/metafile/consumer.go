package metafile

import (
	"fmt"
	"slices"
	"time"

	"example.com/ledger/internal/base/disk"
)

// Consumers is the folder of the named consumers' positions, a file each.
const Consumers = "consumers"

// A Consumer is the content of consumers/NAME.json.
type Consumer struct {
	Version  int       `json:"version"`
	ID       string    `json:"id"` // of the stream
	Name     string    `json:"name"`
	Position uint64    `json:"position,string"`              // the next number to be read
	Hold     uint64    `json:"hold_records,string,omitzero"` // retention keeps what is unread, at most so many records; 0: it doesn't
	At       time.Time `json:"at"`                           // of the last commit

	Moves uint64 `json:"moves,string,omitzero"` // how often the position was set, not committed

	Lineage     uint64 `json:"lineage,string,omitzero"`      // that the position is of
	RewoundFrom uint64 `json:"rewound_from,string,omitzero"` // where it was before numbers below were given again; until it commits

	// Horizon is that of stream.Position. It is 0 until the consumer gets records of a compacted stream.
	Horizon uint64 `json:"horizon,string,omitzero"`
}

// After returns the consumer as the lineages leave it: if it has committed records that were lost, it is at the first
// of them. A consumer of an unknown lineage stays, because that proves no loss.
func (c Consumer) After(ls []Lineage) Consumer {
	known := c.Lineage == 0 || slices.ContainsFunc(ls, func(l Lineage) bool { return l.ID == c.Lineage })
	to, reused := Rewound(ls, c.Lineage, c.Position)
	if known && reused {
		return c.UpTo(to)
	}
	return c
}

// UpTo returns the consumer of a stream or copy that lacks the records from end on.
func (c Consumer) UpTo(end uint64) Consumer {
	if c.Position > end {
		c.Position, c.RewoundFrom = end, max(c.RewoundFrom, c.Position)
	}
	return c
}

// LowerHorizon returns a consumer's horizon after a commit. A commit never raises it, because the consumer
// still has the records that it got under the stored horizon. 0 means none.
func LowerHorizon(stored, committed uint64) uint64 {
	if stored == 0 || committed == 0 {
		return max(stored, committed)
	}
	return min(stored, committed)
}

// Encode returns the bytes of the file.
func (c Consumer) Encode() ([]byte, error) {
	c.Version = version
	return seal(c)
}

// DecodeConsumer reads the file. path is for errors only.
func DecodeConsumer(path string, b []byte) (Consumer, error) {
	var c Consumer
	if err := open(path, b, &c); err != nil {
		return Consumer{}, err
	}
	if err := CheckName(c.Name); err != nil {
		return Consumer{}, &disk.CorruptError{Path: path, Offset: -1, Field: "name", Err: err}
	}
	return c, nil
}

// CheckName returns an error unless name may be a stream's in its root, or a consumer's:
// 1 to 64 of a–z, A–Z, 0–9, '_', '-' and '.', not beginning with '.' or '-'. So
// it can neither leave its directory nor hide in it.
func CheckName(name string) error {
	if len(name) < 1 || len(name) > 64 || name[0] == '.' || name[0] == '-' {
		return fmt.Errorf("%q is not a name of 1 to 64 letters, digits, '_', '-' and '.'", name)
	}
	for _, c := range []byte(name) {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '_', c == '-', c == '.':
		default:
			return fmt.Errorf("%q: %q may not stand in a name", name, c)
		}
	}
	return nil
}
