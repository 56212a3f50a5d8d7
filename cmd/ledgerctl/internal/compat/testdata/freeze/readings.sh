# shellcheck shell=bash
# Part of freeze.sh: the stores with what an import remembers about parties, multipliers, events and fees.

worth() { # TWO has one trade of both parties; the amounts confirm the multiplier of ES, and deny that of ZC
	local n=0 body fill='52=20261012-14:30:00|60=20261012-14:30:00|150=F|31=10'
	for body in '880=M1|1=alice|54=1|55=TWO|32=100' '880=M1|1=bob|54=2|55=TWO|32=100' \
		'1=alice|54=1|55=ES|32=2|231=50|381=1000' '1=alice|54=1|55=ZC|32=2|231=5000|381=1000'; do
		n=$((n + 1))
		message "35=8|34=$n|49=V|56=D|$fill|17=E$n|37=O$n|$body|" && echo
	done >first.fix
	ctl create executions --shape execution --capacity 16
	ctl import executions first.fix
}
answered() { # STREAM COLUMNS FLAGS ROW...
	{ echo "Time,Symbol,Side,Quantity,Price,$2" && printf '2026-10-12T10:00:00Z,%s\n' "${@:4}"; } >"$1.csv"
	# shellcheck disable=SC2086
	ctl import "$1" "$1.csv" $3
}
answers() {
	answered events action,order_id '--skip action=A' ACME,Buy,5,9,A,11 ACME,Buy,2,9,T,11
	answered accepted Fee,Coin '--accept coin-fee=Fee' ETHUSD,Buy,100,9,0.1,ETH
	answered fee Fee,Coin '--map qty=Quantity:8:fee=Fee:unit=Coin' ETHUSD,Buy,100,9,0.1,ETH
	answered rebate Fee,Coin '--map qty=Quantity:8:rebate=Fee:unit=Coin' ETHUSD,Buy,100,9,-0.1,ETH
	printf '%s\n' time,bid_px,ask_px,thing 2026-10-12T10:00:0{0Z,1Z},1,2,x 2026-10-12T10:00:02Z,1,3,y >spare.csv
	ctl import spare spare.csv --accept spare=thing
}
