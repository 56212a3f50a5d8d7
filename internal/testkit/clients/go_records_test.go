//go:build unix

package clients

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"

	"example.com/ledger/store"
)

// These structs hold numbers as text, so that the client checks their ranges and not the adapter.

type goOrder struct {
	Seq uint64
	TS  time.Time
	N   string `ledger:"n,u64,scale=0"`
	ID  string `ledger:"id,char16"`
	Sym string `ledger:"sym,dict=u16"`
	Px  string `ledger:"px,scale=2"`
}

type goLaterOrder struct {
	Seq       uint64
	TS        time.Time
	N         string `ledger:"n,u64,scale=0"`
	ID        string `ledger:"id,char16"`
	Symbol    string `ledger:"symbol,dict=u32"`
	Px        string `ledger:"px,scale=2"`
	Reference string `ledger:"reference_at_the_venue,uuid"`
}

type goTrade struct {
	Seq   uint64
	TS    time.Time
	Trade string `ledger:"trade,u64,scale=0"`
	Sym   string `ledger:"sym,dict=u16"`
	Venue string `ledger:"venue,u16,scale=0"`
	Px    string `ledger:"px,scale=2"`
	Qty   string `ledger:"qty,scale=0"`
	Flags string `ledger:"flags,u32,scale=0"`
}

type goValues struct {
	Seq     uint64
	TS      time.Time `ledger:"ts,unit=us"`
	Tiny    string    `ledger:"tiny,i8,scale=0"`
	Octet   string    `ledger:"octet,u8,scale=0"`
	Small   string    `ledger:"small,i16,scale=0"`
	Word    string    `ledger:"word,u16,scale=0"`
	Medium  string    `ledger:"medium,i32,scale=0"`
	Lots    string    `ledger:"lots,u32,scale=0"`
	Large   string    `ledger:"large,scale=0"`
	Huge    string    `ledger:"huge,u64,scale=0"`
	Px      string    `ledger:"px,scale=2"`
	Fine    string    `ledger:"fine,u64,scale=18"`
	VenueTS time.Time
	ID      string `ledger:"id,char8"`
	Ref     string `ledger:"ref,uuid"`
	Sym     string `ledger:"sym,dict=u16"`
}

// A goStream is a store.Typed that takes and returns words.
type goStream interface {
	stream() *store.Stream
	append(ctx context.Context, words []string) ([]store.Appended, error)
	openProducer(ctx context.Context, name string, o store.ProducerOptions) (*goProducer, error)
	decode(ctx context.Context, step store.Records) ([]record, error)
	find(ctx context.Context, field string, ids []string) ([]record, error)
}

type goProducer struct {
	untypedProducer
	send func(ctx context.Context, words []string) (*store.Pending, error)
	sent []*store.Pending
}

type untypedProducer interface {
	Newest() uint64
	Flush(context.Context) error
	Close() error
}

func ensureTyped(ctx context.Context, db *store.Store, name, schemaText string) (goStream, error) {
	return map[string]func(context.Context, *store.Store, string) (goStream, error){
		orderSchema: ensureAs[goOrder], laterSchema: ensureAs[goLaterOrder],
		tradeSchema: ensureAs[goTrade], valueSchema: ensureAs[goValues],
	}[schemaText](ctx, db, name)
}

type typed[T any] struct{ store.Typed[T] }

func ensureAs[T any](ctx context.Context, db *store.Store, name string) (goStream, error) {
	t, err := store.Ensure[T](ctx, db, name, store.Config{AnyDurability: true})
	return typed[T]{t}, err
}

func (t typed[T]) stream() *store.Stream { return t.Stream() }

func (t typed[T]) append(ctx context.Context, words []string) ([]store.Appended, error) {
	return t.Append(ctx, fromWords[T](words))
}

func (t typed[T]) openProducer(ctx context.Context, name string, o store.ProducerOptions) (*goProducer, error) {
	p, err := t.OpenProducer(ctx, name, o)
	send := func(ctx context.Context, words []string) (*store.Pending, error) {
		return p.Send(ctx, fromWords[T](words))
	}
	return &goProducer{untypedProducer: p, send: send}, err
}

func (t typed[T]) decode(ctx context.Context, step store.Records) ([]record, error) {
	values, err := t.DecodeContext(ctx, step)
	return toWords(values), err
}

func (t typed[T]) find(ctx context.Context, field string, ids []string) ([]record, error) {
	values, err := t.Find(ctx, field, ids...)
	return toWords(values), err
}

func fromWords[T any](words []string) (values []T) {
	for r := range slices.Chunk(words, reflect.TypeFor[T]().NumField()-1) {
		var value T
		for i, word := range r {
			field := reflect.ValueOf(&value).Elem().Field(i + 1)
			if field.Kind() == reflect.String {
				field.SetString(word)
			} else if word != "" {
				field.Set(reflect.ValueOf(time.Unix(0, must(strconv.ParseInt(word, 10, 64)))))
			}
		}
		values = append(values, value)
	}
	return values
}

func toWords[T any](values []T) (rows []record) {
	for _, value := range values {
		var r record
		for _, field := range reflect.ValueOf(value).Fields() {
			r = append(r, toWord(field.Interface()))
		}
		rows = append(rows, r)
	}
	return rows
}

func toWord(value any) string {
	t, isTime := value.(time.Time)
	switch {
	case !isTime:
		return fmt.Sprint(value)
	case t.IsZero():
		return ""
	}
	return fmt.Sprint(t.UnixNano())
}
