package replay

import (
	"fmt"
	"math"
	"reflect"
)

// difference returns a place where two loaded states differ, such as state.Accounts[alice].Qty.
//
// Unlike reflect.DeepEqual, it passes over what no snapshot can hold or tell apart: functions, channels, and whether an
// empty slice or map is nil. NaN equals NaN.
func difference(a, b any) (place string, different bool) {
	place, different = comparison{}.values(reflect.ValueOf(a), reflect.ValueOf(b))
	return "state" + place, different
}

// A comparison has the pairs of pointers and maps that were visited, because a state may have cycles.
type comparison map[visit]bool

type visit struct {
	a, b uintptr
	typ  reflect.Type
}

// isNew reports whether two pointers or maps are still to be compared.
func (c comparison) isNew(a, b reflect.Value) bool {
	v := visit{a.Pointer(), b.Pointer(), a.Type()}
	if v.a == v.b || c[v] {
		return false
	}
	c[v] = true
	return true
}

func (c comparison) values(a, b reflect.Value) (place string, different bool) {
	if !a.IsValid() || !b.IsValid() {
		return "", a.IsValid() != b.IsValid()
	}
	if a.Type() != b.Type() {
		return "", true
	}
	switch a.Kind() {
	case reflect.Func, reflect.Chan, reflect.UnsafePointer:
		return "", false
	case reflect.Pointer:
		if !c.isNew(a, b) {
			return "", false
		}
		return c.values(a.Elem(), b.Elem())
	case reflect.Interface:
		return c.values(a.Elem(), b.Elem())
	case reflect.Struct:
		return c.fields(a, b)
	case reflect.Slice, reflect.Array:
		return c.elements(a, b)
	case reflect.Map:
		return c.entries(a, b)
	case reflect.Float32, reflect.Float64:
		bothNaN := math.IsNaN(a.Float()) && math.IsNaN(b.Float())
		return "", a.Float() != b.Float() && !bothNaN
	}
	return "", !a.Equal(b)
}

func (c comparison) fields(a, b reflect.Value) (string, bool) {
	for i := range a.NumField() {
		if place, different := c.values(a.Field(i), b.Field(i)); different {
			return "." + a.Type().Field(i).Name + place, true
		}
	}
	return "", false
}

func (c comparison) elements(a, b reflect.Value) (string, bool) {
	if a.Len() != b.Len() {
		return "", true
	}
	for i := range a.Len() {
		if place, different := c.values(a.Index(i), b.Index(i)); different {
			return fmt.Sprintf("[%d]%s", i, place), true
		}
	}
	return "", false
}

func (c comparison) entries(a, b reflect.Value) (string, bool) {
	if a.Len() != b.Len() {
		return "", true
	}
	if !c.isNew(a, b) {
		return "", false
	}
	for key, value := range a.Seq2() {
		if place, different := c.values(value, b.MapIndex(key)); different {
			return fmt.Sprintf("[%.40v]%s", fmt.Sprint(key), place), true
		}
	}
	return "", false
}
