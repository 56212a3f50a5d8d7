package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const statedFlags = "--role side=way --values 'way:{0=sell,1=buy}' --null price=0.00"

// succeed runs a command whose arguments have no spaces, and returns all that it prints.
func succeed(t *testing.T, line string) string {
	t.Helper()
	code, out, errs := command(t, strings.Fields(line)...)
	if code != exitOK {
		t.Fatalf("%s: exit code %d: %s", line, code, errs)
	}
	return out + errs
}

func wantMeanings(t *testing.T, dir, want string) {
	t.Helper()
	_, out, errs := command(t, "stat", dir, "--format", "json")
	var parts []struct{ Meanings string }
	if err := json.Unmarshal([]byte(out), &parts); err != nil || len(parts) == 0 {
		t.Fatalf("stat %s: %v: %s", dir, err, errs)
	}
	for _, part := range parts {
		if part.Meanings != want {
			t.Errorf("%s states %q, want %q", dir, part.Meanings, want)
		}
	}
}

func TestMeaningsSurviveEveryCopy(t *testing.T) {
	for name, more := range map[string]string{"plain": "", "set": " --partitions 2 --key qty"} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			succeed(t, "create s --capacity 16 --field price:i64:2 --field qty:i32 --field way:u8"+more)
			check := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			check(os.WriteFile("rows.csv", []byte("ts,price,qty,way\n1s,10,1,1\n2s,11,2,0\n"), 0o600))
			succeed(t, "append s rows.csv")
			succeed(t, "backup s early")
			succeed(t, "alter s --values way:{1=BUY,0=Sell}")
			succeed(t, "alter s --null price=0")
			wantMeanings(t, "s", statedFlags)

			succeed(t, "backup s early")
			wantMeanings(t, "early", statedFlags)
			succeed(t, "create like --like s")
			wantMeanings(t, "like", statedFlags)
			succeed(t, "migrate s moved --rename way=dealt --change price:i64:4")
			wantMeanings(t, "moved", "--role side=dealt --values 'dealt:{0=sell,1=buy}' --null price=0.0000")

			bucket := "file://" + filepath.ToSlash(t.TempDir())
			succeed(t, "seal s")
			succeed(t, "tier set s "+bucket)
			succeed(t, "tier upload s")
			succeed(t, "tier restore "+bucket+" restored")
			wantMeanings(t, "restored/s", statedFlags)

			if more != "" {
				succeed(t, "alter early --partitions 3")
				wantMeanings(t, "early", statedFlags)
				return
			}
			check(os.Remove("early/stream.json"))
			succeed(t, "repair early --apply")
			wantMeanings(t, "early", statedFlags)
		})
	}
}

func TestMeaningsFollowRenamesAndAreWithdrawn(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, "create s --capacity 16 --field px:i64:2 --field side:u8 --values side:{1=buy,2=sell} --holds fills")
	succeed(t, "alter s --rename side=way --add fee:i32:2 --null fee=min")
	wantMeanings(t, "s", "--values 'way:{1=buy,2=sell}' --null fee=-21474836.48 --holds fills")
	succeed(t, "alter s --values way:{} --null fee= --holds auto")
	wantMeanings(t, "s", "")
}

func TestInvalidMeaningsChangeNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	succeed(t, "create s --capacity 16 --field px:i64:2 --field qty:i64 --field side:u8 --field id:uuid")
	for flags, want := range map[string]string{
		"--role colour=px":             "not one of the roles",
		"--role price=paid":            `no field "paid"`,
		"--role price=id":              "no number",
		"--role price":                 "want role=field",
		"--role px=px,price=side":      "given twice",
		"--values side:{1=long}":       "buy, sell, none",
		"--values side:{1=buy,1=sell}": "both",
		"--values side:1=buy":          "in quotes",
		"--values px:{1=buy}":          "holds no codes",
		"--null side=256":              "256",
		"--null px=0.001":              "0.001",
		"--null id=0":                  "is an ID",
		"--holds quotes":               "fills, orders or table",
	} {
		code, _, errs := command(t, append([]string{"alter", "s", "--capacity", "32"}, strings.Fields(flags)...)...)
		if code != exitUsage || !strings.Contains(errs, want) {
			t.Errorf("%s: exit code %d, %s; want %q", flags, code, errs, want)
		}
	}
	wantMeanings(t, "s", "")
	if out := succeed(t, "stat s --format json"); !strings.Contains(strings.ReplaceAll(out, " ", ""), `"capacity":16`) {
		t.Errorf("a refused change has altered the stream: %s", out)
	}
}
