package cli

import (
	"strings"
	"testing"
)

func TestConfigurationErrorsNameExpectedValue(t *testing.T) {
	for _, c := range []struct{ name, value, want string }{
		{"read-only", "yes", "true or false"},
		{"no-auth", "", "true or false"},
		{"node", "127.0.0.1", "HOST:PORT"},
		{"host", "https://ledger.example", "a host name"},
		{"host", "*.example", "a host name"},
		{"advertise", "node1:99999", "HOST:PORT"},
		{"advertise-http", "https://node1:99999", "https://node1:7480"},
		{"wire", "7481", "HOST:PORT"},
		{"http", "127.0.0.1:99999", "up to 65535"},
		{"advertise", ":7481", "HOST:PORT"},
		{"advertise-http", "node1:7480", "https://"},
		{"log", "xml", "text nor json"},
		{"drain-delay", "5", "as in 7d"},
		{"query-memory", "lots", "MiB"},
		{"election-timeout", "1ms", "20ms"},
		{"key", "key.pem", "cert"},
	} {
		for _, source := range []string{"flag", "file", "environment"} {
			t.Run(c.name+"/"+source, func(t *testing.T) {
				w, args := newWorkspace(t), []string{"serve", ".", "--check"}
				switch source {
				case "flag":
					args = append(args, "--"+c.name+"="+c.value)
				case "file":
					w.write("config", []byte(c.name+" = "+c.value))
					args = append(args, "--config", "config")
				default:
					t.Setenv("LEDGER_"+strings.ToUpper(strings.ReplaceAll(c.name, "-", "_")), c.value)
				}
				if code, _, errs := command(t, args...); code != exitUsage || !strings.Contains(errs, c.want) {
					t.Errorf("exit code %d: %s", code, errs)
				}
			})
		}
	}
}

func TestConflictingCredentialsWarn(t *testing.T) {
	for setting, value := range map[string]string{"token-file": "token", "no-auth": "true"} {
		w := newWorkspace(t)
		w.write("access", []byte("desk cert read *\n"))
		w.write("config", []byte(setting+" = "+value))
		code, _, errs := command(t, "serve", ".", "--check", "--read-only", "--access", "access", "--config", "config")
		if code != exitOK || !strings.Contains(errs, "ignored="+setting) {
			t.Errorf("%s: exit code %d: %s", setting, code, errs)
		}
	}
}
