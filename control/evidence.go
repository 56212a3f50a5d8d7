package control

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"strconv"
)

// Sync is stream.Stream.Sync. The error is errors.ErrUnsupported if the writer's release predates tamper evidence.
func (s *Stream) Sync() error {
	a, err := s.do(request{Do: "hello"})
	if err == nil && !a.Evidence {
		return fmt.Errorf("%w: process %d writes %s with an older release: upgrade or stop it",
			errors.ErrUnsupported, a.PID, s.dir)
	}
	if err == nil {
		_, err = s.do(request{Do: "sync"})
	}
	return err
}

// principalOf names a caller in the audit log. The kernel supplies the user ID, so a caller cannot choose it.
func principalOf(uid int) string {
	name := fmt.Sprint("uid ", uid)
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		name = u.Username
	}
	host, _ := os.Hostname() // the user alone still identifies the caller
	return name + "@" + host + " (control socket)"
}
