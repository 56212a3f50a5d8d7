package cli

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/store/connect"
)

const (
	listingFlagNames = " no-escape format raw-values"
	rangeFlagNames   = " tz from# to# since until where param max-staleness schema-version" + listingFlagNames
	groupFlagNames   = " every role holds offset session by null workers" + resultFlagNames + rangeFlagNames
	resultFlagNames  = " columns limit output/"
	policyFlagNames  = " tz before before-seq keep-records max-bytes max-age max-write-age consumed"
	anchorFlagNames  = " anchor anchor-cmd"
	signingFlagNames = " evidence-key/" + anchorFlagNames
	nodeFlagNames    = " node node-advertise node-ca/ node-cert/ node-key/"
)

// flagClasses classifies every flag. A plain name is carried out wherever its command works.
// The marks are: / a path, # refused on partitions. The conformance suite has what a cluster refuses.
var flagClasses = map[string]string{
	"create": "shape field strings like/ unit capacity journals durability layout sync-every first-seq append-time " +
		"compact-by tombstone tombstone-lifetime role values null holds " +
		"partitions key max-lag max-lag-wait" + policyFlagNames + signingFlagNames,
	"alter": "yes durability capacity layout journals sync-every keep-all partitions max-lag max-lag-wait" +
		" add drop rename change role values null holds no-state" + policyFlagNames + signingFlagNames,
	"append": "batch linger acks at# defaults learn raw delimiter schema-version" + valueFlagNames + listingFlagNames +
		signingFlagNames,
	"import": "preset list-presets dry-run tick rejects/ again dedupe key shape unit px-scale qty-scale " +
		"durability map set empty only skip change accept time-column date-column symbol file-name " +
		"columns delimiter skip-lines sheet skip-checks multileg rules/" +
		valueFlagNames + listingFlagNames + signingFlagNames,
	"dump": "amendments columns null limit reverse latest-by having order partial memory" + rangeFlagNames,
	"get":  "tz schema-version columns null max-staleness" + listingFlagNames,
	"tail": "tz amendments schema-version lines follow spin partial since where param columns null max-staleness" +
		listingFlagNames,
	"query": "stats memory select top having asof on tolerance asof-offset asof-where asof-partial partial amendments" +
		groupFlagNames,
	"candles": "stats memory amendments price quantity order empty plot follow running partial" + groupFlagNames,
	"levels": "stats memory amendments price quantity tick sides role holds by partial" +
		resultFlagNames + rangeFlagNames,
	"positions": "stats memory amendments method order taker maker opening/ save/ partial carry flat instruments/" +
		" role holds day map opening-account fees lots marks/ marks-stream changes offset decimal thousands" +
		" keep account symbol follow" + resultFlagNames + rangeFlagNames + signingFlagNames,
	"book": "memory amendments role holds fill-field levels quotes records ignore-venue opening/ save/ partial" +
		" keep" + resultFlagNames + rangeFlagNames + signingFlagNames,
	"bars": "stats memory amendments role holds order ticks volume price quantity by partial" +
		resultFlagNames + rangeFlagNames,
	"lifecycle": "schema-version memory amendments where partial max-staleness order-field fill-field" +
		" stats role holds tz exec history state param" + resultFlagNames + listingFlagNames,
	"orders": "stats memory amendments role holds fill-field open opening/ save/ partial" +
		" keep account follow" + resultFlagNames + rangeFlagNames + signingFlagNames,
	"latest": "stats amendments memory by having order null reverse save/ partial" + resultFlagNames + rangeFlagNames,
	"gaps":   "memory field by resets partial" + resultFlagNames + rangeFlagNames,
	"reconcile": "schema-version memory key compare ignore right-where partial since until where max-staleness" +
		" stats tz amendments param" + resultFlagNames + listingFlagNames,
	"export": "tz schema-version output/ partial portable columns null from to since until where param max-staleness amendments" +
		listingFlagNames,
	"consumers": "tz name position hold remove yes max-staleness" + listingFlagNames,
	"migrate":   "add drop rename change unit capacity layout quick skip-stranded partitions key" + signingFlagNames,
	"retain":    "dry-run yes" + policyFlagNames + listingFlagNames + signingFlagNames,
	"tier set": "endpoint region path-style sse lock lock-days legal-hold keep-days bandwidth tail-every off yes compress" +
		signingFlagNames,
	"serve": "wire http advertise-http host read-only private spin access/ token-file/ no-auth cert/ key/ client-ca/ " +
		"node-peers advertise " +
		"election-timeout drain-delay drain-timeout query-memory total-query-memory log config/ check" + nodeFlagNames +
		" log-level evidence-interval" + signingFlagNames,

	"ls":       "tz max-staleness" + listingFlagNames,
	"stat":     "tz versions reading max-staleness" + listingFlagNames,
	"segments": "tz max-staleness" + listingFlagNames,
	"inspect":  "format no-escape", "verify": "format no-escape against/ pubkey/ skip-tiered",
	"repair": "apply from/ format no-escape" + signingFlagNames, "rm": "yes",
	"backup":       "quick self-contained order adopt start-over",
	"restore":      "dry-run stream thin only-listed endpoint region path-style format no-escape",
	"tier status":  "format no-escape",
	"tier restore": "endpoint region path-style stream salvage thin", "tier verify": "deep orphans",
	"tier expire": "keep-days dry-run yes" + signingFlagNames, "tier heal": "dry-run bucket", "tier adopt": "yes",
	"tier tables":    "records remainder newest-schema",
	"cluster create": nodeFlagNames + signingFlagNames, "cluster join": "member learner replace wait" + nodeFlagNames,
	"cluster status": "format no-escape", "cluster recover": "yes",
	"bench": "duration format no-escape", "man": "dir/",

	"index":          "integers rebuild off",
	"struct":         "language name strings schema-version",
	"cluster backup": "wait stale adopt start-over",

	"snapshots list": "format no-escape", "snapshots discard": "yes",

	"seal":          signingFlagNames,
	"evidence init": "key/" + anchorFlagNames, "evidence checkpoint": "key/ latest" + anchorFlagNames,
	"evidence rotate": "key/ new-key/" + anchorFlagNames, "evidence new-generation": "key/ reason" + anchorFlagNames,
	"evidence prove": "against/ since/", "evidence check": "tz pubkey/ against/" + listingFlagNames,
	"evidence status": "tz format no-escape", "evidence log": "tz format no-escape",
}

