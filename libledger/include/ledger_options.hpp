// The typed options of ledger.hpp, which includes this file. ledger.h describes each one.
//
//     orders.scan(ledger::ScanOptions().where("sym == ? && qty > ?", "ACME", 100).follow())
#ifndef LEDGER_OPTIONS_HPP
#define LEDGER_OPTIONS_HPP

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace ledger {

enum class Durability { commit, sealed, os };

// A parameter that counts steps, as a row's member with that scale does: Scaled{10100, 2} is 101.00.
struct Scaled {
    int64_t steps;
    uint8_t scale;
};

namespace detail {

// Each method changes the object. Setting an option twice is an error of the call that gets it.
template <class Self> class Builder {
public:
    // Sets an option that has no method, such as an argument of a query.
    Self &set(std::string_view name, std::string_view value) {
        list_.push_back(std::string(name).append("=").append(value));
        return static_cast<Self &>(*this);
    }

    // Returns the options as "name=value".
    const std::vector<std::string> &list() const { return list_; }

protected:
    Self &set_flag(std::string_view name, bool on) { return set(name, on ? "true" : "false"); }

    Self &set_span(std::string_view name, std::chrono::nanoseconds span) {
        return set(name, std::to_string(span.count()) + "ns");
    }

private:
    std::vector<std::string> list_;
};

template <class Self> class Filter : public Builder<Self> {
public:
    // Takes a string, an integer, an enum, an ID or a symbol for each ?. A price is a Scaled, or a string such as
    // "10.25": an integer other than 0 is refused there.
    template <class... Values> Self &where(std::string_view condition, const Values &...values) {
        (add(values), ...);
        return this->set("where", condition);
    }

private:
    template <class T> void add(const T &value) {
        bool is_integer = std::is_integral_v<T> && !std::is_same_v<T, char>;
        if (is_integer || std::is_enum_v<T>) {
            this->set("int_param", text_of(value) + ":" + std::to_string(sizeof value));
        } else {
            this->set("param", text_of(value));
        }
    }

    static std::string text_of(Scaled value) {
        for (; value.scale > 0 && value.steps % 10 == 0; value.scale--) { // so that it suits a field with fewer
            value.steps /= 10;
        }
        std::string text = std::to_string(value.steps);
        size_t sign = value.steps < 0 ? 1 : 0;
        while (text.size() - sign <= value.scale) {
            text.insert(sign, 1, '0');
        }
        return value.scale == 0 ? text : text.insert(text.size() - value.scale, 1, '.');
    }

    static std::string text_of(const uint8_t (&uuid)[16]) {
        std::string text;
        for (uint8_t byte : uuid) {
            text += "0123456789abcdef"[byte >> 4];
            text += "0123456789abcdef"[byte & 15];
        }
        return text;
    }

    template <class T> static std::string text_of(const T &value) {
        if constexpr (std::is_same_v<T, char>) {
            return std::string(1, value);
        } else if constexpr (std::is_enum_v<T>) {
            return std::to_string(static_cast<std::underlying_type_t<T>>(value));
        } else if constexpr (std::is_integral_v<T>) {
            return std::to_string(value);
        } else if constexpr (std::is_array_v<T>) { // a full ID has no NUL
            std::string_view all(value, std::extent_v<T>);
            return std::string(all.substr(0, all.find('\0')));
        } else {
            return std::string(std::string_view(value));
        }
    }
};

} // namespace detail

// Those of ledger_open.
struct StoreOptions : detail::Builder<StoreOptions> {
    StoreOptions &keep_notes() { return set("notes", "keep"); }
    StoreOptions &note_kinds(bool on = true) { return set_flag("note_kinds", on); }
    StoreOptions &timeout(std::chrono::nanoseconds span) { return set_span("timeout", span); }
    StoreOptions &token(std::string_view text) { return set("token", text); }
    StoreOptions &ca(std::string_view text) { return set("ca", text); }
    StoreOptions &cert(std::string_view text) { return set("cert", text); }
    StoreOptions &key(std::string_view text) { return set("key", text); }
    StoreOptions &cluster(std::string_view text) { return set("cluster", text); }
};

// Those of ledger_ensure.
struct StreamOptions : detail::Builder<StreamOptions> {
    StreamOptions &create(bool on = true) { return set_flag("create", on); }
    StreamOptions &write(bool on = true) { return set_flag("write", on); }
    StreamOptions &max_staleness(std::chrono::nanoseconds span) { return set_span("max_staleness", span); }
    StreamOptions &private_symbols() { return set("symbols", "private"); }
    StreamOptions &durability(Durability mode) {
        static constexpr const char *names[] = {"commit", "sealed", "os"};
        return set("durability", names[static_cast<int>(mode)]);
    }
    StreamOptions &sync_every(std::chrono::nanoseconds span) { return set_span("sync_every", span); }
    StreamOptions &capacity(uint64_t n) { return set("capacity", std::to_string(n)); }
    StreamOptions &append_time(bool on = true) { return set_flag("append_time", on); }
    StreamOptions &partitions(uint64_t n) { return set("partitions", std::to_string(n)); }
    StreamOptions &key(std::string_view text) { return set("key", text); }
};

// Those of ledger_producer.
struct ProducerOptions : detail::Builder<ProducerOptions> {
    ProducerOptions &takeover(bool on = true) { return set_flag("takeover", on); }
    ProducerOptions &new_name() { return set("new", "true"); }
    ProducerOptions &unique(std::string_view text) { return set("unique", text); }
    ProducerOptions &window(std::chrono::nanoseconds span) { return set_span("window", span); }
    ProducerOptions &allow_gaps(bool on = true) { return set_flag("allow_gaps", on); }
};

// Those of ledger_scan.
struct ScanOptions : detail::Filter<ScanOptions> {
    ScanOptions &from(uint64_t n) { return set("from", std::to_string(n)); }
    ScanOptions &to(uint64_t n) { return set("to", std::to_string(n)); }
    ScanOptions &since(int64_t ts) { return set("since", std::to_string(ts)); }
    ScanOptions &until(int64_t ts) { return set("until", std::to_string(ts)); }
    ScanOptions &last(uint64_t n) { return set("last", std::to_string(n)); }
    ScanOptions &limit(uint64_t n) { return set("limit", std::to_string(n)); }
    ScanOptions &reverse(bool on = true) { return set_flag("reverse", on); }
    ScanOptions &follow(bool on = true) { return set_flag("follow", on); }
    ScanOptions &cursor(std::string_view text) { return set("cursor", text); }
    ScanOptions &net() { return set("amendments", "apply"); }
    ScanOptions &ignore_amendments() { return set("amendments", "ignore"); }
};

// Those of ledger_consume.
struct ConsumerOptions : detail::Filter<ConsumerOptions> {
    ConsumerOptions &from(uint64_t n) { return set("from", std::to_string(n)); }
    ConsumerOptions &since(int64_t ts) { return set("since", std::to_string(ts)); }
    ConsumerOptions &end(bool on = true) { return set_flag("end", on); }
    ConsumerOptions &cursor(std::string_view text) { return set("cursor", text); }
    ConsumerOptions &restart(bool on = true) { return set_flag("restart", on); }
    ConsumerOptions &ignore_amendments() { return set("amendments", "ignore"); }
};

// Those of ledger_query.
struct QueryOptions : detail::Filter<QueryOptions> {
    QueryOptions &select(std::string_view text) { return set("select", text); }
    QueryOptions &by(std::string_view text) { return set("by", text); }
    QueryOptions &partial(bool on = true) { return set_flag("partial", on); }
};

} // namespace ledger

#endif
