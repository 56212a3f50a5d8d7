package cli

import "testing"

func TestFeesInTheCoinLeaveNoDust(t *testing.T) {
	t.Chdir(t.TempDir())
	writeInput(t, "a.json", `{"time":1791903600,"symbol":"ETH/USD","side":"buy","price":10,"qty":2,`+
		`"fee":{"cost":0.002,"currency":"ETH"}}`)
	const mapping = "--map qty=qty:8:fee=fee.cost:unit=fee.currency"
	isRefused(t, "import s a.json", mapping)
	succeeds(t, "import s a.json "+mapping)

	// The stream remembers the answer, also for another coin.
	writeInput(t, "b.json", `{"time":1791903700,"symbol":"SOL/USD","side":"buy","price":5,"qty":4,`+
		`"fee":{"cost":0.004,"currency":"SOL"}}`+"\n"+
		`{"time":1791903701,"symbol":"ETH/USD","side":"sell","price":11,"qty":1.998,`+
		`"fee":{"cost":0.02,"currency":"USD"}}`)
	succeeds(t, "import s b.json")
	prints(t, "dump s --columns qty", "1.998 3.996 1.998")

	writeInput(t, "c.csv", "ts,side,qty,px,fee\n1791903600,buy,2,10,2\n")
	const stated = "import other c.csv -p csv --time-column ts --map side=side:side "
	isRefused(t, stated+"--map qty=qty:fee=fee", "the fee is not less than the quantity")
	isRefused(t, stated+"--map qty=qty --map px=px:fee=fee", "belong to the quantity")
	_, _, refusal := command(t, fields(stated+"--map qty=qty:unit=fee")...)
	wantShown(t, refusal, "unit= follows fee=")
}
