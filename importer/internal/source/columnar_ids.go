package source

import (
	"errors"
	"math"
	"strconv"
)

var errFloatID = errors.New("a floating-point number that is not whole cannot be an ID: write the column as strings")

// floatID returns the ID in a column of floats, which pandas makes of integers that have nulls among them.
// It refuses each value that another integer would have been rounded to, because two IDs would become one.
func (c *fileColumn) floatID(row int) (string, error) {
	text, err := c.text(row)
	if text == "" || err != nil {
		return text, err
	}
	switch v := c.Float(c.values, row); {
	case math.IsNaN(v): // pandas' missing value
		return "", nil
	case math.Abs(v) >= exactBelow(c.Bits):
		return text, errRoundedFloat
	case v != math.Trunc(v):
		return text, errFloatID
	default:
		return strconv.FormatInt(int64(v), 10), nil
	}
}

// exactBelow returns the first whole number that a float of this size cannot tell from the next.
func exactBelow(bits int) float64 {
	switch bits {
	case 16:
		return 1 << 11
	case 32:
		return 1 << 24
	}
	return 1 << 53
}
