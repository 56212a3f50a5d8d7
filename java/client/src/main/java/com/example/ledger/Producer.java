package com.example.ledger;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Appends batches in order and exactly once, without waiting for an acknowledgement between them. It retries
 * unacknowledged batches after a reconnect or a failover. Waiting batches are sent together, so a batch of one record
 * is cheap.
 *
 * <p>Once a batch fails, the producer stops, and later calls throw that failure. Only a refusal for a
 * {@linkplain ProducerOptions#unique unique key} does not stop it. After a stop, a program resumes by opening the name
 * again, and continuing after the record that {@link #last} returns.
 *
 * <p>A producer is thread safe. It has a connection and a daemon thread, so flush or close it before the JVM exits.
 *
 * @param <T> the type of the records
 */
public final class Producer<T> implements AutoCloseable {
    /** How long a server gets to free the name of a producer that has just ended. */
    private static final long BUSY_WAIT = 2 * Waits.SECOND;

    private final LedgerStream<T> stream;
    private final Symbols symbols;
    private final Pipeline pipeline;
    private final UniqueKeys keys; // null without a unique key
    private final byte[] id;
    private final long newest;
    private final boolean newName;
    private final Set<Producer<?>> open; // of the client
    private final ReentrantLock turn = new ReentrantLock(); // for keys and scratch
    private final Batch scratch;

    Producer(LedgerStream<T> stream, String name, ProducerOptions options, Set<Producer<?>> open) {
        this.stream = stream;
        this.open = open;
        id = Claim.idOf(name);
        newName = options.newName;
        symbols = stream.appender.symbols;
        scratch = stream.newBatch();
        keys = UniqueKeys.of(stream.nodes, stream.target, options);
        pipeline = claim(Claim.named(stream.target, name, options));
        newest = pipeline.acknowledged();
        try {
            if (keys != null) {
                keys.load(); // only now, when an earlier producer is fenced
            }
        } catch (RuntimeException e) {
            pipeline.abandon();
            throw e;
        }
    }

    private Pipeline claim(Claim claim) {
        long deadline = Waits.after(BUSY_WAIT);
        while (true) {
            Pipeline attempt = new Pipeline(stream.nodes, claim, symbols);
            try {
                attempt.open();
                return attempt;
            } catch (RuntimeException e) {
                attempt.abandon();
                boolean busy = e instanceof LedgerException refusal && refusal.reason() == Reason.PRODUCER_BUSY;
                if (!busy || Waits.left(deadline) < 0) {
                    throw e;
                }
            }
            Waits.sleep(50 * Waits.MILLISECOND);
        }
    }

    /**
     * {@return how many batches were stored under this producer's name when it was opened} Refused batches do not
     * count.
     */
    public long newest() {
        return newest;
    }

    /** {@return how many batches of the name are acknowledged now, including those of earlier producers} */
    public long acknowledged() {
        return pipeline.acknowledged();
    }

    /**
     * {@return the sequence number after the last record stored under this producer's name} It asks the server. The
     * result is 0 if there is no such record, or the stream no longer knows it.
     */
    public long storedEnd() {
        Map<String, Object> request = stream.target.call("producer_end");
        request.put("producer", id);
        return stream.nodes.run(c -> c.value(request)).number();
    }

    /**
     * {@return the last record stored under this producer's name, or empty if there is none} To resume after a restart,
     * store each record's input position in a field. Call this method before the first batch, and continue after the
     * position in the returned record. The call also needs the role read.
     *
     * @throws LedgerException with the reason GAP if the record was deleted or lost, and PRODUCER_FORGOTTEN if the
     *     stream may have forgotten the name
     */
    public Optional<T> last() {
        Map<String, Object> request = stream.target.call("producer_batch");
        request.put("producer", id);
        Json stored = stream.nodes.run(c -> c.value(request));
        if (stored.get("Forgotten").flag() && !newName) {
            throw new LedgerException(Reason.PRODUCER_FORGOTTEN, stream.name() + " may have forgotten the producer");
        }
        if (stored.get("Newest").number() == 0) {
            return Optional.empty();
        }
        long end = stored.get("End").number();
        long seq = Math.max(0, end - 1);
        Scan scan = Scan.all().from(seq).to(end).ignoreAmendments();
        try (StreamReader<?> reader = StreamReader.open(new Scanner(stream.nodes, stream.target, scan, 0), null)) {
            Batch batch = reader.next();
            if (batch != null) {
                return Optional.of(stream.decode(batch, 0));
            }
        } catch (LedgerException e) {
            if (e.reason() != Reason.COMPACTED) {
                throw e;
            }
        }
        throw new GapException(seq, end, "the producer's last record is gone");
    }

    /**
     * Copies a batch and queues it for sending. The call waits only for new dictionary strings, for the lookup of a
     * unique key, and while 4,096 batches or 8 MiB are unacknowledged. If the call throws, the batch was not queued.
     *
     * @param batch at least one record, and at most {@link LedgerStream#batchMax}
     */
    public void send(Batch batch) {
        take(batch, null);
    }

    /**
     * Like {@link #send(Batch)}, but takes the records as objects.
     *
     * @param records the batch
     */
    public void send(List<? extends T> records) {
        take(records, null);
    }

    /**
     * Like {@link #send(Batch)}, but for a caller that needs the outcome of each batch.
     *
     * @param batch the batch
     * @return its receipt
     */
    public Receipt submit(Batch batch) {
        Receipt receipt = new Receipt(pipeline);
        take(batch, receipt);
        return receipt;
    }

    /**
     * Like {@link #submit(Batch)}, but takes the records as objects.
     *
     * @param records the batch
     * @return its receipt
     */
    public Receipt submit(List<? extends T> records) {
        Receipt receipt = new Receipt(pipeline);
        take(records, receipt);
        return receipt;
    }

    /**
     * Sends a batch, and waits until it is as durable as the stream promises.
     *
     * @param batch the batch
     * @return the sequence number of its first record
     * @throws LedgerException with the batch's outcome
     */
    public long append(Batch batch) {
        if (keys != null) {
            return submit(batch).await();
        }
        prepare(batch);
        return pipeline.append(batch);
    }

    /**
     * Like {@link #append(Batch)}, but takes the records as objects.
     *
     * @param records the batch
     * @return the sequence number of its first record
     */
    public long append(List<? extends T> records) {
        return append(stream.encode(records, stream.newBatch()));
    }

    private void take(List<? extends T> records, Receipt receipt) {
        takeTurn();
        try {
            take(stream.encode(records, scratch.clear()), receipt);
        } finally {
            turn.unlock();
        }
    }

    private void take(Batch batch, Receipt receipt) {
        prepare(batch);
        if (keys == null) {
            pipeline.send(batch, receipt);
            return;
        }
        takeTurn();
        try {
            keys.admit(batch, this::settle);
            pipeline.send(batch, receipt);
        } finally {
            turn.unlock();
        }
    }

    private void settle() {
        try {
            pipeline.drain(Waits.FOREVER, Outcome.NOT_STORED);
        } catch (LedgerException e) {
            throw e.with(Outcome.NOT_STORED); // the outcome of the batch that is not taken yet
        }
    }

    private void prepare(Batch batch) {
        Pipeline.check(stream.target, batch);
        symbols.resolve(batch);
    }

    private void takeTurn() {
        try {
            turn.lockInterruptibly();
        } catch (InterruptedException e) {
            throw Waits.interrupted();
        }
    }

    /**
     * Waits until all batches so far are as durable as the stream promises.
     *
     * @throws LedgerException with the outcome of the first batch that has failed. If several batches were refused for
     *     a unique key, the later refusals are its suppressed exceptions. A refusal is left out if a receipt or a flush
     *     had reported it before this call began, even to another thread. So threads that share the producer must each
     *     check their own receipts.
     */
    public void flush() {
        pipeline.flush(Waits.FOREVER);
    }

    /**
     * Like {@link #flush()}, but with a timeout, after which the producer continues.
     *
     * @param limit how long to wait
     */
    public void flush(Duration limit) {
        pipeline.flush(Waits.nanos(limit));
    }

    /**
     * Flushes, and frees the name. If the first call returns normally, every batch is stored, except for those whose
     * refusal was already reported.
     */
    @Override
    public void close() {
        close(Duration.ofNanos(Waits.FOREVER));
    }

    /**
     * Like {@link #close()}, but with a timeout, after which the remaining batches are in doubt.
     *
     * @param limit how long to wait
     */
    public void close(Duration limit) {
        long span = Waits.nanos(limit);
        try {
            pipeline.close(span);
        } finally {
            open.remove(this); // only now, so that closing the client waits for the batches too
        }
    }
}
