// libledger for C++17 and later. docs/c.md is the guide, and ledger.h has the options and the rules of each call.
//
// Errors are thrown as ledger::Error. Copies of an object share its handle, which closes with the last copy of it and
// of all that was opened through it. A destructor cannot throw, so it prints a failure: call close to get it instead.
#ifndef LEDGER_HPP
#define LEDGER_HPP

#include "ledger.h"
#include "ledger_options.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <iterator>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace ledger {

using Options = std::vector<std::string>; // each is "name=value"
using Ranges = std::vector<ledger_range>; // one for each partition that has taken rows
using Timeout = std::chrono::nanoseconds;
inline constexpr Timeout forever = Timeout::max();

// An argument that takes a string_view, and all that a string does. Its overloads are templates, so that a literal
// selects those for a string.
struct Text : std::string {
    using std::string::string;

    template <class T, std::enable_if_t<std::is_convertible_v<T, std::string> ||
                                            std::is_convertible_v<T, std::string_view>, int> = 0>
    Text(T &&text) : std::string(std::forward<T>(text)) {}
};

class Error : public std::runtime_error {
public:
    explicit Error(const ledger_error &e) : runtime_error(e.message), code(e.code), fate(e.fate), a(e.a), b(e.b) {}
    Error(ledger_code why, const std::string &message) : runtime_error(message), code(why) {}

    int32_t code;                     // a ledger_code
    int32_t fate = LEDGER_NOT_STORED; // a ledger_fate
    uint64_t a = 0, b = 0;
    Ranges stored; // of a batch that some partitions have taken
};

// Sets a char field, and fills the rest of it with zeros.
template <size_t N> void set_id(char (&field)[N], std::string_view id) {
    if (id.size() > N || id.find('\0') != id.npos) {
        throw Error(LEDGER_VALUE, "the ID " + std::string(id) + " does not fit char" + std::to_string(N));
    }
    std::fill(std::copy(id.begin(), id.end(), field), field + N, '\0');
}

// Returns the text of a char field, which has no NUL if it is full.
template <size_t N> std::string_view id(const char (&field)[N]) {
    return {field, static_cast<size_t>(std::find(field, field + N, '\0') - field)};
}

namespace detail {

// Typed options go to templates, so that a list in braces still means Options.
template <class Given, class Wanted> using IfSame = std::enable_if_t<std::is_same_v<Given, Wanted>, int>;

// Admits texts of which at least one, such as a string_view, is no string.
template <class... Texts> using IfView = std::enable_if_t<!(std::is_convertible_v<Texts, std::string> && ...), int>;

// Admits an array, a span or another contiguous range of exactly these rows.
template <class Rows, class Row>
using IfRows = IfSame<std::remove_const_t<std::remove_pointer_t<decltype(std::data(std::declval<Rows &>()))>>, Row>;

template <class Function, class... Arguments> int64_t call(Function function, Arguments... arguments) {
    ledger_error e;
    int64_t result = function(arguments..., &e);
    if (result < 0) {
        throw Error(e);
    }
    return result;
}

template <class Function, class... Arguments> std::string call_for_text(Function function, Arguments... arguments) {
    for (std::string text(128, '\0');;) {
        ledger_error e;
        int64_t length = function(arguments..., text.data(), text.size(), &e);
        if (length >= 0) {
            text.resize(static_cast<size_t>(length));
            return text;
        }
        if (length != LEDGER_SHORT_BUFFER) {
            throw Error(e);
        }
        text.resize(e.a);
    }
}

inline Ranges filled(int64_t result, const ledger_error &e, Ranges ranges) {
    ranges.erase(std::find_if(ranges.begin(), ranges.end(), [](auto &r) { return r.end == 0; }), ranges.end());
    if (result < 0) {
        Error error(e);
        error.stored = std::move(ranges);
        throw error;
    }
    return ranges;
}

// C would end the text at a NUL.
inline const char *c_str(const std::string &text) {
    if (text.find('\0') != text.npos) {
        throw Error(LEDGER_ARGUMENT, "a string has a NUL after " + text);
    }
    return text.c_str();
}

inline std::vector<const char *> c_list(const Options &texts) {
    std::vector<const char *> list(texts.size() + 1);
    std::transform(texts.begin(), texts.end(), list.begin(), c_str);
    return list;
}

// A deadline that has passed must not mean forever.
inline int64_t c_timeout(Timeout timeout) {
    return timeout == forever ? LEDGER_FOREVER : std::max<int64_t>(timeout.count(), 0);
}

} // namespace detail