const valueFlagNames = " tz time-format date fold decimal thousands currency round signed-qty"

func eachFlag(parent *cobra.Command, f func(command string, flag *pflag.Flag)) {
	for _, cmd := range parent.Commands() {
		cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) { f(commandName(cmd), flag) })
		eachFlag(cmd, f)
	}
}

// refuses requires a usage error that contains reason.
func (w workspace) refuses(line, reason string) {
	w.Helper()
	code, _, errs := command(w.T, strings.Fields(line)...)
	if code != 2 || !strings.Contains(errs, reason) || strings.Contains(errs, "invalid argument") && reason == "" {
		w.Errorf("%s: exit code %d, want 2 and %q: %s", line, code, reason, errs)
	}
}

func TestEveryFlagIsClassified(t *testing.T) {
	w := newWorkspace(t)
	w.run("create p --shape fill --capacity 8 --partitions 2 --key sym")
	required := map[string]string{"create": "--shape fill", "alter": "--capacity 8", "candles": "--every 1m",
		"bars":      "--ticks 2",
		"positions": "--taker taker --maker maker",
		"import":    "in.csv --preset csv --map sym=sym:text --time-column ts",
		"latest":    "--by sym", "gaps": "--field sym", "orders": "--role order=taker"}
	values := map[string]string{"bool": "true", "mode": "os", "layout": "rows", "duration": "1s"}
	eachFlag(newRoot(&app{}), func(name string, flag *pflag.Flag) {
		classes := strings.Fields(flagClasses[name])
		i := slices.IndexFunc(classes, func(c string) bool { return strings.TrimRight(c, "/#") == flag.Name })
		if i < 0 {
			t.Errorf("%s --%s: carry it out or refuse it on servers and partitions, then add it to flagClasses",
				name, flag.Name)
			return
		}
		rest := " " + required[name] + " --" + flag.Name + "=" + cmp.Or(values[flag.Value.Type()], "5")
		if strings.Contains(classes[i], "/") {
			w.refuses(name+" --"+flag.Name+"=s3://bucket/x", "URL")
		}
		if strings.Contains(classes[i], "#") {
			w.refuses(name+" p"+rest, "--"+flag.Name)
		}
	})
}

func TestLocalPathsRefuseURLs(t *testing.T) {
	w := newWorkspace(t)
	w.run("create s --shape fill --capacity 8")
	for _, url := range []string{"ledger://127.0.0.1:0/x", "https://127.0.0.1:0/x", "s3://bucket/x", "file:///x",
		"LEDGER://x", "ledger:/x"} {
		lines := []string{"backup s @", "backup @ copy", "migrate s @", "migrate @ new", "inspect @",
			"repair @", "import s @ --preset csv", "export s --format csv -o @", "tier upload @",
			"tier restore file:///missing @", "restore backup @", "serve @ --check", "cluster create @", "cluster join @",
			"cluster recover @", "cluster backup s @", "bench @"}
		if !connect.IsRemote(url) {
			lines = append(lines, "create @ --shape fill", "import @ in.csv --preset csv", "dump @", "ls @",
				"verify s @", "segments @")
		}
		for _, line := range lines {
			w.refuses(strings.Replace(line, "@", url, 1), url)
		}
	}
	t.Setenv("LEDGER_TOKEN_FILE", "s3://bucket/token")
	w.refuses("serve . --check", "URL")
	if entries, err := os.ReadDir("."); err != nil || len(entries) != 1 {
		t.Errorf("the directory holds %v, %v", entries, err)
	}
}

func TestConflictingFlagsAreRefused(t *testing.T) {
	w := newWorkspace(t)
	w.refuses("tier set s --off --keep-days 3", "--off")
	w.refuses("create ledger+unix://"+t.TempDir()+"/socket/s --shape fill --capacity 0", "--capacity")
}

func TestDumpRangeOfSinglePartition(t *testing.T) {
	w := newWorkspace(t)
	w.run("create s --field sym:u16 --capacity 8 --partitions 1 --key sym")
	w.feed(byAppend, "1Z,A", "2Z,B", "3Z,C")
	if got := w.run("dump s --from 1 --to 2 --columns sym"); got != "sym B" {
		t.Errorf("got %q", got)
	}
}

func TestTierVerifyChecksEveryPartition(t *testing.T) {
	w := newWorkspace(t)
	w.run("create s --field sym:u16 --capacity 1 --partitions 2 --key sym")
	w.setTier("s/000")
	w.feed("append s/000", "1Z,1")
	w.run("tier upload s/000")
	if code, _, errs := command(t, "tier", "verify", "s"); code == 0 || !strings.Contains(errs, "001") {
		t.Errorf("partition 1 has no bucket: exit code %d: %s", code, errs)
	}
}
