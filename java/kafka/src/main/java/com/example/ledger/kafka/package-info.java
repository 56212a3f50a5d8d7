/**
 * A sink and a source for Kafka Connect. The public classes are for Connect alone. docs/kafka.md is the guide, and
 * docs/adr/0071 has the reasons for the design.
 *
 * <p>The sink's {@link ExactlyOnceSinkTask} has a {@link Feed} for each Kafka partition. A feed has a {@link Lane} for
 * each Ledger partition. The source's {@link LedgerSourceTask} has a {@link Tail} for each Ledger partition.
 */
package com.example.ledger.kafka;
