package cli

import (
	"os"
	"testing"

	"github.com/parquet-go/parquet-go"
)

// The files of several days can be read as one table only if their types are the same.
func TestTypesOfLatestDoNotDependOnTheValues(t *testing.T) {
	t.Chdir(t.TempDir())
	typesAfter := func(trade string) string {
		writeInput(t, "day.csv", "time,symbol,side,price,qty\n"+trade+"\n")
		succeeds(t, "import s day.csv")
		succeeds(t, "latest s --by sym -o latest.parquet")
		file, err := os.Open("latest.parquet")
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		return parquet.NewReader(file).Schema().String()
	}
	whole := typesAfter("2026-10-12T14:30:00Z,ACME,buy,15,3")
	if fractions := typesAfter("2026-10-13T14:30:00.123456789Z,BOLT,buy,15.125,0.5"); fractions != whole {
		t.Errorf("the types changed from\n%s\nto\n%s", whole, fractions)
	}
}
