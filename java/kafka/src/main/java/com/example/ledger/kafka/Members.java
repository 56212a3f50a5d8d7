package com.example.ledger.kafka;

import com.example.ledger.LedgerStream;
import java.util.List;
import java.util.stream.IntStream;

/** Lets a plain stream be treated as a set of one partition. */
final class Members {
    private Members() {}

    static <T> List<LedgerStream<T>> of(LedgerStream<T> stream) {
        int partitions = stream.partitions();
        return partitions == 0 ? List.of(stream) : IntStream.range(0, partitions).mapToObj(stream::partition).toList();
    }
}
