package metafile

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestKeptVersionFollowsFromMembers(t *testing.T) {
	for kept, want := range map[int]int{1: 1, 2: 3, 3: 3, 4: 4} {
		s, err := DecodeStream("", objects(t)["stream.json"].b)
		if err != nil {
			t.Fatal(err)
		}
		s.Version = kept
		b, err := s.Encode()
		if err != nil {
			t.Fatal(err)
		}
		var old Stream // as release a7945b9 reads and checks it
		if err := json.Unmarshal(b, &old); err != nil || old.Version != want || old.needs() != want {
			t.Errorf("version %d, members of version %d, want %d: %v", old.Version, old.needs(), want, err)
		}
		s.Version = want
		if got, err := DecodeStream("", b); err != nil || !reflect.DeepEqual(got, s) {
			t.Errorf("decoded %+v, want %+v: %v", got, s, err)
		}
	}
}
