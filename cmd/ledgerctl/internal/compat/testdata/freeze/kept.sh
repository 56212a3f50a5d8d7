# shellcheck shell=bash
# Part of freeze.sh: the stores with a kept state. frozen_kept_test.go has the answers.

rows() { # LOCATION HEADER ROW...; each row begins with its minute after 10:00 on 2026-10-12
	{ echo "ts,$2" && printf '%s\n' "${@:3}" | sed -E 's/^([0-9]{2}),/2026-10-12T10:\1:00Z,/'; } |
		ctl append "$1" --defaults --batch 2
}
own_fills() { # LOCATION FLAG...
	ctl create "$1" --capacity 2 --field account:u32 --field sym:u32 --field side:u8 --field px:i64:2 --field qty:i64 \
		--field fee:i64:2 --values 'side:{0=buy,1=sell}' "${@:2}"
	rows "$1" account,sym,side,px,qty,fee 00,1,7,buy,10,100,1 01,1,7,buy,12,100,1 02,1,7,sell,13,50,1 \
		03,2,7,sell,13,10,2 04,1,7,sell,14,100,1
}
own_reports() { # LOCATION; O1 stays open, and O2 has ended
	ctl create "$1" --capacity 2 --field order:char8 --field account:u32 --field sym:u32 --field side:u8 \
		--field px:i64:2 --field qty:i64 --field filled:i64 --field status:char16 --values 'side:{0=buy,1=sell}'
	rows "$1" order,account,sym,side,px,qty,filled,status 00,O1,1,7,buy,10,100,0,new 01,O2,1,7,sell,12,30,0,new \
		02,O1,1,7,buy,10,100,40,partial 03,O2,1,7,sell,12,30,30,filled 04,O3,2,7,sell,13,5,0,new
}
drop() { # LOCATION END
	ctl seal "$1"
	ctl retain "$1" --before-seq "$2" --yes
}
kept_streams() { # ROOT
	own_fills "$1/fills"
	ctl positions "$1/fills" --fees fee --keep
	drop "$1/fills" 4

	own_fills "$1/set" --partitions 2 --key account
	drop "$1/set" 2

	own_fills "$1/adopted"
	printf '%s\n' account,symbol,quantity,cost 1,7,100,900 3,8,10,50 >"$work/statement.csv"
	ctl positions "$1/adopted" --since 2026-10-12 --opening "$work/statement.csv" --keep
	drop "$1/adopted" 4

	own_fills "$1/stateless"
	ctl alter "$1/stateless" --no-state
	drop "$1/stateless" 4

	own_reports "$1/reports"
	drop "$1/reports" 4

	# Order 1 has a fill. The fill of order 2 has another symbol, and so contradicts that order.
	local order=(--capacity 2 --field order:u64 --field sym:u32 --field side:u8 --field px:i64:2 --field qty:i64
		--values 'side:{0=buy,1=sell}')
	ctl create "$1/requests" "${order[@]}" --field kind:u8 --values 'kind:{1=limit,2=cancel}'
	ctl create "$1/executions" "${order[@]}" --holds fills
	ctl orders "$1/requests" "$1/executions" --open --keep
	rows "$1/requests" order,sym,side,px,qty,kind 00,1,7,buy,10,100,limit 01,2,8,sell,12,30,limit \
		02,3,7,buy,9,5,limit 03,3,7,buy,9,5,cancel 06,4,7,sell,13,20,limit
	rows "$1/executions" order,sym,side,px,qty 04,1,7,buy,10,40 05,2,9,sell,12,10 07,1,7,buy,10,5
	drop "$1/requests" 4
	drop "$1/executions" 2

	# The IDs are texts, which needs version 3 of a saved book.
	ctl create "$1/events" --capacity 2 --field order:char16 --field sym:u32 --field side:u8 --field px:i64:2 \
		--field qty:i64 --field kind:u8 --values 'side:{0=buy,1=sell}' --values 'kind:{1=limit,2=cancel,3=execute}'
	rows "$1/events" order,sym,side,px,qty,kind 00,FIRST-ORDER,7,buy,10,100,limit 01,SECOND-ORDER,7,sell,12,30,limit \
		02,THIRD-ORDER,7,buy,10,5,limit 03,FIRST-ORDER,7,buy,10,40,execute 04,SECOND-ORDER,7,sell,12,10,execute
	ctl book "$1/events" --keep
	drop "$1/events" 4
}
kept() {
	kept_streams data
	ctl backup data backup
}
kept_bucket() { # the first four records of each stream have expired
	local name
	mkdir bucket
	own_fills data/fills
	own_reports data/reports
	for name in fills reports; do
		ctl tier set data/$name "file://$PWD/bucket"
		ctl tier upload data/$name
		ctl retain data/$name --before-seq 4 --yes
		ctl tier expire data/$name --keep-days 1 --yes
		ctl seal data/$name
		ctl tier upload data/$name
	done
}
kept_cluster() { # "late", "timed" and "plain" follow the checkpoint in the Raft log
	local root=ledger://127.0.0.1:24002
	ctl cluster create node --node 127.0.0.1:24001
	start_node
	kept_streams $root
	stop_node TERM
	start_node
	own_fills $root/late
	drop $root/late 4
	ctl create $root/timed --field order:u64 --field side:u8 --field px:i64:2 --field qty:i64 --field kind:u8 \
		--field life:u8 --role tif=life --values 'side:{0=buy,1=sell}' --values 'kind:{1=limit,2=cancel}' \
		--values 'life:{0=gtc,1=ioc}'
	rows $root/timed order,side,px,qty,kind,life 00,1,buy,10,100,limit,gtc 01,2,buy,11,30,limit,ioc
	ctl create $root/plain --field order:u64 --field qty:i64 --field status:char8 --holds table
	rows $root/plain order,qty,status 00,1,5,new 01,1,5,filled
	stop_node KILL
}
kept_ranges() { # the parts of version 2 that kept_streams lacks
	local fills=(--capacity 2 --field account:u32 --field sym:u32 --field side:u8 --field px:i64:2 --field qty:i64
		--values 'side:{0=buy,1=sell}')
	ctl create data/begun "${fills[@]}" --keep-records 100

	# The reports of 10:00 and 10:01 are stored last, and only they are dropped.
	ctl create data/backfilled "${fills[@]}" --field order:char8 --field filled:i64 --field status:char16
	rows data/backfilled order,account,sym,side,px,qty,filled,status 10,O3,1,7,buy,9,5,0,new \
		11,O1,1,7,buy,10,100,40,partial 00,O1,1,7,buy,10,100,0,new 01,O2,1,7,sell,12,30,0,new
	ctl seal data/backfilled
	ctl retain data/backfilled --before 2026-10-12T10:05:00Z --yes

	# The purchase with a wrong year counts last.
	ctl create data/stray "${fills[@]}"
	rows data/stray account,sym,side,px,qty 2062-10-12T10:00:00Z,1,7,buy,99,5 00,1,7,buy,10,60 01,1,7,sell,12,20
	drop data/stray 2

	# The repair takes the corrupt segment from a journal, so nothing is lost: see kept_losses.
	ctl create data/lost "${fills[@]}" --durability os
	rows data/lost account,sym,side,px,qty 00,1,7,buy,10,1 01,1,7,buy,10,2 02,1,7,buy,10,4 03,1,7,buy,10,8 \
		04,1,7,buy,10,16 05,1,7,buy,10,32
	ctl seal data/lost
	echo garbage >data/lost/00000000000000000002.seg
	ctl repair data/lost --apply
	drop data/lost 6

	own_fills data/restated
	drop data/restated 4
	printf '%s\n' account,symbol,quantity,cost 2,7,-8,-100 >"$work/statement.csv"
	ctl positions data/restated --since 2026-10-13 --opening "$work/statement.csv" --keep

	# The lots fill a whole block of their table.
	ctl create data/lots "${fills[@]}" --capacity 2048
	seq 1100 | awk 'BEGIN { print "ts,account,sym,side,px,qty" } { print 1790000000 + $1 "000000000,1,7,buy," $1 ",2" }' |
		ctl append data/lots
	drop data/lots 1100
}
kept_losses() { # the journals no longer have the corrupt segment, so its two purchases are lost
	ctl create data --capacity 2 --field account:u32 --field sym:u32 --field side:u8 --field px:i64:2 --field qty:i64 \
		--values 'side:{0=buy,1=sell}'
	for minute in {10..29}; do
		rows data account,sym,side,px,qty "$minute,1,7,buy,10,1"
	done
	echo garbage >data/00000000000000000002.seg
	ctl repair data --apply || [ $? = 5 ]
	drop data 6
}