class Handle {
public:
    // For the functions of ledger.h.
    ledger_handle handle() const { return owner_ ? owner_->handle : 0; }

    // Closes the handle now, with all that was opened through it. Their waiting calls throw LEDGER_CLOSED.
    void close() const { detail::call(ledger_close, handle()); }

    // Takes the warnings, if the store was opened with notes=keep.
    std::vector<std::string> notes() const {
        std::vector<std::string> all;
        for (std::string note; !(note = detail::call_for_text(ledger_note, handle())).empty();) {
            all.push_back(note);
        }
        return all;
    }

protected:
    Handle(ledger_handle opened, const Handle *parent) : owner_(std::make_shared<Owner>()) {
        owner_->handle = opened;
        owner_->parent = parent != nullptr ? parent->owner_ : nullptr;
    }

private:
    struct Owner {
        ledger_handle handle = 0;
        std::shared_ptr<Owner> parent;
        ~Owner() {
            ledger_error e;
            if (ledger_close(handle, &e) < 0 && e.code != LEDGER_HANDLE && e.code != LEDGER_PROCESS) {
                std::fprintf(stderr, "ledger: closing has failed: %s\n", e.message);
            }
        }
    };
    std::shared_ptr<Owner> owner_;
};

// The result of a query.
struct Table {
    std::vector<std::string> columns;
    std::vector<std::vector<std::string>> rows;
    std::vector<std::string> notes; // with notes=keep
};

template <class Row> class Stream;

// A scan, consumer or search. `for (const Row &row : reader)` takes one row at a time, so cursor and finish are exact
// after a break. A loop that LEDGER_GAP or LEDGER_REWOUND has ended can be started again.
template <class Row> class Reader : public Handle {
public:
    // Returns the number of rows, which is 0 at the end, or nothing after a timeout.
    std::optional<size_t> read(Row *rows, size_t capacity, Timeout timeout = forever, uint32_t *partitions = nullptr) {
        ledger_error e;
        int64_t n = ledger_next(handle(), rows, sizeof(Row), capacity, partitions, detail::c_timeout(timeout), &e);
        if (n == LEDGER_TIMEOUT) {
            return std::nullopt;
        }
        if (n < 0) {
            throw Error(e);
        }
        return static_cast<size_t>(n);
    }

    template <class Rows, detail::IfRows<Rows, Row> = 0>
    std::optional<size_t> read(Rows &&rows, Timeout timeout = forever) {
        return read(std::data(rows), std::size(rows), timeout);
    }

    std::string cursor() const { return detail::call_for_text(ledger_cursor, handle()); }

    // Commits and closes a consumer, and returns how many of its rows will come again.
    size_t finish() { return static_cast<size_t>(detail::call(ledger_finish, handle())); }

    struct End {};
    struct Iterator {
        Reader *reader;
        Row row{};
        bool more = true;

        const Row &operator*() const { return row; }
        bool operator!=(End) const { return more; }
        Iterator &operator++() {
            more = reader->read(&row, 1).value() > 0;
            return *this;
        }
    };
    Iterator begin() { return ++Iterator{this}; }
    End end() { return {}; }

private:
    friend Stream<Row>;
    Reader(ledger_handle opened, const Handle *stream) : Handle(opened, stream) {}
};

template <class Row> class Producer : public Handle {
public:
    // How many batches the name had stored when the producer was opened.
    uint64_t newest() const { return newest_; }

    // The last record that the name has stored, after which a program resumes. It throws if that is gone.
    std::optional<Row> last() const {
        Row row{};
        return detail::call(ledger_last, handle(), &row, sizeof(Row)) ? std::optional<Row>(row) : std::nullopt;
    }

    // The ticket up to which wait has the outcomes at hand.
    int64_t settled() const { return detail::call(ledger_settled, handle()); }

    // A batch's number among those of the name, or 0 if it is known not to be stored.
    uint64_t number(int64_t ticket) const {
        return static_cast<uint64_t>(detail::call(ledger_number, handle(), ticket));
    }

    // Each takes a batch, and returns its ticket.
    int64_t send(const Row *rows, size_t count) const {
        return detail::call(ledger_send, handle(), rows, sizeof(Row), count);
    }
    int64_t send(const std::vector<Row> &rows) const { return send(rows.data(), rows.size()); }
    template <class Rows, detail::IfRows<Rows, Row> = 0> int64_t send(const Rows &rows) const {
        return send(std::data(rows), std::size(rows));
    }
    int64_t send(const Row &row) const { return send(&row, 1); }

    Ranges wait(int64_t ticket, Timeout timeout = forever) const {
        int64_t limit = detail::c_timeout(timeout);
        for (Ranges ranges(2);; ranges.resize(8 * ranges.size())) { // a second wait for a ticket gives the same
            ledger_error e;
            int64_t result = ledger_wait(handle(), ticket, ranges.data(), ranges.size(), limit, &e);
            if (ranges.back().end == 0) {
                return detail::filled(result, e, std::move(ranges));
            }
        }
    }

    void flush(Timeout timeout = forever) const { detail::call(ledger_flush, handle(), detail::c_timeout(timeout)); }

private:
    friend Stream<Row>;
    Producer(ledger_handle opened, const Handle *stream, uint64_t batches) : Handle(opened, stream), newest_(batches) {}
    uint64_t newest_;
};

