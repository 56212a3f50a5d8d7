#!/usr/bin/env bash
# Writes the archives that ../stores does not have yet, each with the code of the commit in its
# name. An existing archive is never replaced. Needs Linux, GNU tar, Go and the git history.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
repository=$(git -C "$here" rev-parse --show-toplevel)
work=/tmp/ledger-freeze # appears in the stored bucket URL
mkdir "$work"
trap 'rm -rf "$work"' EXIT
fields=(px:i32:2 qty:i32 taker_acct:u32 sym:u16 side:u8)

records() { # [SYMBOL-PREFIX]
	echo ts,px,qty,taker_acct,sym,side
	for ((i = 0; i < 700; i++)); do
		px=$((10000 + i * 37 % 500))
		echo "$((1700000000 + i))000000000,${px:0:3}.${px:3},$((1 + i % 9)),$((1 + i % 3)),${1:-}$((1 + i % 4)),$((i % 2))"
	done
}
ctl() {
	[ -x "$source/ctl" ] || go -C "$source" build -o ctl ./cmd/ledgerctl
	"$source/ctl" --quiet "$@" >/dev/null
}
program() { # NAME ARGUMENT...
	go -C "$source/freeze" build -o "$1" common.go "$1.go" && "$source/freeze/$1" "${@:2}"
}
killed() {
	local status=0
	program "$@" || status=$?
	[ $status = 137 ]
}
create() { ctl create "$@" --capacity 256 "${fields[@]/#/--field=}"; }
fill() {
	create "$@"
	records | ctl append "$1" --batch 250
}

