package cli

import (
	"strings"
	"testing"

	"example.com/ledger/cluster"
)

func TestResumeAddresses(t *testing.T) {
	const listened, advertised = "127.0.0.1:0", "n1.invalid:7482"
	root := t.TempDir()
	n, err := cluster.Create(root, cluster.Options{Listen: listened, Advertise: advertised})
	if err == nil {
		err = n.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ listen, advertise, wire, want string }{
		{"", "", ":7481", listened + " " + advertised + " n1.invalid:7481"},
		{listened, "", "none", listened + " " + advertised + " "},
		{"", "n2.invalid:1", "0.0.0.0:7481", listened + " n2.invalid:1 n2.invalid:7481"},
		{"127.0.0.2:1", "", "127.0.0.1:7481", "127.0.0.2:1 127.0.0.2:1 127.0.0.1:7481"},
		{"0.0.0.0:7482", "", "127.0.0.1:0", "0.0.0.0:7482 " + advertised + " "},
		{"0.0.0.0:1", "", "none", "add --node-advertise"},
	} {
		f := nodeFlags{listen: c.listen, advertise: c.advertise}
		err := f.resume(root, advertised, c.wire)
		got := f.listen + " " + f.address() + " " + f.service
		if err == nil && got != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
}
