package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Each file raises one question. stored has the symbols and quantities after each of its answers, in their order.
func TestEachAnswerToADoubtStoresItsRecords(t *testing.T) {
	const usual = "Time,Symbol,Side,Qty,Price"
	choice := regexp.MustCompile(`Complete this command: [^(]*\((.*)\)`)
	for _, c := range []struct{ header, rows, columns, stored string }{
		{",Fee", "BTCUSDT,Buy,2BTC,9,0.002BTC;BTCUSDT,Sell,1BTC,9,0.009USDT;BTCUSDT,Sell,0.5BTC,9,0.001BTC", "qty",
			"1.998 1.000 0.501 | 2.0 1.0 0.5"},
		{",Fee,FeeCoin", "BNBUSDT,Buy,2,9,0.002,BNB;ETHUSDT,Buy,2,9,0.002,BNB;ETHBNB,Buy,2,9,,", "qty",
			"1.998 2 2 | 2 2 2"},
		{",Fee,FeeCoin", "SOL-USD,Buy,10,9,-0.01,SOL;SOL-USD,Sell,5,9,-0.04,USD", "qty",
			"9.99 5.00 | 10.01 5.00 | 10 5"},
		{",Fee,FeeCoin", "SOL-USD,Buy,1,9,0.0010000004,SOL", "qty", "0.999 | 1"},
		{",Fee", "SOL/USD,Buy,10,9,0.01;SOL/USD,Sell,-9.99,9,0.09", "qty", "9.99 9.99 | 10.00 9.99"},
		{",Fee", "SOL,Buy,10,9,0.01;SOL,Sell,9.99,9,0.09;PERP,Buy,8,9,0.07;PERP,Sell,8,9,0.07", "qty",
			"10.00 9.99 8 8"},
		{",Total,Fee,FeeCoin", "SOL/USD,Buy,10,150,1500,0.01,SOL;SOL/USD,Sell,5,160,799.2,0.8,USD;" +
			"SOL/USD,Sell,4.99,160,797.6,0.8,USD", "qty", "9.99 5.00 4.99 | 10.00 5.00 4.99"},
		{",Ref", "A,Buy,1,9,x7;A,Buy,1,9,x7;A,Buy,2,9,x8;A,Buy,3,9,x9", "qty", "1 2 3 | 1 1 2 3"},
		{",Kunde", "A,Buy,1,9,ada;A,Sell,2,9,bob;A,Buy,3,9,bob;A,Sell,4,9,ada", "qty", "1 2 3 4 | 1 2 3 4"},
		{",Strike,Kind2", "A,Buy,1,9,50,CALL;A,Sell,1,9,50,PUT;A,Buy,1,9,,ETF", "sym",
			"A 50 CALL A 50 PUT A ETF | A A A"},
		{",Remark", "A,Buy,1,9,;A,Buy,2,9,VOID", "qty", "1 | 1 2"},
		{",Amount", "A,Buy,5,10,50;A,Buy,4,11,", "qty", "5 | 5 4"},
		{",Base", "A,Buy,100,50,2;A,Buy,120,40,3;A,Buy,225,45,5", "qty", "2 3 5 | 100 120 225"},
	} {
		t.Chdir(t.TempDir())
		file := usual + c.header + "\n1791903600," + strings.ReplaceAll(c.rows, ";", "\n1791903600,")
		writeInput(t, "a.csv", file)
		_, _, refusal := command(t, "import", "s", "a.csv")
		ways := choice.FindStringSubmatch(refusal)
		if ways == nil {
			t.Errorf("%s\noffers no choice:\n%s", file, refusal)
			continue
		}
		var stored []string
		for i, flags := range strings.Split(ways[1], " | ") {
			succeeds(t, fmt.Sprintf("import s%d a.csv --durability os %s", i, flags))
			dump, _ := succeeds(t, fmt.Sprintf("dump s%d --columns %s", i, c.columns))
			stored = append(stored, strings.Join(strings.Fields(dump)[1:], " "))
		}
		if !slices.Equal(stored, strings.Split(c.stored, " | ")) {
			t.Errorf("%s\n%s\nstores %q, want %s", file, refusal, stored, c.stored)
		}
	}
}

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
