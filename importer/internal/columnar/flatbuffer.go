package columnar

// A flatbuffer is the metadata of an Arrow message. Reading outside it yields zeros and sets err.
type flatbuffer struct {
	data []byte
	err  error
}

func (f *flatbuffer) slice(at, size int64) []byte {
	if at < 0 || size < 0 || size > int64(len(f.data))-at {
		f.err = errMetadata
		return nil
	}
	return f.data[at : at+size]
}

var errMetadata = damaged("invalid Arrow metadata")

// integer reads a signed integer of a size in bytes.
func (f *flatbuffer) integer(at, size int64) int64 {
	var word [8]byte
	copy(word[:], f.slice(at, size))
	return int64(le.Uint64(word[:])) << (64 - 8*size) >> (64 - 8*size)
}

// follow returns the table that the offset at a position points to.
func (f *flatbuffer) follow(at int64) flatTable { return flatTable{f, at + f.integer(at, 4)} }

// A flatTable is a table of a flatbuffer. At position 0 it is absent, and has only defaults.
type flatTable struct {
	*flatbuffer
	at int64
}

// field returns the position of a field, or 0.
func (t flatTable) field(id int64) int64 {
	if t.at == 0 {
		return 0
	}
	vtable := t.at - t.integer(t.at, 4)
	if 4+2*id >= t.integer(vtable, 2)&0xffff {
		return 0
	}
	if offset := t.integer(vtable+4+2*id, 2) & 0xffff; offset != 0 {
		return t.at + offset
	}
	return 0
}

func (t flatTable) number(id, size, byDefault int64) int64 {
	if at := t.field(id); at != 0 {
		return t.integer(at, size)
	}
	return byDefault
}

func (t flatTable) table(id int64) flatTable {
	if at := t.field(id); at != 0 {
		return t.follow(at)
	}
	return flatTable{t.flatbuffer, 0}
}

// vector returns the position and number of the elements, each of a size in bytes.
func (t flatTable) vector(id, size int64) (at, count int64) {
	if at = t.table(id).at; at == 0 {
		return 0, 0
	}
	return at + 4, int64(len(t.slice(at+4, t.integer(at, 4)*size))) / size
}

// structs returns the bytes of a string, or of a vector of structs or numbers.
func (t flatTable) structs(id, size int64) []byte {
	at, count := t.vector(id, size)
	return t.slice(at, count*size)
}

func (t flatTable) text(id int64) string { return view(t.structs(id, 1)) }

// tables iterates over a vector of tables.
func (t flatTable) tables(id int64) func(func(flatTable) bool) {
	return func(yield func(flatTable) bool) {
		at, count := t.vector(id, 4)
		for i := int64(0); i < count && t.err == nil && yield(t.follow(at+4*i)); i++ {
		}
	}
}

// keysMax bounds the search in custom metadata, which any number of fields may share.
const keysMax = 1024

// lookup returns the value of a key in a vector of KeyValue tables, or "".
func (t flatTable) lookup(id int64, key string) string {
	seen := 0
	for pair := range t.tables(id) {
		if pair.text(0) == key {
			return pair.text(1)
		}
		if seen++; seen > keysMax {
			t.err = overLimit("more than %d metadata keys", keysMax)
		}
	}
	return ""
}
