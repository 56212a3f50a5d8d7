package cli

import (
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func statedIn(t *testing.T, dir string) *schema.Meanings {
	t.Helper()
	r, err := stream.OpenReader(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	return r.Info().Meanings
}

func TestMeaningsComeBackFromExports(t *testing.T) {
	t.Chdir(t.TempDir())
	for i, own := range []struct{ field, buy, sell, flags string }{
		{"way:i8", "1", "-1", ""}, {"side:u8", "1", "0", ""}, {"side:u8", "2", "1", ""},
		{"way:char8", "X", "Y", ""}, {"side:u8", "X", "Y", "--strings side"},
	} {
		side, _, _ := strings.Cut(own.field, ":")
		source := fmt.Sprint("source", i)
		succeeds(t, fmt.Sprintf("create %s --durability os --field old:i64:2 --field qty:i32 --field %s %s "+
			"--role price=old --null old=-1 --holds fills --values %s:{%s=buy,%s=sell}",
			source, own.field, own.flags, side, own.buy, own.sell))
		succeeds(t, "alter "+source+" --rename old=paid")
		writeInput(t, "a.csv", fmt.Sprintf("ts,paid,qty,%s\n2024-03-04 10:00:00,10,100,%s\n"+
			"2024-03-04 10:00:01,12,30,%s\n2024-03-04 10:00:02,,5,%[2]s\n", side, own.buy, own.sell))
		succeeds(t, "import "+source+" a.csv -p csv --time-column ts")
		for j, format := range []string{"parquet", "arrows", "parquet --portable"} {
			name := fmt.Sprint("copy", i, "-", j)
			succeeds(t, fmt.Sprintf("export %s -o %s.%s", source, name, format))
			succeeds(t, fmt.Sprintf("import %s %[1]s.%s --durability os", name, []string{"parquet", "arrows"}[j%2]))
			prints(t, "query "+name+" --select count(),avg(paid),sum(qty) --where "+side+"==buy", "2,10.000000,105")
			for _, line := range []string{"positions %s --partial", "dump %s --raw-values"} {
				want, _ := succeeds(t, fmt.Sprintf(line, source))
				if got, _ := succeeds(t, fmt.Sprintf(line, name)); got != want {
					t.Errorf(line+":\n%s\nwant\n%s", name, got, want)
				}
			}
			if m := statedIn(t, name); m.Null["paid"] != -100 || m.Holds != schema.HoldsFills {
				t.Errorf("%s states %+v", name, m)
			}
		}
	}
	succeeds(t, "create standard --durability os --field paid:i64:2 --field qty:i32 --field side:u8 --null paid=0")
	isRefused(t, "import standard copy1-0.parquet -p parquet", "but not in the stream")
	succeeds(t, "import standard copy1-0.parquet -p parquet --map side=side:{1=buy,0=sell}")
	prints(t, "query standard --select sum(qty) --where side==buy", "105")
}

func TestImportStatesTheSidesThatItConverts(t *testing.T) {
	t.Chdir(t.TempDir())
	writeInput(t, "a.csv", "ts,px,qty,way,n\n2024-03-04 10:00:00,10,100,Buy,0\n2024-03-04 10:00:01,12,-30,Sell,1\n")
	for i, c := range []struct {
		flags    string
		isStated bool
	}{
		{"--map side=way:side", true}, {"--map side=way:{Buy=buy,Sell=sell}", true}, {"--signed-qty", true},
		{"--map side=n:int", false}, {"--map side=way:{Buy=7,Sell=1}", false},
	} {
		name := fmt.Sprint("s", i)
		succeeds(t, "import "+name+" a.csv -p csv --time-column ts --map px=px:2 --map qty=qty "+c.flags)
		m := statedIn(t, name).Clone()
		if isStated := m.Values["side"]["0"] == "buy"; isStated != c.isStated || m.Required {
			t.Errorf("%s states %+v", c.flags, m)
		}
	}
}
