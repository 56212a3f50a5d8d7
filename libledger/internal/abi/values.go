package abi

import (
	"fmt"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
)

// symbolField returns the field of that name if it holds symbols, and otherwise nil.
func (s *openStream) symbolField(name string) *symbolField {
	for _, f := range s.symbols {
		if f.Name == name {
			return f
		}
	}
	return nil
}

func lookupSymbolField(h Handle, name string) (*symbolField, error) {
	s, err := lookup[*openStream](h)
	if err != nil {
		return nil, err
	}
	if f := s.symbolField(name); f != nil {
		return f, nil
	}
	return nil, fmt.Errorf("%w: %s has no field %.80q with dict", ErrArgument, s.stream.Name(), name)
}

// Symbol implements ledger_symbol.
func Symbol(h Handle, field, text string) (uint64, error) {
	f, err := lookupSymbolField(h, field)
	if err != nil {
		return 0, err
	}
	return f.parse(text)
}

// Declare implements ledger_declare. It encodes rows that have only the strings.
func Declare(h Handle, field string, texts []string) error {
	f, err := lookupSymbolField(h, field)
	if err != nil {
		return err
	}
	s, err := lookup[*openStream](h)
	if err != nil {
		return err
	}
	rows := make([]byte, len(texts)*s.width)
	for i, text := range texts {
		symbol, err := f.parse(text)
		if err != nil {
			return err
		}
		put(rows[i*s.width+f.Offset:], f.size, symbol)
	}
	ctx, cancel := s.call()
	defer cancel()
	_, err = s.encode(ctx, new(scratch), rows)
	return err
}

// Text implements ledger_text.
func Text(h Handle, field string, symbol uint64) (string, error) {
	f, err := lookupSymbolField(h, field)
	if err != nil {
		return "", err
	}
	return f.text(symbol)
}

func lookupMember(h Handle, row Rows, name string) (*openStream, *schema.Member, error) {
	s, err := lookupRows(h, row)
	if err != nil {
		return nil, nil, err
	}
	for i := range s.members {
		if s.members[i].Name == name {
			return s, &s.members[i], nil
		}
	}
	return nil, nil, fmt.Errorf("%w: %s has no field %.80q", ErrArgument, s.stream.Name(), name)
}

// Set implements ledger_set.
func Set(h Handle, row Rows, field, text string) error {
	s, m, err := lookupMember(h, row, field)
	if err != nil {
		return err
	}
	if m.Kind.IsID() {
		return values.PutID(m.Field, m.Bytes(row.Bytes), []byte(text))
	}
	if f := s.symbolField(field); f != nil {
		symbol, err := f.parse(text)
		if err == nil {
			put(row.Bytes[m.Offset:], f.size, symbol)
		}
		return err
	}
	if null, isDeclared := s.declaredNull(m); isDeclared && text == "" {
		put(row.Bytes[m.Offset:], m.Kind.Size(), uint64(null))
		return nil
	}
	if text, err = roles.StoredInteger(s.stream.Versions(), s.stream.Schema(), m.Name, text); err != nil {
		return err
	}
	number, err := values.ParseExactField(text, m.Field)
	if err != nil {
		return fmt.Errorf("%s: %w", field, err)
	}
	put(row.Bytes[m.Offset:], m.Kind.Size(), uint64(number))
	return nil
}

// Get implements ledger_get.
func Get(h Handle, row Rows, field string) (string, error) {
	s, m, err := lookupMember(h, row, field)
	if err != nil {
		return "", err
	}
	if m.Kind.IsID() {
		return string(m.AppendID(nil, m.Bytes(row.Bytes))), nil
	}
	if f := s.symbolField(field); f != nil {
		return f.text(load(row.Bytes[m.Offset:], f.size))
	}
	value := m.Kind.Int(row.Bytes[m.Offset:])
	if null, isDeclared := s.declaredNull(m); isDeclared && value == null {
		return "", nil
	}
	return string(m.AppendValue(nil, value)), nil
}

func (s *openStream) declaredNull(m *schema.Member) (int64, bool) {
	null, isDeclared := roles.Resolve(s.stream.Versions(), s.stream.Schema(), nil, nil).DeclaredNulls()[m.Name]
	return null, isDeclared
}
