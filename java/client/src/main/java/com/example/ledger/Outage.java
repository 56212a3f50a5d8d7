package com.example.ledger;

import java.lang.System.Logger.Level;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The reason for each address at which a client cannot connect. It is by address, because followers may keep accepting
 * a client that cannot reach the leader. It is thread safe.
 */
final class Outage {
    /** Longer than a failover or a restart, which need no warning. */
    private static final long WARN_AFTER = 3 * Waits.SECOND;
    private static final long WARN_EVERY = 30 * Waits.SECOND;
    /** Longer than the time between two attempts at one address. */
    private static final long LIFETIME = 20 * Waits.SECOND;

    private record Failure(String reason, long first, long last) {}

    private final Map<Address, Failure> failures = new LinkedHashMap<>();
    private long warnedAt = System.nanoTime() - WARN_EVERY;

    synchronized void connected(Address address) {
        failures.remove(address);
    }

    synchronized void failed(Address address, LedgerException e) {
        forgetOld();
        long now = System.nanoTime();
        Failure previous = failures.get(address);
        long first = previous == null ? now : previous.first();
        failures.put(address, new Failure(e.getMessage(), first, now));
        if (now - first >= WARN_AFTER && now - warnedAt >= WARN_EVERY) {
            warnedAt = now;
            Nodes.LOG.log(Level.WARNING, "cannot connect, and still trying: " + explain(e));
        }
    }

    /** Returns the message of a failure, followed by the other recent reasons. */
    synchronized String explain(LedgerException e) {
        forgetOld();
        return e.getMessage() + failures.values().stream()
                .filter(failure -> !e.getMessage().contains(failure.reason()))
                .map(failure -> "; " + failure.reason())
                .collect(Collectors.joining());
    }

    private void forgetOld() {
        failures.values().removeIf(failure -> System.nanoTime() - failure.last() > LIFETIME);
    }
}
