//go:build libledger

package main

// #include "../loader/calls.h"
import "C"

import (
	"time"
	"unsafe"

	"example.com/ledger/libledger/internal/abi"
)

//export ledger_go_version
func ledger_go_version() C.int64_t { return C.LEDGER_ABI_VERSION }

//export ledger_go_open
func ledger_go_open(location C.in_text, options C.in_list, e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	where := c.text("location", location)
	return run(c, func() (abi.Handle, error) { return abi.Open(where, list(options)) })
}

//export ledger_go_close
func ledger_go_close(h C.int64_t, e *C.ledger_error) C.int64_t {
	return do(&call{out: e}, func() error { return abi.Close(abi.Handle(h)) })
}

//export ledger_go_note
func ledger_go_note(h C.int64_t, text *C.char, size C.size_t, e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	buffer := c.buffer(text, size)
	return run(c, func() (int, error) { return abi.Note(abi.Handle(h), buffer) })
}

//export ledger_go_ensure
func ledger_go_ensure(h C.int64_t, name C.in_text, layout C.in_layout, options C.in_list,
	e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	stream, fields := c.text("name", name), c.layout(layout)
	return run(c, func() (abi.Handle, error) { return abi.Ensure(abi.Handle(h), stream, fields, list(options)) })
}

//export ledger_go_symbol
func ledger_go_symbol(h C.int64_t, field, text C.in_text, e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	name, value := c.text("field", field), c.text("text", text)
	return run(c, func() (uint64, error) { return abi.Symbol(abi.Handle(h), name, value) })
}

//export ledger_go_declare
func ledger_go_declare(h C.int64_t, field C.in_text, texts C.in_list, e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	name := c.text("field", field)
	c.need("texts", unsafe.Pointer(texts))
	return do(c, func() error { return abi.Declare(abi.Handle(h), name, list(texts)) })
}

//export ledger_go_text
func ledger_go_text(h C.int64_t, field C.in_text, symbol C.uint64_t, text *C.char, size C.size_t,
	e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	name := c.text("field", field)
	return returnText(c, text, size, func() (string, error) { return abi.Text(abi.Handle(h), name, uint64(symbol)) })
}

//export ledger_go_set
func ledger_go_set(h C.int64_t, row unsafe.Pointer, width C.size_t, field, text C.in_text,
	e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	one, name, value := c.rows(row, width, 1), c.text("field", field), c.text("text", text)
	return do(c, func() error { return abi.Set(abi.Handle(h), one, name, value) })
}

//export ledger_go_get
func ledger_go_get(h C.int64_t, row C.in_rows, width C.size_t, field C.in_text, text *C.char, size C.size_t,
	e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	one, name := c.rows(unsafe.Pointer(row), width, 1), c.text("field", field)
	return returnText(c, text, size, func() (string, error) { return abi.Get(abi.Handle(h), one, name) })
}

//export ledger_go_route
func ledger_go_route(h C.int64_t, row C.in_rows, width C.size_t, e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	one := c.rows(unsafe.Pointer(row), width, 1)
	return run(c, func() (int, error) { return abi.Route(abi.Handle(h), one) })
}

// It does without run, whose closures would be a tenth of what C adds to an append.
//
//export ledger_go_append
func ledger_go_append(h C.int64_t, rows C.in_rows, width, count C.size_t, ranges *C.ledger_range, room C.size_t,
	e *C.ledger_error) (result C.int64_t) {
	c := &call{out: e}
	defer c.catch(&result)
	batch, results := c.rows(unsafe.Pointer(rows), width, count), c.ranges(ranges, room)
	if c.err != nil {
		return c.fail(c.err)
	}
	n, err := abi.Append(abi.Handle(h), batch, results)
	if err != nil {
		return c.fail(err)
	}
	return C.int64_t(n)
}

//export ledger_go_sync
func ledger_go_sync(h C.int64_t, e *C.ledger_error) C.int64_t {
	return do(&call{out: e}, func() error { return abi.Sync(abi.Handle(h)) })
}

//export ledger_go_producer
func ledger_go_producer(h C.int64_t, name C.in_text, options C.in_list, newest *C.uint64_t,
	e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	producer := c.text("name", name)
	return run(c, func() (abi.Handle, error) {
		opened, batches, err := abi.Producer(abi.Handle(h), producer, list(options))
		if newest != nil {
			*newest = C.uint64_t(batches)
		}
		return opened, err
	})
}