streams() {
	fill columns
	fill rows --layout rows --durability sealed
	fill retained --durability os
	ctl retain retained --before-seq 256 --yes
	ctl consumers retained --name risk --position 300 --hold 1000
	create imported
	records SYM >input.csv
	numbers=(1 2 3)
	[ "$commit" != 4a7f566 ] || numbers=(10 20 30)
	unit=--time-unit
	! git -C "$repository" merge-base --is-ancestor 323163ee "$commit" || unit=--time-format
	ctl import imported input.csv --preset csv --time-column ts $unit ns \
		--map px=px:2 --map qty=qty --map taker_acct=taker_acct --map sym=sym:text --map side=side
	create killed
	killed producer killed "${numbers[@]}"
}
layouts() {
	fill journals --journals 6
	fill packed --layout packed
	fill partitions --partitions 3 --key sym
}
progress() {
	fill source
	ctl positions source --to 400 --save positions.json
	killed migration source target
}
bucket() {
	fill tiered
	mkdir bucket
	ctl tier set tiered "file://$PWD/bucket"
	program tail tiered
	ctl retain tiered --before-seq 256 --yes
}
node() { killed node node "$1" "${fields[@]}"; }
sets() { killed sets node "${fields[@]}"; }
sessions() {
	create served/fills
	create node/fills
	killed sessions
}
tiers() {
	create node/fills
	mkdir bucket
	killed tiers "file://$PWD/bucket"
}
dictionary() { # three commits, of which the last changes an entry of the first
	ctl create orders --field sym:u32 --field px:i64:2
	{ echo ts,sym,px; seq -f '1700000000000000000,ORDER-%06.0f,1' 4000; } | ctl append orders --learn sym
	printf 'ts,sym,px\n1700000000000000000,ORDER-004001,1\n' | ctl append orders --learn sym
	printf 'ts,sym,px\n1700000000000000000,ORDER-000007,1.5\n' | ctl append orders
}
altered() {
	create node/fills
	killed altered node
	create tiered
	mkdir bucket
	ctl tier set tiered "file://$PWD/bucket"
	program altered bucket
	ctl retain tiered --before-seq 250 --yes
}
compacted() {
	local settings=(--compact-by sym,taker_acct --tombstone 'qty == 9' --tombstone-lifetime 1ns)
	ctl create state --capacity 128 "${fields[@]/#/--field=}" "${settings[@]}"
	ctl create node/state --capacity 128 "${fields[@]/#/--field=}" "${settings[@]}"
	killed compacted
}
signed() { # the keys protect nothing but this store
	ctl evidence keygen old
	ctl evidence keygen venue
	create tiered
	ctl evidence init tiered --key old.key
	records SYM | ctl append tiered --batch 250 --learn sym --evidence-key old.key
	ctl evidence rotate tiered --key old.key --new-key venue.key
	mkdir bucket anchor
	ctl tier set tiered "file://$PWD/bucket" --evidence-key venue.key
	"$source/ctl" evidence checkpoint tiered --key venue.key --anchor anchor >tiered.checkpoint
	"$source/ctl" evidence prove tiered 101 >record.proof
	ctl tier upload tiered
	ctl retain tiered --before-seq 256 --yes --evidence-key venue.key
	program tail tiered
	create node/fills
	killed signed
}
audited() { # signed streams that were tiered and altered, with their backups and proofs
	local key=(--evidence-key venue.key) name
	ctl evidence keygen venue
	mkdir bucket copies
	for name in early late; do # when the first records move to the bucket: before or after evidence init
		create $name
		[ $name = early ] || ctl evidence init $name --key venue.key
		records SYM | ctl append $name --batch 250 --learn sym
		if [ $name = early ]; then
			ctl tier set $name "file://$PWD/bucket"
			ctl tier upload $name
			ctl retain $name --before-seq 256 --yes
			ctl evidence init $name --key venue.key
		else
			ctl tier set $name "file://$PWD/bucket" "${key[@]}"
		fi
		"$source/ctl" evidence checkpoint $name --key venue.key >$name.checkpoint
		ctl alter $name --add fee:i32:2=0.05 --drop side "${key[@]}"
		records SYM | cut -d, -f1-5 | ctl append $name --batch 250 "${key[@]}"
		ctl alter $name --rename taker_acct=taker "${key[@]}"
		ctl tier upload $name
		ctl retain $name --before-seq 512 --yes "${key[@]}"
		ctl backup $name copies/$name
		ctl backup $name copies/$name-whole --self-contained
		"$source/ctl" evidence prove $name 801 >$name.proof
		"$source/ctl" evidence prove $name --since $name.checkpoint >$name-since.proof
	done
	ctl create overtaken --capacity 1000 "${fields[@]/#/--field=}" "${key[@]}"
	records | ctl append overtaken
	ctl backup overtaken copies/overtaken
	records | ctl append overtaken
	ctl retain overtaken --before-seq 1000 --yes "${key[@]}"
	"$source/ctl" evidence checkpoint overtaken --key venue.key >overtaken.checkpoint
	ctl backup overtaken copies/overtaken
	# The signer finds a schema version for which its log has no alteration, and signs it.
	create adopted "${key[@]}"
	records | ctl append adopted "${key[@]}"
	"$source/ctl" evidence checkpoint adopted --key venue.key >before.checkpoint
	cp -r adopted/evidence log
	ctl alter adopted --rename px=cost "${key[@]}"
	rm -r adopted/evidence
	mv log adopted/evidence
	"$source/ctl" evidence checkpoint adopted --key venue.key >adopted.checkpoint
}
book() { # two venues use the same order ID
	ctl create events --shape mbo --capacity 4
	printf '%s\n' ts,kind,order,side,px,qty,sym,venue 1,1,1,0,100,10,7,2 2,1,1,0,100,5,7,300 3,1,2,1,103,4,7,2 \
		4,1,3,1,104,1,7,300 | ctl append events --defaults
	ctl book events --save book.json
}
ids() { # the key protects nothing but this store
	local settings=(--capacity 256 --field id:uuid --field client_order_id:char24 --field qty:i32)
	ctl evidence keygen venue
	mkdir bucket
	ctl create tiered "${settings[@]}" --layout packed --evidence-key venue.key
	program ids tiered
	ctl tier set tiered "file://$PWD/bucket" --evidence-key venue.key
	"$source/ctl" evidence checkpoint tiered --key venue.key >tiered.checkpoint
	"$source/ctl" evidence prove tiered 101 >record.proof
	program tail tiered
	ctl create node/orders "${settings[@]}"
	killed ids node orders
}
executions() { # wednesday.fix is left for the test to import
	cp "$here"/../fix/*.fix .
	ctl create executions --shape execution --capacity 16
	ctl create mapped --shape execution --capacity 16
	for log in monday.fix tuesday.fix; do
		ctl import executions $log --preset fix
		ctl import mapped $log --preset fix --map sym=55+48+15 --map session=49 --multileg summary
	done
}
orders() { # FROM TO: those records, each with an ID
	records SYM | awk -v from="$1" -v to="$2" '
		NR == 1 { print $0 ",client_order_id" }
		NR - 2 >= from && NR - 2 < to { print $0 ",ORDER-" NR - 2 }'
}
years() { # more segments than a manifest holds; the key protects nothing but this store
	local key=(--evidence-key venue.key)
	ctl evidence keygen venue
	mkdir bucket
	ctl create tiered --capacity 2 "${fields[@]/#/--field=}" --field client_order_id:char16 "${key[@]}"
	ctl tier set tiered "file://$PWD/bucket" "${key[@]}"
	orders 0 520 | ctl append tiered --batch 2 --learn sym
	"$source/ctl" evidence checkpoint tiered --key venue.key >early.checkpoint
	ctl tier upload tiered
	ctl alter tiered --capacity 64 "${key[@]}"
	orders 520 700 | ctl append tiered --batch 4 "${key[@]}"
	"$source/ctl" evidence checkpoint tiered --key venue.key >tiered.checkpoint
	"$source/ctl" evidence prove tiered 101 >record.proof
	"$source/ctl" evidence prove tiered --since early.checkpoint >since.proof
	ctl tier upload tiered
	ctl retain tiered --before-seq 500 --yes "${key[@]}"
	program tail tiered
}
service() {
	killed service
	ctl retain data/orders --before-seq 100 --yes
}
compressed() { # NAME FLAG...: uploads 600 records of input.csv, of which the first 100 are not compressed
	ctl tier set "$1" "file://$PWD/bucket" "${@:2}"
	head -101 input.csv | ctl append "$1" --batch 100 --learn sym
	ctl tier upload "$1"
	ctl tier set "$1" "file://$PWD/bucket" --compress "${@:2}"
	sed '2,101d; 652,$d' input.csv | ctl append "$1" --batch 100
	ctl tier upload "$1"
}
expired() { # the first 200 records are from 1970, and have expired; the key protects nothing but this store
	local key=(--evidence-key venue.key) settings=(--capacity 100 "${fields[@]/#/--field=}") name
	orders 0 700 | sed -E '2,201s/^[0-9]+/1970-01-02/' >input.csv
	ctl evidence keygen venue
	mkdir bucket
	ctl create signed "${settings[@]}" --field client_order_id:char16 "${key[@]}"
	ctl create unsigned "${settings[@]}" --field client_order_id:char16
	compressed signed "${key[@]}"
	compressed unsigned
	"$source/ctl" evidence checkpoint signed --key venue.key >early.checkpoint
	# One stream expires by its setting. The other is told to, and still has the expired records on its disk.
	ctl retain signed --before-seq 400 --yes "${key[@]}"
	ctl tier set signed "file://$PWD/bucket" --compress --keep-days 20000 "${key[@]}"
	ctl tier expire signed --yes "${key[@]}"
	ctl tier expire unsigned --keep-days 20000 --yes
	"$source/ctl" evidence checkpoint signed --key venue.key >signed.checkpoint
	for name in signed unsigned; do
		sed '2,651d' input.csv | ctl append $name
	done
	rm input.csv
}
catalogued() { # the writer's catalogue begins with the 257th segment
	ctl create orders --capacity 2 "${fields[@]/#/--field=}" --field client_order_id:char16
	orders 0 520 | ctl append orders --batch 2 --learn sym
	ctl alter orders --capacity 64
	orders 520 700 | ctl append orders --batch 4
	ctl index orders --integers px
}
summarized() { # the keys protect nothing but this store
	ctl evidence keygen old
	ctl evidence keygen venue
	create fills
	ctl evidence init fills --key old.key
	records | sed -n 1,301p | ctl append fills --evidence-key old.key
	ctl evidence rotate fills --key old.key --new-key venue.key
	"$source/ctl" evidence checkpoint fills --key venue.key >early.checkpoint
	ctl retain fills --before-seq 256 --yes --evidence-key venue.key
	program summarized fills 300
	"$source/ctl" evidence checkpoint fills --key venue.key >fills.checkpoint
	"$source/ctl" evidence prove fills 401 >record.proof
}
snapshots() {
	killed snapshots upgraded 3:100 3:200 4:250
	killed snapshots rolled-back 3:100 3:200 4:250 3:250
	ctl retain upgraded/orders --before-seq 100 --yes
	ctl retain rolled-back/orders --before-seq 100 --yes
}
rules() { # second.fix is left for the test to import
	executions
	cp "$here"/../fix/rules/* .
	ctl create ruled --shape execution --capacity 16
	ctl import ruled first.fix --preset fix --rules senders.rules
	ctl create slices --shape execution --capacity 16
	ctl import slices slices.fix --preset fix
}
cluster() { # the key protects nothing but this store
	ctl evidence keygen venue
	mkdir bucket
	killed cluster "file://$PWD/bucket" "${fields[@]}" desk:u8
}
reinstated() { # the key protects nothing but this store
	ctl evidence keygen venue
	mkdir bucket
	killed reinstated "file://$PWD/bucket" "${fields[@]}"
}
combined() {
	ctl create killed --capacity 2048 "${fields[@]/#/--field=}"
	killed combined killed
}
lapsed() { # the first 100 records are from 1970 and are erased; the others in the bucket expire by a setting
	local name
	for name in mistyped corrected; do
		mkdir $name-bucket
		ctl create $name --capacity 100 "${fields[@]/#/--field=}"
		records | sed -E '2,101s/^[0-9]+/1970-01-02/; 652,$d' | ctl append $name
		ctl tier set $name "file://$PWD/$name-bucket"
		ctl tier upload $name
		ctl retain $name --before-seq 600 --yes
		ctl tier expire $name --keep-days 20000 --yes
		ctl tier set $name "file://$PWD/$name-bucket" --keep-days 7
		ctl tier expire $name --yes
		records | sed 2,651d | ctl append $name
	done
	# The setting is corrected while the objects are away, so the records are yet to come back.
	mkdir away
	mv corrected-bucket/*/segments/* away
	ctl tier set corrected "file://$PWD/corrected-bucket"
	mv away/* corrected-bucket/*/segments
	rmdir away
}
gateway() {
	killed gateway
	ctl retain data/orders --before-seq 100 --yes
}
replayed() {
	local runs=(3:100 3:200 4:250 3:250) root name newest
	killed snapshots -standby rolled-back "${runs[@]}"
	killed snapshots -dir in-files/snapshots in-files "${runs[@]}"
	killed snapshots discarded 3:100 3:200 3:250
	newest=$("$source/ctl" snapshots list discarded/state | tail -1 | cut -d, -f1)
	ctl snapshots discard discarded/state "$newest" --yes
	killed snapshots original 3:100 3:200 3:250
	for root in rolled-back in-files discarded original; do
		ctl retain $root/orders --before-seq 100 --yes
	done
	ctl migrate original/orders migrated-orders --capacity 128
	rm -r original/orders
	mv original migrated
	mv migrated-orders migrated/orders

	# The bucket gets 200 inputs. Its outputs were stored when there were 250, and their tail when there were 251.
	killed snapshots lost 3:250
	mkdir bucket
	for name in orders totals; do
		ctl tier set lost/$name "file://$PWD/bucket"
		ctl tier upload lost/$name
	done
	printf 'ts,id,account,qty\n250,ORDER-250,A1,2\n' | ctl append lost/orders
	program tail lost/totals
	rm -r lost
}
positions() {
	local columns=ts,account,sym,side,px,qty,fee
	local period=(--since 2026-10-13 --opening statement.csv --fees fee)
	# The stream is a restored copy, so that it has a lineage.
	ctl create original --capacity 2 --field account:u16 --field sym:u16 --field side:u8 --field px:i64:2 \
		--field qty:i32 --field fee:i64:2 --strings account,sym
	ctl backup original fills
	ctl backup fills earlier
	rm -r original
	printf '%s\n' $columns 2026-10-13T15:00:00Z,alice,ACME,buy,10,100,5 2026-10-13T15:00:01Z,alice,ACME,sell,12,40,1 |
		ctl append fills --learn account,sym
	printf '%s\n' account,symbol,quantity,cost,open_fees carol,ZINC,10,1000,3 >statement.csv
	ctl positions fills "${period[@]}" --save named.json
	ctl positions fills --fees fee --save fees.json
	rm statement.csv

	# The fills are in partition 0. The bust has another account, which puts it into partition 1.
	ctl create set --shape execution --capacity 16 --partitions 2 --key account
	printf '%s\n' ts,day,kind,exec,ref,flags,order,account,sym,side,px,qty \
		2026-10-13T15:00:00Z,20261013,execute,E1,,0,O1,alice,ACME,buy,10,7 \
		2026-10-13T15:00:01Z,20261013,execute,E2,,0,O2,bob,ACME,buy,11,2 \
		2026-10-13T15:00:02Z,20261013,execute,B1,E2,512,O2,carol,ACME,buy,11,2 |
		ctl append set --defaults --learn account,sym
	ctl positions set@0 --save partition.json
}
contracts() { # second.fix is left for the test to import
	cp "$here"/../fix/contracts/* .
	ctl create executions --shape execution --capacity 16
	ctl import executions first.fix --preset fix --rules senders.rules
}
kafka() { # needs Maven and a JDK
	make -C "$source" kafka-programs >/dev/null
	records | program kafka "$source" --capacity 256 "${fields[@]/#/--field=}" --field kafka_offset:u64
}
keys() { # the bucket begins after the drops, so it has 200 keys without their records
	program keys data
	ctl backup data/orders backup/orders
	program keys tiered
	mkdir bucket
	ctl tier set tiered/orders "file://$PWD/bucket"
	program tail tiered/orders
}
queues() { killed keys node; }
days() { # Monday's statement has 10 ACME for 90; Wednesday's session begins before Tuesday's last fill is stored
	ctl create executions --shape execution --capacity 2
	printf '%s\n' ts,day,kind,exec,order,account,sym,side,px,qty \
		2026-10-13T15:00:00Z,20261013,execute,E1,O1,alice,ACME,buy,10,7 \
		2026-10-13T16:00:00Z,20261013,execute,E2,O2,alice,ACME,sell,12,4 \
		2026-10-13T23:00:00Z,20261014,execute,E3,O3,alice,ACME,sell,13,8 \
		2026-10-13T17:00:00Z,20261013,execute,E4,O4,alice,ACME,buy,11,1 |
		ctl append executions --defaults --learn account,sym
	printf '%s\n' account,symbol,quantity,cost alice,ACME,10,90 >monday.csv
	ctl positions executions --day 2026-10-13 --opening monday.csv --save tuesday.json
	"$source/ctl" positions executions --day 2026-10-13 --opening monday.csv --lots >tuesday.csv
	rm monday.csv
}
fees() { # second.fix is left for the test to import
	cp "$here"/../fix/fees/* .
	ctl import executions first.fix --preset fix --map fee=12+137:4
}
symbols() { killed symbols; }
zones() { # a day begins at 17:00 in New York, so the last fill belongs to Wednesday
	ctl create fills --capacity 2 --field account:u16 --field sym:u16 --field side:u8 --field px:i64:2 --field qty:i32
	printf '%s\n' ts,account,sym,side,px,qty 2026-10-13T15:00:00Z,alice,ACME,buy,10,7 \
		2026-10-13T20:30:00Z,alice,ACME,buy,11,2 2026-10-13T21:30:00Z,alice,ACME,sell,13,8 |
		ctl append fills --learn account,sym
	ctl positions fills --day 2026-10-13 --tz America/New_York --offset 17h --save tuesday.json
}
states() {
	cp "$here"/../fix/states/* .
	ctl import executions first.fix
}
inferred() { # the flag is remembered with the mapping
	printf '%s\n' time,ticker,side,price,quantity,lots 2026-10-13T15:00:00Z,ACME,buy,10.25,700,7 >first.csv
	ctl import fills first.csv --map qty=lots
}
coded() { # DIRECTORY; 1 is a purchase, and the last fill has no price
	ctl create "$1" --capacity 2 --field ticker:u16 --field paid:i64:2 --field size:i32 --field way:i8 \
		--role price=paid --values 'way:{1=buy,-1=sell}' --null paid=min --holds fills
	printf '%s\n' ts,ticker,paid,size,way 1s,ACME,10,100,1 2s,ACME,12,30,-1 3s,ACME,,0,1 | ctl append "$1" --learn ticker
}
meanings() { # node/late follows the checkpoint in the Raft log
	coded data/trades
	ctl backup data/trades node/trades
	mkdir bucket
	ctl tier set data/trades "file://$PWD/bucket"
	program tail data/trades

	local -x LEDGER_TOKEN_FILE=$work/token
	(umask 077 && echo a-token-that-protects-only-this-store >"$LEDGER_TOKEN_FILE")
	ctl cluster create node --node 127.0.0.1:24001
	"$source/ctl" serve node --node 127.0.0.1:24001 --wire 127.0.0.1:24002 --http none \
		--token-file "$LEDGER_TOKEN_FILE" &
	timeout 60 sh -c "until '$source/ctl' ls ledger://127.0.0.1:24002; do sleep 1; done" >/dev/null 2>&1
	coded ledger://127.0.0.1:24002/late
	kill -KILL $!
	wait $! || true
}
removals() { # "removed" was removed, and "reused" was removed and created again with one record
	mkdir bucket
	for name in kept removed reused; do
		fill data/$name
		ctl tier set data/$name "file://$PWD/bucket"
		program tail data/$name
	done
	ctl backup data backup
	ctl rm data/removed --yes
	ctl rm data/reused --yes
	create data/reused
	records | sed -n 1,2p | ctl append data/reused
	ctl backup data backup
}
totals() {
	cp "$here"/../fix/totals/* .
	ctl import executions first.fix
}
expiry() {
	cp "$here"/../fix/expiry/* .
	ctl import executions first.fix
}
doubts() {
	cp "$here"/../fix/doubts/* .
	ctl import executions first.fix
	ctl import executions first.fix --again --rules later.rules
}
histories() { # the stream was restored to 300 records, and then got one with the time of record 0
	create data/fills
	records | sed -n 1,301p | ctl append data/fills
	ctl backup data early
	records | sed 2,301d | ctl append data/fills
	ctl backup data backup
	rm -r data
	ctl restore early data
	records | sed -n 1,2p | ctl append data/fills
	ctl backup data backup
	rm -r early
	create data/removed # without a bucket, so that its mark has its name
	ctl backup data backup
	ctl rm data/removed --yes
}
unadopted() { # a copy has uploaded the records from 300 on; the backup has the original's records
	mkdir bucket
	create data/fills
	records | sed -n 1,301p | ctl append data/fills
	ctl tier set data/fills "file://$PWD/bucket"
	program tail data/fills
	cp -r data copy
	records | sed 2,301d | ctl append data/fills
	ctl backup data backup
	rm -r data
	records | ctl append copy/fills
	program tail copy/fills
	rm -r copy
}
passes() { # the Raft log has two passes of compaction: order 1 has a null, and order 2 is a tombstone
	local -x LEDGER_TOKEN_FILE=$work/token
	local orders=ledger://127.0.0.1:24002/orders
	(umask 077 && echo a-token-that-protects-only-this-store >"$LEDGER_TOKEN_FILE")
	ctl cluster create node --node 127.0.0.1:24001
	"$source/ctl" serve node --node 127.0.0.1:24001 --wire 127.0.0.1:24002 --http none \
		--token-file "$LEDGER_TOKEN_FILE" &
	timeout 60 sh -c "until '$source/ctl' ls ledger://127.0.0.1:24002; do sleep 1; done" >/dev/null 2>&1
	ctl create $orders --capacity 2 --field order:u32 --field leaves:i32 --null leaves=min \
		--compact-by order --tombstone 'leaves <= 0' --tombstone-lifetime 1ns
	printf '%s\n' ts,order,leaves 1s,1, 2s,2,5 3s,2,0 4s,3,7 | ctl append $orders
	printf '%s\n' ts,order,leaves 5s,4,8 6s,5,9 7s,6,1 | ctl append $orders
	sleep 1 # for the seals
	ctl compact $orders
	ctl compact $orders
	kill -KILL $!
	wait $! || true
}
parties() { # the Raft log states a buyer and a seller; only orders.json has the entry of order 1
	local -x LEDGER_TOKEN_FILE=$work/token
	local trades=ledger://127.0.0.1:24002/trades
	(umask 077 && echo a-token-that-protects-only-this-store >"$LEDGER_TOKEN_FILE")
	ctl cluster create node --node 127.0.0.1:24001
	"$source/ctl" serve node --node 127.0.0.1:24001 --wire 127.0.0.1:24002 --http none \
		--token-file "$LEDGER_TOKEN_FILE" &
	timeout 60 sh -c "until '$source/ctl' ls ledger://127.0.0.1:24002; do sleep 1; done" >/dev/null 2>&1
	ctl create $trades --capacity 16 --field px:i32 --field qty:i32 --field a:u32 --field b:u32 --role buyer=a,seller=b
	printf '%s\n' ts,px,qty,a,b 1s,10,5,7,8 | ctl append $trades
	kill -KILL $!
	wait $! || true
	ctl create orders --shape order --capacity 2
	printf '%s\n' ts,px,qty,order,kind 1s,10,9,1,limit 2s,10,5,2,limit 3s,10,5,2,execute | ctl append orders --defaults
	ctl orders orders --save orders.json
	printf '%s\n' ts,px,qty,order,kind 4s,10,4,1,execute 5s,11,2,3,limit | ctl append orders --defaults
	ctl retain orders --before-seq 2 --yes
}
refusals() { # a drill has continued "other" in the backup, and "fills" has dropped a segment that the backup keeps
	fill data/fills
	fill data/other
	ctl backup data backup
	cp -r data drill
	records | sed -n 1,2p | ctl append drill/other
	ctl backup drill backup
	rm -r drill
	ctl retain data/fills --before-seq 256 --yes
	! ctl backup data backup
}
watched() { # the column venue is constant, and the column remark is empty
	printf '%s\n' time,symbol,side,price,qty,venue,remark 2026-10-14T15:00:00Z,BOLT,sell,11.5,300,X, \
		2026-10-14T15:00:01Z,ACME,buy,10.5,200,X, >first.csv
	ctl import fills first.csv
}
message() { # BODY, in which | stands for SOH
	local text="8=FIX.4.4|9=${#1}|$1" sum
	sum=$(printf %s "$text" | tr '|' '\001' | od -An -v -tu1 | awk '{ for (i = 1; i <= NF; i++) s += $i } END { print s }')
	printf '%s10=%03d|' "$text" $((sum % 256)) | tr '|' '\001'
}
lost() { # "rejected" lacks a fill of ACME with a bad price; the drop copy of "missing" has missed the messages 3 to 8
	local start='49=V|56=D|52=20261012-14:30:00' fill='1=A|54=1|150=F|32=100' now
	{
		message "35=8|34=1|$start|17=E1|37=O1|$fill|55=BOLT|31=10|" && echo
		message "35=8|34=2|$start|17=E2|37=O2|$fill|55=ACME|31=10|" && echo
		message "35=8|34=3|$start|17=E3|37=O3|$fill|55=ACME|31=ten|" && echo
	} >first.fix
	message "35=8|34=3|$start|17=E3|37=O3|$fill|55=ACME|31=10|" >corrected.fix
	ctl create rejected --shape execution --capacity 64
	ctl import rejected first.fix --rejects "$work/rejects"

	[ -x "$source/dropcopy" ] || go -C "$source/importer/dropcopy" build -o "$source/dropcopy" ./ledger-dropcopy
	printf '%s\n' '[DEFAULT]' ConnectionType=acceptor SocketAcceptHost=127.0.0.1 SocketAcceptPort=24003 \
		"FileStorePath=$work/sessions" "FileLogPath=$work/logs" '[SESSION]' BeginString=FIX.4.4 SenderCompID=D \
		TargetCompID=V >"$work/dropcopy.cfg"
	ctl create missing --shape execution --capacity 64
	"$source/dropcopy" "$work/dropcopy.cfg" missing &
	sleep 5
	now="49=V|56=D|52=$(date -u +%Y%m%d-%T)"
	{
		message "35=A|34=1|$now|98=0|108=600|" && sleep 1
		message "35=8|34=2|$now|17=E1|37=O1|$fill|55=ACME|31=10|60=20261012-14:30:00|" && sleep 1
		message "35=4|34=3|$now|36=9|" && sleep 1
		message "35=5|34=9|$now|" && sleep 1
	} >/dev/tcp/127.0.0.1/24003
	kill $!
	wait $!
}
owners() { # "data" is production; "drill" is a restored copy that no writer has opened; "removed" was removed in a drill
	fill data/fills
	fill data/removed
	ctl backup data backup
	ctl restore backup drill
	ctl rm drill/removed --yes
	fill node/fills
	ctl cluster create node --node 127.0.0.1:24001
}
start_node() { # serves the directory "node" until stop_node
	export LEDGER_TOKEN_FILE=$work/token
	(umask 077 && echo a-token-that-protects-only-this-store >"$LEDGER_TOKEN_FILE")
	"$source/ctl" serve node --node 127.0.0.1:24001 --wire 127.0.0.1:24002 --http none \
		--token-file "$LEDGER_TOKEN_FILE" &
	server=$!
	timeout 60 sh -c "until '$source/ctl' ls ledger://127.0.0.1:24002; do sleep 1; done" >/dev/null 2>&1
}
stop_node() { # SIGNAL
	kill "-$1" $server
	wait $server || true
	unset LEDGER_TOKEN_FILE
}
secrets() { # both clusters began without a secret; "offered" waits for its member 2, which has never started
	local name
	for name in issued offered; do
		fill node/fills
		ctl cluster create node --node 127.0.0.1:24001
		if [ $name = offered ]; then
			start_node
			ctl cluster join "$work/absent" --node 127.0.0.1:24003 --member 127.0.0.1:24001
			stop_node TERM
		fi
		rm node/.cluster/secret
		start_node
		timeout 60 sh -c "until ls node/.cluster/secret*; do sleep 1; done" >/dev/null 2>&1
		stop_node TERM
		mv node $name
	done
}
origins() { # "data" is a copy that adopted the backup before its first writer, and then removed a stream
	fill first/fills
	fill first/removed
	ctl backup first backup
	cp -r first data
	cp -r first rival
	rm -r first
	ctl backup data backup --adopt
	ctl seal data/fills
	ctl seal rival/fills
	ctl rm data/removed --yes
}
stray() { # the second dropped record has a time in the year 2100
	ctl create fills --capacity 2 --field n:u32
	printf '%s\n' ts,n 2026-10-12,0 2100-01-01,1 2026-10-13,2 2026-10-14,3 | ctl append fills --batch 2
	ctl retain fills --before-seq 2 --yes
}
. "$here/kept.sh"
. "$here/readings.sh"

freeze() { # COMMIT FUNCTION ARGUMENT...
	commit=$1 source=$work/$1 archive=$here/../stores/$1-$2.tar.gz
	[ ! -e "$archive" ] || return 0
	if [ ! -d "$source" ]; then
		mkdir "$source"
		git -C "$repository" archive "$commit" | tar -x -C "$source"
		cp -r "$here" "$source/freeze"
	fi
	mkdir "$work/$1-$2"
	cd "$work/$1-$2"
	"${@:2}"
	find . -type f -size +1M -exec fallocate --dig-holes {} \; # Raft logs are mostly zeros
	tar --sparse --sort=name --owner=0 --group=0 --numeric-owner -czf "$archive" -- *
}

freeze 4a7f566 streams
freeze a7945b9 streams
freeze a7945b9 layouts
freeze a7945b9 progress
freeze a7945b9 bucket
freeze e76a145 node columns
freeze 55d127a node packed
freeze a7945b9 node packed
freeze 15ac80d sets
freeze 84b67b8 sessions
freeze 0578aa0 tiers
freeze 6900696 dictionary
freeze 8e9e549 altered
freeze 900e1bc compacted
freeze f8d918c signed
freeze d54550d streams
freeze d54550d sets
freeze d54550d sessions
freeze d54550d tiers
freeze d54550d dictionary
freeze d54550d altered
freeze d54550d compacted
freeze d54550d signed
freeze d54550d book
freeze d54550d audited
freeze 38a416f ids
freeze 4aa0460 streams
freeze 4aa0460 node packed
freeze 4aa0460 ids
freeze 4aa0460 executions
freeze 4aa0460 years
freeze 4aa0460 service
freeze c68f28e3 streams
freeze c68f28e3 expired
freeze c68f28e3 catalogued
freeze c68f28e3 summarized
freeze c68f28e3 snapshots
freeze c68f28e3 rules
freeze c68f28e3 cluster
freeze 745f641c streams
freeze 745f641c contracts
freeze 745f641c positions
freeze 745f641c lapsed
freeze 745f641c gateway
freeze 745f641c replayed
freeze 745f641c reinstated
freeze 745f641c combined
freeze 745f641c kafka
freeze 6968b905 streams
freeze 6968b905 keys
freeze 6968b905 queues
freeze 6968b905 days
freeze 6968b905 fees
freeze 6968b905 symbols
freeze 1c7f03e6 streams
freeze 1c7f03e6 keys
freeze 1c7f03e6 queues
freeze 1c7f03e6 symbols
freeze 1c7f03e6 zones
freeze 1c7f03e6 states
freeze 1c7f03e6 inferred
freeze 14d280ed streams
freeze 14d280ed meanings
freeze 14d280ed removals
freeze 14d280ed totals
freeze 9d6d0e16 streams
freeze 9d6d0e16 removals
freeze 9d6d0e16 expiry
freeze 9d6d0e16 histories
freeze 9d6d0e16 unadopted
freeze 9d6d0e16 passes
freeze c4cabfac streams
freeze c4cabfac refusals
freeze c4cabfac watched
freeze 22149c5c doubts
freeze 192b1211 parties
freeze 323163ee streams
freeze 323163ee parties
freeze 323163ee lost
freeze 323163ee owners
freeze d7064b245 streams
freeze d7064b245 catalogued
freeze d7064b245 kept
freeze d7064b245 kept_bucket
freeze d7064b245 kept_cluster
freeze d7064b245 secrets
freeze d7064b245 origins
freeze d7064b245 stray
freeze d7064b245 worth
freeze d7064b245 answers
freeze 73909152c kept
freeze 73909152c kept_bucket
freeze 73909152c kept_cluster
freeze 73909152c kept_ranges
freeze 73909152c kept_losses