template <class Row> class Stream : public Handle {
public:
    // Stores the strings of a field now, so that no append waits for one.
    void declare(const Text &field, const std::vector<std::string> &texts) const {
        detail::call(ledger_declare, handle(), detail::c_str(field), detail::c_list(texts).data());
    }

    // Returns a symbol in the type of its field: `row.sym = stream.symbol<uint16_t>("sym", "ACME")`.
    template <class T> T symbol(const std::string &field, const std::string &text) const {
        int64_t number = detail::call(ledger_symbol, handle(), detail::c_str(field), detail::c_str(text));
        if (static_cast<int64_t>(static_cast<T>(number)) != number) {
            throw Error(LEDGER_VALUE, "the type is too small for a symbol of " + field);
        }
        return static_cast<T>(number);
    }

    template <class T, class F, class V, detail::IfView<F, V> = 0> T symbol(F &&field, V &&text) const {
        return symbol<T>(Text(field), Text(text));
    }

    template <int = 0> std::string text(const Text &field, uint64_t number) const {
        return text(std::string(field), number);
    }

    std::string text(const std::string &field, uint64_t number) const {
        return detail::call_for_text(ledger_text, handle(), detail::c_str(field), number);
    }

    template <int = 0> void set(Row &row, const Text &field, const Text &value) const {
        set(row, std::string(field), std::string(value));
    }

    void set(Row &row, const std::string &field, const std::string &value) const {
        detail::call(ledger_set, handle(), &row, sizeof(Row), detail::c_str(field), detail::c_str(value));
    }

    template <int = 0> std::string get(const Row &row, const Text &field) const {
        return get(row, std::string(field));
    }

    std::string get(const Row &row, const std::string &field) const {
        return detail::call_for_text(ledger_get, handle(), &row, sizeof(Row), detail::c_str(field));
    }

    size_t route(const Row &row) const {
        return static_cast<size_t>(detail::call(ledger_route, handle(), &row, sizeof(Row)));
    }

    Ranges append(const Row *rows, size_t count) const {
        Ranges ranges(std::min<size_t>(count, 4096)); // a range has a row, and a set has at most 1,000 partitions
        ledger_error e;
        int64_t result = ledger_append(handle(), rows, sizeof(Row), count, ranges.data(), ranges.size(), &e);
        return detail::filled(result, e, std::move(ranges));
    }
    Ranges append(const std::vector<Row> &rows) const { return append(rows.data(), rows.size()); }
    template <class Rows, detail::IfRows<Rows, Row> = 0> Ranges append(const Rows &rows) const {
        return append(std::data(rows), std::size(rows));
    }

    // Returns the record's sequence number, and allocates nothing.
    uint64_t append(const Row &row) const {
        ledger_range range;
        detail::call(ledger_append, handle(), &row, sizeof(Row), size_t{1}, &range, size_t{1});
        return range.first;
    }

    void sync() const { detail::call(ledger_sync, handle()); }

    template <class O, detail::IfSame<O, ProducerOptions> = 0>
    Producer<Row> producer(const Text &name, const O &options) const {
        return producer(name, options.list());
    }

    template <int = 0> Producer<Row> producer(const Text &name, const Options &options = {}) const {
        return producer(std::string(name), options);
    }

    Producer<Row> producer(const std::string &name, const Options &options = {}) const {
        uint64_t newest;
        auto list = detail::c_list(options);
        ledger_handle opened = detail::call(ledger_producer, handle(), detail::c_str(name), list.data(), &newest);
        return {opened, this, newest};
    }

    template <class O, detail::IfSame<O, ScanOptions> = 0>
    Reader<Row> scan(const O &options) const {
        return scan(options.list());
    }

    Reader<Row> scan(const Options &options = {}) const {
        return {detail::call(ledger_scan, handle(), detail::c_list(options).data()), this};
    }

    template <class O, detail::IfSame<O, ConsumerOptions> = 0>
    Reader<Row> consume(const Text &name, const O &options) const {
        return consume(name, options.list());
    }

    template <int = 0> Reader<Row> consume(const Text &name, const Options &options = {}) const {
        return consume(std::string(name), options);
    }

    Reader<Row> consume(const std::string &name, const Options &options = {}) const {
        return {detail::call(ledger_consume, handle(), detail::c_str(name), detail::c_list(options).data()), this};
    }

    template <class Ids, class = decltype(std::string_view(*std::begin(std::declval<const Ids &>())))>
    Reader<Row> find(const Text &field, const Ids &ids) const {
        return find(field, std::vector<std::string>(std::begin(ids), std::end(ids)));
    }

    template <class Id, detail::IfSame<Id, std::string_view> = 0>
    Reader<Row> find(const Text &field, std::initializer_list<Id> ids) const {
        return find(field, std::vector<std::string>(ids.begin(), ids.end()));
    }

    template <int = 0> Reader<Row> find(const Text &field, const std::vector<std::string> &ids) const {
        return find(std::string(field), ids);
    }

    Reader<Row> find(const std::string &field, const std::vector<std::string> &ids) const {
        return {detail::call(ledger_find, handle(), detail::c_str(field), detail::c_list(ids).data()), this};
    }

    template <class O, detail::IfSame<O, QueryOptions> = 0>
    Table query(const Text &name, const O &arguments) const {
        return query(name, arguments.list());
    }

    template <int = 0> Table query(const Text &name, const Options &arguments = {}) const {
        return query(std::string(name), arguments);
    }

    Table query(const std::string &name, const Options &arguments = {}) const {
        size_t height, width;
        auto list = detail::c_list(arguments);
        Result result(detail::call(ledger_query, handle(), detail::c_str(name), list.data(), &height, &width), this);
        Table table{result.row(LEDGER_HEADER, width), {}, result.notes()};
        for (size_t i = 0; i < height; i++) {
            table.rows.push_back(result.row(static_cast<int64_t>(i), width));
        }
        return table;
    }

private:
    friend class Store;
    Stream(ledger_handle opened, const Handle *store) : Handle(opened, store) {}

    struct Result : Handle {
        Result(ledger_handle opened, const Handle *stream) : Handle(opened, stream) {}
        std::vector<std::string> row(int64_t index, size_t width) const {
            std::vector<std::string> cells;
            for (size_t column = 0; column < width; column++) {
                cells.push_back(detail::call_for_text(ledger_cell, handle(), index, column));
            }
            return cells;
        }
    };
};