//export ledger_go_send
func ledger_go_send(h C.int64_t, rows C.in_rows, width, count C.size_t, e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	batch := c.rows(unsafe.Pointer(rows), width, count)
	return run(c, func() (int64, error) { return abi.Send(abi.Handle(h), batch) })
}

//export ledger_go_wait
func ledger_go_wait(h C.int64_t, ticket C.int64_t, ranges *C.ledger_range, room C.size_t, timeout C.int64_t,
	e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	results := c.ranges(ranges, room)
	if c.err != nil {
		return c.fail(abi.InDoubt(c.err))
	}
	return run(c, func() (int, error) {
		return abi.Wait(abi.Handle(h), int64(ticket), results, time.Duration(timeout))
	})
}

//export ledger_go_flush
func ledger_go_flush(h C.int64_t, timeout C.int64_t, e *C.ledger_error) C.int64_t {
	return do(&call{out: e}, func() error { return abi.Flush(abi.Handle(h), time.Duration(timeout)) })
}

//export ledger_go_settled
func ledger_go_settled(h C.int64_t, e *C.ledger_error) C.int64_t {
	return run(&call{out: e}, func() (int64, error) { return abi.Settled(abi.Handle(h)) })
}

//export ledger_go_number
func ledger_go_number(h, ticket C.int64_t, e *C.ledger_error) C.int64_t {
	return run(&call{out: e}, func() (int64, error) { return abi.Number(abi.Handle(h), int64(ticket)) })
}

//export ledger_go_last
func ledger_go_last(h C.int64_t, row unsafe.Pointer, width C.size_t, e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	one := c.rows(row, width, 1)
	return run(c, func() (int, error) { return abi.Last(abi.Handle(h), one) })
}

//export ledger_go_scan
func ledger_go_scan(h C.int64_t, options C.in_list, e *C.ledger_error) C.int64_t {
	return run(&call{out: e}, func() (abi.Handle, error) { return abi.Scan(abi.Handle(h), list(options)) })
}

//export ledger_go_consume
func ledger_go_consume(h C.int64_t, name C.in_text, options C.in_list, e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	consumer := c.text("name", name)
	return run(c, func() (abi.Handle, error) { return abi.Consume(abi.Handle(h), consumer, list(options)) })
}

//export ledger_go_find
func ledger_go_find(h C.int64_t, field C.in_text, ids C.in_list, e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	name := c.text("field", field)
	c.need("ids", unsafe.Pointer(ids))
	return run(c, func() (abi.Handle, error) { return abi.Find(abi.Handle(h), name, list(ids)) })
}

//export ledger_go_next
func ledger_go_next(h C.int64_t, rows unsafe.Pointer, width, room C.size_t, partitions *C.uint32_t,
	timeout C.int64_t, e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	buffer := c.rows(rows, width, room)
	var indexes []uint32
	if partitions != nil {
		indexes = array(c, "partitions", (*uint32)(partitions), room)
	}
	return run(c, func() (int, error) { return abi.Next(abi.Handle(h), buffer, indexes, time.Duration(timeout)) })
}

//export ledger_go_cursor
func ledger_go_cursor(h C.int64_t, text *C.char, size C.size_t, e *C.ledger_error) C.int64_t {
	return returnText(&call{out: e}, text, size, func() (string, error) { return abi.Cursor(abi.Handle(h)) })
}

//export ledger_go_finish
func ledger_go_finish(h C.int64_t, e *C.ledger_error) C.int64_t {
	return run(&call{out: e}, func() (int, error) { return abi.Finish(abi.Handle(h)) })
}

//export ledger_go_query
func ledger_go_query(h C.int64_t, name C.in_text, arguments C.in_list, rows, columns *C.size_t,
	e *C.ledger_error) C.int64_t {
	c := &call{out: e}
	query := c.text("name", name)
	c.need("rows", unsafe.Pointer(rows))
	c.need("columns", unsafe.Pointer(columns))
	return run(c, func() (abi.Handle, error) {
		result, height, width, err := abi.Query(abi.Handle(h), query, list(arguments))
		*rows, *columns = C.size_t(height), C.size_t(width)
		return result, err
	})
}

//export ledger_go_cell
func ledger_go_cell(h C.int64_t, row C.int64_t, column C.size_t, text *C.char, size C.size_t,
	e *C.ledger_error) C.int64_t {
	cell := func() (string, error) { return abi.Cell(abi.Handle(h), int64(row), uint64(column)) }
	return returnText(&call{out: e}, text, size, cell)
}
