package listing

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
)

// Pieces give the bytes of one writer, whatever came before, and wherever an error ends them.
func TestPiecesDoNotDependOnWorkers(t *testing.T) {
	failure := errors.New("damaged")
	for _, format := range []Format{CSV, JSON, JSONL} {
		for variant := range 8 {
			list := func(workers int) string {
				var out bytes.Buffer
				w := New(&out, format, []Column{{Name: "n", Kind: Number}, {Name: "s"}})
				write := func(_, piece int, w RowWriter) error {
					for i := range piece % 3 {
						var row Row
						row.Int(int64(piece))
						row.Text([]string{"plain", "=a,\"b\""}[i])
						if err := w.Write(&row); err != nil {
							return err
						}
					}
					if piece == 50 && variant&1 != 0 {
						return failure
					}
					return nil
				}
				var errs []error
				if variant&2 != 0 {
					errs = append(errs, write(0, 1, w))
				}
				if variant&4 != 0 {
					errs = append(errs, w.Flush())
				}
				errs = append(errs, InPieces(w, workers, 100, write), w.Close())
				return fmt.Sprint(out.String(), errors.Join(errs...))
			}
			for _, workers := range []int{2, 16} {
				if got, want := list(workers), list(1); got != want {
					t.Errorf("%v, variant %d, %d workers:\n%s\nwant\n%s", format, variant, workers, got, want)
				}
			}
		}
	}
}
