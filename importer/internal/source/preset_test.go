package source

import "testing"

// TestNames: what a file's name says.
func TestNames(t *testing.T) {
	for _, c := range []struct{ preset, name, symbol, date string }{
		{"lobster", "AAPL_2012-06-21_34200000_57600000_message_50.csv", "AAPL", "2012-06-21"},
		{"lobster", "lobster_AAPL_2012-06-21_message_50.csv.gz", "AAPL", "2012-06-21"},
		{"lobster", "BRK.B_2012-06-21_34200000_57600000_message_1.csv", "BRK.B", "2012-06-21"},
		{"lobster", "messages.csv", "", ""},
		{"binance-trades", "BTCUSDT-trades-2024-08-08.zip", "BTCUSDT", ""},
		{"binance-trades", "BTCUSDT_240927-trades-2024-08-08.csv", "BTCUSDT_240927", ""},
		{"binance-aggtrades", "binance_spot_XRPETH-aggTrades-2019-10-11_13.csv", "XRPETH", ""},
		{"kraken", "XBTUSD.csv", "XBTUSD", ""}, {"kraken", "trades_2023.csv", "", ""},
		{"kraken", "kraken_BCHEUR.csv", "BCHEUR", ""}, {"kraken", "coinbaseEUR.csv.gz", "", ""},
		{"kraken", "1INCHUSD.csv", "1INCHUSD", ""}, {"kraken", "DOT.SUSD.csv", "DOT.SUSD", ""},
		{"kraken", "BTC_USD.csv", "BTC_USD", ""}, {"kraken", "XBTUSD_60.csv", "", ""},
		{"binance-trades", "币安人生USDT-trades-2025-10-20.csv", "币安人生USDT", ""}, {"binance-trades",
			"my BTCUSDT-trades-2025-10-20.csv", "", ""},
	} {
		symbol, date := preset(t, c.preset).fromName(plainName(c.name))
		if symbol != c.symbol || date != c.date {
			t.Errorf("%s: %q, %q, want %q, %q", c.name, symbol, date, c.symbol, c.date)
		}
	}
}

// TestPresetsAreWhole: each has a schema that all of its rules fit, or none.
func TestPresetsAreWhole(t *testing.T) {
	for _, p := range Presets() {
		s, err := p.Schema()
		if p.Same {
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", p.Name, err)
			continue
		}
		for _, r := range p.Rules {
			if _, ok := s.Index(r.To); !ok && r.To != "ts" {
				t.Errorf("%s: no field %s", p.Name, r.To)
			}
			if r.As.bind == nil || r.As.about == "" {
				t.Errorf("%s: %s has no conversion", p.Name, r.To)
			}
		}
		for _, k := range p.Key {
			if _, ok := s.Index(k); !ok {
				t.Errorf("%s: the key has no field %s", p.Name, k)
			}
		}
	}
}
