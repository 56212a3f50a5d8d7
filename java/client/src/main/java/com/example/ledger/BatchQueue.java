package com.example.ledger;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The batches of a pipeline that have no outcome yet. The pipeline's lock guards it.
 *
 * <p>A batch is known by its ticket, which counts the batches that were added before it. That is not its batch number:
 * one that is refused for a key leaves its number to the next. The tickets are divided thus:
 *
 * <pre>
 * settled | awaiting a response | waiting to be sent | free
 *        head                  sent                 tail
 * </pre>
 */
final class BatchQueue {
    private static final int CAPACITY = 4096;
    private static final int BYTES_MAX = 8 << 20; // half is gathered while the server syncs the other

    /** For each batch, its rows and then its symbols. */
    final Bytes content = new Bytes();
    /** The batches that the server has refused for a key, until a caller learns of them. */
    final Set<Receipt> unreported = new LinkedHashSet<>();
    /** For each thread in a flush, those that were unreported at some time during it. */
    final Map<Thread, List<Receipt>> flushes = new HashMap<>();

    long head;
    long sent;
    long tail;
    /** The size of the content before sent. */
    int sentBytes;
    /** The number of the last batch that is stored. That of head is the next. */
    long acknowledged;
    /** Why the pipeline has ended, or null. */
    LedgerException cause;
    /** The same, with the outcome of the batch that was at the head. */
    LedgerException failure;

    /** The ticket of that batch. */
    long failedAt;

    private final int[] counts = new int[CAPACITY];
    private final Receipt[] receipts = new Receipt[CAPACITY];
    private final int recordBytes;
    private long doubtful; // the batches before this one may be stored by an earlier attempt

    BatchQueue(Schema schema) {
        recordBytes = schema.width + 4 * schema.strings.length;
    }

    private static int slot(long ticket) {
        return (int) (ticket & (CAPACITY - 1));
    }

    boolean isEmpty() {
        return head == tail;
    }

    boolean isFull() {
        return tail - head == CAPACITY || content.size() >= BYTES_MAX;
    }

    int count(long ticket) {
        return counts[slot(ticket)];
    }

    int size(long ticket) {
        return count(ticket) * recordBytes;
    }

    /** Copies a batch whose symbols are resolved. The receipt may be null. */
    void add(Batch batch, Receipt receipt) {
        content.add(batch.rows, 0, batch.rows.size());
        if (batch.symbols.size() > 0) {
            content.add(batch.symbols, 0, batch.symbols.size());
        }
        counts[slot(tail)] = batch.size();
        receipts[slot(tail)] = receipt;
        if (receipt != null) {
            receipt.ticket = tail;
        }
        tail++;
    }

    /** Returns how many of the first batches may be stored by an attempt whose response was lost. */
    long inDoubt() {
        return Math.max(0, doubtful - head);
    }

    /** Makes the batches that were sent wait again, because the server has not stored them. */
    void rewind() {
        sent = head;
        sentBytes = 0;
    }

    /** Is rewind for batches that the server may have stored. */
    void rewindInDoubt() {
        doubtful = Math.max(doubtful, sent);
        rewind();
    }

    /** Notes that the first batch is not stored. Batch numbers are consecutive, so none of the others is. */
    void clearDoubts() {
        doubtful = head;
    }

    /** Settles the first batch, and returns the end of its records. */
    long stored(long first) {
        long end = first + count(head);
        acknowledged++;
        settle(first, acknowledged, null);
        return end;
    }

    /** Settles the first batch, and leaves the others to be sent. */
    void storedSomewhere(LedgerException response) {
        acknowledged++;
        settle(0, acknowledged, response.with(Outcome.STORED));
    }

    /** Settles the first batch, and gives its number to the next. */
    void refused(LedgerException response) {
        if (receipts[slot(head)] == null) {
            receipts[slot(head)] = new Receipt(null); // only flush will see it
        }
        Receipt receipt = receipts[slot(head)];
        receipt.ticket = head;
        unreported.add(receipt);
        flushes.values().forEach(seen -> seen.add(receipt));
        settle(0, 0, response);
    }

    /** Settles all batches, and ends the pipeline. */
    void fail(LedgerException cause) {
        if (failure != null) {
            return;
        }
        rewindInDoubt();
        this.cause = cause;
        failedAt = head;
        failure = cause.with(inDoubt() > 0 ? Outcome.IN_DOUBT : Outcome.NOT_STORED);
        LedgerException aborted = aborted();
        for (boolean first = true; !isEmpty(); first = false) {
            long number = inDoubt() > 0 ? acknowledged + 1 + (head - failedAt) : 0;
            settle(0, number, first || inDoubt() > 0 ? failure : aborted);
        }
    }

    LedgerException aborted() {
        String message = "not stored, because an earlier batch has failed: " + cause.getMessage();
        return new LedgerException(Reason.ABORTED, Outcome.NOT_STORED, message, null, failure);
    }

    private void settle(long first, long number, LedgerException outcome) {
        Receipt receipt = receipts[slot(head)];
        if (receipt != null) {
            receipt.settle(first, number, outcome);
            receipts[slot(head)] = null;
        }
        int size = size(head);
        content.skip(size);
        head++;
        sent = Math.max(sent, head);
        sentBytes = Math.max(0, sentBytes - size);
    }
}
