package control

import (
	"errors"
	"fmt"
)

// doAlterSchema is "alter" with a change of the schema. An older writer refuses it, whereas it would
// accept "alter" and ignore that member.
const doAlterSchema = "alter-schema"

// CheckSchemaChanges returns errors.ErrUnsupported if the writer's release cannot change a schema.
func (s *Stream) CheckSchemaChanges() error {
	a, err := s.do(request{Do: "hello"})
	if err != nil || a.Schemas {
		return err
	}
	return fmt.Errorf("%w: process %d writes %s with an older release that cannot change a schema: upgrade or stop it",
		errors.ErrUnsupported, a.PID, s.dir)
}
