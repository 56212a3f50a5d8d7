// The classes of ledger.hpp, with printed structs. It runs in an empty directory.
// TestOldestStandards also compiles it as C++17, because a template is checked only where it is used.
#include <ledger.hpp>

#include "../../examples/c/order.h"
#include "awkward.h"

#include <array>
#include <cstdlib>
#include <filesystem>
#include <thread>

#define CHECK(condition)                                                     \
    if (!(condition)) {                                                      \
        std::fprintf(stderr, "%s:%d: %s\n", __FILE__, __LINE__, #condition); \
        std::exit(1);                                                        \
    }

template <class Function> int code_of(Function function) {
    try {
        function();
    } catch (const ledger::Error &e) {
        return e.code;
    }
    return 0;
}

#define THROWS(code, statement) CHECK(code_of([&] { statement; }) == code)

namespace venue {

enum class Side : uint8_t { buy = 1, sell = 2 };

template <class Price> struct Quote {
    uint64_t seq;
    int64_t ts;
    Price px;
    Side side;
};

template <class Price> const ledger_layout &ledger_layout_of(const Quote<Price> *) {
    static const ledger_field fields[] = {LEDGER_FIELD(Quote<Price>, seq, "u64"), LEDGER_FIELD(Quote<Price>, ts, "i64"),
                                          LEDGER_FIELD(Quote<Price>, px, "i64:2"),
                                          LEDGER_FIELD(Quote<Price>, side, "u8")};
    static const ledger_layout layout = LEDGER_LAYOUT(Quote<Price>, "ns", fields);
    return layout;
}

} // namespace venue

static void structs() {
    ledger::Store db("structs");
    db.ensure<venue::Quote<int64_t>>("quotes");
    THROWS(LEDGER_MISMATCH, db.ensure<venue::Quote<double>>("quotes"));
    THROWS(LEDGER_MISMATCH, db.ensure<order>("quotes"));

    auto awkward = db.ensure<awkward_row>("awkward");
    awkward_row row{};
    const std::string uuid = "123e4567-e89b-12d3-a456-426614174000", text(200, 'x');
    awkward.set(row, "ref", uuid);
    awkward.set(row, "2nd", "-7");
    awkward.set(row, "unix", text);
    ledger::set_id(row.type, "12345678");
    THROWS(LEDGER_VALUE, ledger::set_id(row.type, "123456789"));
    THROWS(LEDGER_ARGUMENT, awkward.set(row, "type", std::string("a\0b", 3)));
    THROWS(LEDGER_VALUE, awkward.symbol<uint16_t>("unix", "A"));
    awkward.declare("unix", {"A", "B"});
    THROWS(LEDGER_ARGUMENT, awkward.declare("type", {"A"}));
    CHECK(awkward.append(row) == 0);
    auto reader = awkward.scan();
    row = *reader.begin();
    CHECK(awkward.get(row, "ref") == uuid && row.f_2ndx == -7 && ledger::id(row.type) == "12345678");
    CHECK(awkward.text("unix", row.unix_) == text);
}

static std::vector<order> make_orders(const ledger::Stream<order> &orders, uint32_t count) {
    std::vector<order> rows(count);
    for (uint32_t n = 0; n < count; n++) {
        ledger::set_id(rows[n].id, "A-" + std::to_string(n));
        rows[n].qty = n;
        rows[n].sym = orders.symbol<uint16_t>("sym", "ACME");
    }
    return rows;
}

static void lifetimes() {
    {
        auto orders = ledger::Store("lifetimes").ensure<order>("orders"); // the store outlives its object
        orders.producer("gateway").send(make_orders(orders, 3));
    }
    ledger::Store db("lifetimes", {"notes=keep"});
    auto orders = db.ensure<order>("orders", {"write=true"}); // so the lock is free
    CHECK(orders.producer("gateway").newest() == 1);
    CHECK(orders.producer("gateway").last() && !orders.producer("other").last());
    CHECK(orders.producer("gateway").settled() == 0);
    auto consumer = orders.consume("risk");
    for (const order &row : consumer) {
        if (row.qty == 2) {
            break;
        }
    }
    CHECK(!consumer.cursor().empty() && consumer.finish() == 0);
    order row;
    CHECK(!orders.consume("risk").read(&row, 1, ledger::Timeout(-1)));
    CHECK(orders.find("id", {"A-1", "none"}).read(&row, 1) == 1 && row.qty == 1);
    ledger::Table table = orders.query("query", {"select=sum(qty) as all", "by=sym"});
    CHECK(table.columns.at(1) == "all" && table.rows.size() == 1 && table.rows[0].at(1) == "3" && db.notes().empty());

    auto follower = orders.scan({"follow=true", "last=0"});
    std::thread closer([&] { db.close(); });
    int code = code_of([&] { follower.read(&row, 1); });
    CHECK(code == LEDGER_CLOSED || code == LEDGER_HANDLE);
    closer.join();
    THROWS(LEDGER_HANDLE, orders.sync());
}

static void sets() {
    auto set = ledger::Store("sets").ensure<order>("set", {"partitions=3", "key=qty", "durability=os"});
    auto rows = make_orders(set, 30);
    CHECK(set.append(rows).size() == 3 && set.route(rows[0]) < 3);
    auto producer = set.producer("");
    CHECK(producer.wait(producer.send(rows)).size() == 3 && producer.wait(producer.send(rows[0])).size() == 1);
    producer.flush();
}

static std::string quantities(ledger::Reader<order> reader) {
    std::string all;
    for (const order &row : reader) {
        all += std::to_string(row.qty);
    }
    return all;
}

static void typed_options() {
    using namespace std::literals;
    using namespace ledger;
    Store db(std::filesystem::path("typed"), StoreOptions().keep_notes().timeout(5s).token("t").cluster(""));
    THROWS(LEDGER_NOT_FOUND, db.ensure<order>("orders", StreamOptions().create(false)));
    db.ensure<order>("set", StreamOptions().partitions(2).key("qty").private_symbols().max_staleness(1s));
    auto settings = StreamOptions().durability(Durability::os).sync_every(1s).capacity(100).append_time().write();
    auto orders = db.ensure<order>("orders, and more"sv.substr(0, 6), settings);
    auto rows = make_orders(orders, 6);
    order two[] = {rows[0], rows[1]};
    CHECK(orders.append(two).at(0).end == 2 && orders.append({rows[2], rows[3]}).at(0).end == 4);
    auto gateway = orders.producer("gateway"sv, ProducerOptions().takeover().unique("id").window(1h).allow_gaps());
    gateway.wait(gateway.send(std::array{rows[4], rows[5]}));
    THROWS(LEDGER_DUPLICATE, gateway.send(two));

    CHECK(quantities(orders.scan({})) == "012345" && quantities(orders.find("id", {"A-1"sv, "A-3"sv})) == "13");
    CHECK(quantities(orders.find("id", std::array{"A-2"sv})) == "2" && orders.get(rows[0], "sym"sv) == "ACME");
    CHECK(quantities(orders.scan(ScanOptions().where("sym == ? && qty > ?", "ACME"sv, 3).reverse())) == "54");
    CHECK(quantities(orders.scan(ScanOptions().where("id == ?", rows[2].id).since(1).until(INT64_MAX))) == "2");
    CHECK(quantities(orders.scan(ScanOptions().from(1).to(5).limit(3).ignore_amendments())) == "123");
    CHECK(orders.scan(ScanOptions().last(2).follow()).read(two, 1min) == 2 && two[0].qty == 4);
    CHECK(orders.consume("risk", ConsumerOptions().from(5).restart()).read(rows) == 1 && rows[0].qty == 5);
    auto sum = QueryOptions().select("sum(qty)").by("sym").where("qty < ?", 3).partial();
    CHECK(orders.query("query", sum).rows.at(0).at(1) == "3");
}

static void members_as_parameters() {
    using namespace ledger;
    Store db("members", StoreOptions().keep_notes());
    auto stream = db.ensure<awkward_row>("awkward");
    awkward_row rows[3] = {};
    stream.set(rows[1], "unix", "ACME");
    stream.set(rows[2], "unix", "BOLT");
    rows[1].self = -50;
    rows[2].self = 10100;
    rows[1].ref[0] = 0xa1;
    rows[2].ref[15] = 0x0f;
    stream.append(rows);
    for (const awkward_row &row : stream.scan({})) {
        auto selects = [&](const char *condition, const auto &value) {
            return stream.scan(ScanOptions().where(condition, value)).read(rows) == 1 && rows[0].seq == row.seq;
        };
        CHECK(selects("unix == ?", row.unix_) && selects("ref == ?", row.ref));
        CHECK(selects("self == ?", Scaled{row.self, 3}));
    }
    CHECK(db.notes().empty());
    THROWS(LEDGER_ARGUMENT, stream.scan(ScanOptions().where("self == ?", rows[0].self)));

    stream.set(rows[0], "unix", "700");
    stream.append(rows[0]);
    THROWS(LEDGER_ARGUMENT, stream.scan(ScanOptions().where("unix == ?", rows[0].unix_)));
    CHECK(stream.scan(ScanOptions().where("unix == ?", 700)).read(rows) == 1 && rows[0].seq == 3);
}

// The overloads for a string_view stand beside the released signatures.
static void overloads() {
    using namespace std::literals;
    using namespace ledger;
    using S = Stream<order>;
    using String = const std::string &;
    S (Store::*ensure)(String, const Options &) const = &Store::ensure<order>;
    uint16_t (S::*symbol)(String, String) const = &S::symbol<uint16_t>;
    std::string (S::*text)(String, uint64_t) const = &S::text;
    void (S::*set)(order &, String, String) const = &S::set;
    std::string (S::*get)(const order &, String) const = &S::get;
    Producer<order> (S::*producer)(String, const Options &) const = &S::producer;
    Reader<order> (S::*consume)(String, const Options &) const = &S::consume;
    Reader<order> (S::*find)(String, const std::vector<std::string> &) const = &S::find;
    Table (S::*query)(String, const Options &) const = &S::query;

    Store db("overloads"sv);
    S s = db.ensure<order>("orders"sv);
    order row = make_orders((db.*ensure)("orders", {}), 1).at(0);
    (s.*set)(row, "qty", "7");
    s.set(row, "sym"s, "X"sv);
    CHECK((s.*symbol)("sym", "X") == row.sym && s.symbol<uint16_t>("sym", "X"sv) == row.sym);
    CHECK((s.*text)("sym", row.sym) == "X" && s.text("sym"sv, row.sym) == "X" && (s.*get)(row, "sym") == "X");
    s.append(row);
    CHECK((s.*producer)("a", {}).newest() == 0 && s.producer("b"sv).newest() == 0);
    CHECK((s.*consume)("a", {}).read(&row, 1) == 1 && s.consume("b"sv).read(&row, 1) == 1);
    CHECK(quantities((s.*find)("sym", {"X"})) == "7" && quantities(s.find("sym"sv, {"X"})) == "7");
    CHECK((s.*query)("query", {}).rows == s.query("query"sv).rows);
}

int main() {
    overloads();
    typed_options();
    members_as_parameters();
    structs();
    lifetimes();
    sets();
}
