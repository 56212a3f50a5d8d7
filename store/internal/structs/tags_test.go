package structs

import "testing"

func TestSnakeCase(t *testing.T) {
	for name, want := range map[string]string{
		"TS": "ts", "VenueTS": "venue_ts", "ClOrdID": "cl_ord_id", "HTTPCode": "http_code", "VWAP": "vwap",
		"NumIDs": "num_ids", "IDsSeen": "ids_seen", "FXUser": "fx_user", "Px2": "px2", "Leg2Px": "leg2_px",
		"Bid_Px": "bid_px", "IsOpen": "is_open",
	} {
		if got := snakeCase(name); got != want {
			t.Errorf("%s becomes %s, want %s", name, got, want)
		}
	}
}
