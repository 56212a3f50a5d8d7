package source

import "testing"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func preset(t *testing.T, name string) Preset {
	t.Helper()
	p, ok := ByName(name)
	if !ok {
		t.Fatalf("no preset %s", name)
	}
	return p
}
