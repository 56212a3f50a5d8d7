package store

import (
	"reflect"

	"example.com/ledger/store/internal/structs"
)

// Register supplies the tags of the struct T, for a type that you cannot change, such as a type from an SDK.
//
//	err := store.Register[sdk.Fill](map[string]string{
//		"Millis":       "ts,unit=ms",
//		"Paper.Ticker": "sym,dict",
//		"Paid":         "px,scale=4",
//		"Units":        "qty,scale=6",
//		"WeBought":     "side,buy=true,sell=false",
//	}, store.Convert("Units", sdk.Units.String, sdk.ParseUnits))
//
// Each key is the path of a field, and each value a tag as for [Ensure]. Only these fields are stored, in the order of
// their paths; the others read back as zero, and T's own tags are ignored. List each unwanted field with the tag "-":
// Ensure creates no stream for a type with an unlisted field, and Append refuses a value there.
//
// Call Register before the type is used with any store. A later call with the same tags and converted fields has no
// effect. Register is safe for concurrent use. The error is schema.ErrSchema for any other later call, an invalid tag,
// an unknown path, or a path through a pointer.
func Register[T any](tags map[string]string, converters ...Converter) error {
	var inner []structs.Converter
	for _, c := range converters {
		inner = append(inner, c.inner)
	}
	return structs.Register(reflect.TypeFor[T](), tags, inner)
}

// A Converter converts one field of a registered struct to and from text. Create it with [Convert].
type Converter struct{ inner structs.Converter }

// Convert returns a Converter for a field whose type F has no usable text methods. The first argument is the field's
// path, as in [Register]. The field's tag says how the text is stored: as a decimal, an ID or a dictionary string. For
// ts, or a name that ends in _ts, the text is an RFC 3339 time, or a number if the tag has a unit.
//
// The parse function receives the text that the format function returned, except that a decimal is padded to its scale
// and a time is in UTC. Empty text reads back as the zero value. Both functions must be safe for concurrent use.
func Convert[F any](field string, format func(F) string, parse func(string) (F, error)) Converter {
	return Converter{structs.NewConverter(field, format, parse)}
}
