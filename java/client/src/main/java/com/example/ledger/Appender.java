package com.example.ledger;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The appends without a producer's name to one stream or set. It is thread safe.
 *
 * <p>All callers share an anonymous pipeline for each partition, so their batches travel together. A failure ends that
 * pipeline. The callers whose batches it has only held up send them again through the next one.
 */
final class Appender {
    /** How often a batch is routed. Each further time needs another growth or restore of the set. */
    private static final int ROUTINGS_MAX = 4;

    final Symbols symbols;

    private final Nodes nodes;
    private final Map<String, Pipeline> pipelines = new ConcurrentHashMap<>(); // by the partition's name

    Appender(Nodes nodes, Target target) {
        this.nodes = nodes;
        symbols = new Symbols(nodes, target);
    }

    long append(Target part, Batch batch) {
        Pipeline.check(part, batch);
        symbols.resolve(batch);
        long deadline = Waits.after(nodes.timeout);
        while (true) {
            Pipeline pipeline = pipelineOf(part);
            try {
                return pipeline.append(batch);
            } catch (LedgerException e) {
                if (!discard(part, pipeline, e) || Waits.left(deadline) < 0) {
                    throw e;
                }
            }
        }
    }

    private Pipeline pipelineOf(Target part) {
        Pipeline known = pipelines.get(part.name);
        if (known != null) {
            return known;
        }
        Pipeline fresh = new Pipeline(nodes, Claim.anonymous(part), symbols);
        Pipeline earlier = pipelines.putIfAbsent(part.name, fresh);
        if (earlier == null) {
            return fresh;
        }
        fresh.abandon();
        return earlier;
    }

    /** Forgets a pipeline that has failed, and reports whether another one may store the batch. */
    private boolean discard(Target part, Pipeline pipeline, LedgerException e) {
        if (e.reason() != Reason.INTERRUPTED && e.outcome() != Outcome.STORED) {
            pipelines.remove(part.name, pipeline);
        }
        List<Reason> ofPipeline = List.of(Reason.ABORTED, Reason.BATCHES_LOST, Reason.PRODUCER_FORGOTTEN);
        return e.outcome() == Outcome.NOT_STORED && ofPipeline.contains(e.reason());
    }

    /** Returns the partition of each record. */
    int[] route(Target target, Batch batch) {
        Pipeline.checkSchema(target, batch);
        symbols.resolveForRouting(batch);
        int[] partitions = new int[batch.size()];
        if (!target.isSet()) {
            return partitions;
        }
        if (target.key().isEmpty()) {
            throw new IllegalStateException(target.name + " is routed by a Go function: append to its partitions");
        }
        Field key = target.schema.field(target.key());
        for (int record = 0; record < partitions.length; record++) {
            String text = key.isString() ? batch.string(record, key) : null;
            long value = text == null ? batch.bits(record, key) : symbols.of(key, text).lastCode;
            partitions[record] = Partitions.of(value, target.parts.size());
        }
        return partitions;
    }

    List<Appended> appendByKey(LedgerStream<?> stream, Batch batch) {
        Routed routed = new Routed(batch);
        LedgerException failure = routed.attempt(stream.target);
        for (int round = 1; round < ROUTINGS_MAX && failure != null && routed.isMisrouted; round++) {
            try {
                symbols.doubtCodes();
                failure = routed.attempt(stream.reopen());
            } catch (LedgerException e) {
                failure = e;
                break;
            } catch (IllegalArgumentException e) { // a share has become too large, and some records may be stored
                failure.addSuppressed(e);
                break;
            }
        }
        if (failure == null) {
            return routed.done;
        }
        if (Arrays.stream(routed.outcomes).distinct().count() > 1) {
            throw new PartialAppendException(failure, routed.outcomes);
        }
        throw failure.with(routed.outcomes[0]);
    }

    /** A partition's share of a batch, with the indexes of its records. The receipt is null unless it was sent. */
    private record Share(int partition, List<Integer> records, Batch batch, Pipeline pipeline, Receipt receipt) {}

    /** One batch on its way to several partitions. */
    private final class Routed {
        final Batch batch;
        final Outcome[] outcomes;
        final List<Appended> done = new ArrayList<>();
        /** Every failure of the last attempt says that the set has grown, or that a key has another code. */
        boolean isMisrouted;

        Routed(Batch batch) {
            this.batch = batch;
            outcomes = new Outcome[batch.size()];
            Arrays.fill(outcomes, Outcome.NOT_STORED);
        }

        /** Appends the records that are not stored, to all partitions at once so that their syncs overlap. */
        LedgerException attempt(Target target) {
            List<Share> shares = split(target).stream().map(share -> send(target, share)).toList();
            LedgerException failure = null;
            isMisrouted = true;
            for (Share share : shares) {
                try {
                    long first = await(target.members().get(share.partition), share);
                    done.add(new Appended(share.partition, first, share.batch.size()));
                    share.records.forEach(record -> outcomes[record] = Outcome.STORED);
                } catch (LedgerException e) {
                    share.records.forEach(record -> outcomes[record] = e.outcome());
                    isMisrouted &= e.reason() == Reason.WRONG_PARTITION;
                    failure = failure == null || failure.reason() == Reason.WRONG_PARTITION ? e : failure;
                }
            }
            return failure;
        }

        private List<Share> split(Target target) {
            int[] partitions = route(target, batch);
            Map<Integer, Share> shares = new TreeMap<>();
            for (int record = 0; record < batch.size(); record++) {
                if (outcomes[record] != Outcome.NOT_STORED) {
                    continue;
                }
                Share share = shares.computeIfAbsent(partitions[record],
                        partition -> new Share(partition, new ArrayList<>(), new Batch(batch.schema), null, null));
                share.records.add(record);
                share.batch.add(batch, record);
            }
            for (Share share : shares.values()) { // before any is sent
                Pipeline.check(target.members().get(share.partition), share.batch);
                symbols.resolve(share.batch);
            }
            return List.copyOf(shares.values());
        }

        private Share send(Target target, Share share) {
            try {
                Pipeline pipeline = pipelineOf(target.members().get(share.partition));
                Receipt receipt = new Receipt(pipeline);
                pipeline.send(share.batch, receipt);
                return new Share(share.partition, share.records, share.batch, pipeline, receipt);
            } catch (LedgerException e) {
                return share; // await tries again, and reports the failure
            }
        }

        private long await(Target part, Share share) {
            if (share.receipt != null) {
                try {
                    return share.receipt.await();
                } catch (LedgerException e) {
                    if (!discard(part, share.pipeline, e)) {
                        throw e;
                    }
                }
            }
            return append(part, share.batch);
        }
    }

    void close() {
        pipelines.values().forEach(Pipeline::abandon);
    }
}
