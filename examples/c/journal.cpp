// Usage: journal_cpp LOCATION COUNT
//
// A gateway journals COUNT orders, and acknowledges each once it is durable. Kill it at any time and start it again: it
// rebuilds its state from the journal, and continues with the first order that is not there.
#include "order.h"

#include <cstdio>
#include <format>
#include <ledger.hpp>
#include <print>

static void report(const ledger::Stream<order> &orders, const char *when) {
    uint64_t count = 0, shares = 0;
    for (const order &o : orders.scan()) {
        count++;
        shares += o.qty;
    }
    std::println("{} {} orders, {} shares", when, count, shares);
}

int main(int argc, char **argv) try {
    if (argc != 3) {
        std::println(stderr, "usage: {} LOCATION COUNT", argv[0]);
        return 2;
    }
    uint64_t count = std::stoull(argv[2]);
    ledger::Store db(argv[1]);
    auto orders = db.ensure<order>("orders", ledger::StreamOptions().append_time());
    // The takeover comes first, so that no earlier gateway can add to what is recovered.
    auto gateway = orders.producer("gateway", ledger::ProducerOptions().takeover());
    report(orders, "recovered");

    order o{};
    o.px = 1025;
    o.sym = orders.symbol<uint16_t>("sym", "ACME");
    for (uint64_t n = gateway.newest() + 1; n <= count; n++) {
        ledger::set_id(o.id, std::format("A-{}", n));
        o.qty = static_cast<uint32_t>(n);
        gateway.wait(gateway.send(o));
        std::println("acknowledged {}", ledger::id(o.id));
        std::fflush(stdout);
    }
    report(orders, "finished");
    db.close();
} catch (const std::exception &e) {
    std::println(stderr, "{}", e.what());
    return 1;
}