class Store : public Handle {
public:
    template <int = 0>
    explicit Store(const Text &location, const Options &options = {}) : Store(std::string(location), options) {}

    explicit Store(const std::string &location, const Options &options = {})
        : Handle(detail::call(ledger_open, detail::c_str(location), detail::c_list(options).data()), nullptr) {}

    template <class O, detail::IfSame<O, StoreOptions> = 0>
    Store(const Text &location, const O &options) : Store(location, options.list()) {}

    template <class Row, class O, detail::IfSame<O, StreamOptions> = 0>
    Stream<Row> ensure(const Text &name, const O &options) const {
        return ensure<Row>(name, options.list());
    }

    template <class Row, class Name, detail::IfView<Name> = 0>
    Stream<Row> ensure(Name &&name, const Options &options = {}) const {
        return ensure<Row>(Text(name), options);
    }

    // Row needs `const ledger_layout &ledger_layout_of(const Row *)` in its namespace. `ledgerctl struct` prints both.
    template <class Row> Stream<Row> ensure(const std::string &name, const Options &options = {}) const {
        static_assert(std::is_trivially_copyable_v<Row> && std::is_standard_layout_v<Row>, "a row is a plain struct");
        const ledger_layout &layout = ledger_layout_of(static_cast<const Row *>(nullptr));
        auto list = detail::c_list(options);
        return {detail::call(ledger_ensure, handle(), detail::c_str(name), &layout, list.data()), this};
    }
};

} // namespace ledger

#endif
