package disk

// zeroPiece is how much WriteZeros writes at a time. The page cache makes its
// folios as large as the writes, and a later small store into a large folio
// would write all of it back; so it is a page.
const zeroPiece = 4096

var zeros [zeroPiece]byte

// WriteZeros writes size zero bytes to the start of f: real zeros in 4 KiB
// pieces, so that the space is there, and a store into a mapping of f neither
// meets a full disk nor changes the file's map of blocks. It doesn't sync.
func WriteZeros(f File, size int64) error { return writeZeros(f, size, size) }

// ReadInPages keeps the folios of f as small as WriteZeros made them, when f is read back from the disk. Reading ahead
// would make them large. It is a hint.
func ReadInPages(f File) {
	if host, ok := f.(*osFile); ok {
		host.stopReadingAhead()
	}
}

// zeroStep is the most that ZerosInSteps leaves to one sync.
const zeroStep = 4 << 20

// ZerosInSteps is Zeros for a large file. It syncs as it goes, because other syncs on the disk wait for all
// that one sync writes. The last step is left to the caller's sync.
func ZerosInSteps(size int64) func(File) error {
	return func(f File) error { return writeZeros(f, size, zeroStep) }
}

func writeZeros(f File, size, step int64) error {
	for off := int64(0); off < size; off += zeroPiece {
		if off > 0 && off%step == 0 {
			if err := f.DataSync(); err != nil {
				return err
			}
		}
		if _, err := f.WriteAt(zeros[:min(zeroPiece, size-off)], off); err != nil {
			return err
		}
	}
	return nil
}
