package peers;

import java.nio.file.Path;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.bytes.SyncMode;
import net.openhft.chronicle.core.io.BackgroundResourceReleaser;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.queue.TailerDirection;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueueBuilder;
import net.openhft.chronicle.queue.util.MicroTouched;
import net.openhft.chronicle.wire.DocumentContext;
import org.agrona.concurrent.UnsafeBuffer;

/** Chronicle Queue with its default roll cycle and block size. It writes raw bytes, and reads them in place. */
class Chronicle extends Journal {
    private static final int BATCH_BYTES = Fills.WIDTH * Fills.BATCH_MAX;

    private final Bytes<?> batch = Bytes.allocateDirect(BATCH_BYTES);
    private final UnsafeBuffer written = new UnsafeBuffer(batch.addressForWrite(0), BATCH_BYTES);
    private final UnsafeBuffer message = new UnsafeBuffer();
    private ChronicleQueue queue;
    private ExcerptAppender appender;
    private ExcerptTailer tailer;
    private boolean syncs;

    Chronicle(Path dir) {
        super(dir);
    }

    @Override
    double[] run(String command, int[] args) {
        return command.equals("reopen") ? reopen(args[0]) : super.run(command, args);
    }

    private double[] reopen(int records) {
        long began = System.nanoTime();
        create(false);
        try (ExcerptTailer last = queue.createTailer().direction(TailerDirection.BACKWARD).toEnd();
                DocumentContext document = last.readingDocument()) {
            int length = view(document);
            Fills.check(message, length - Fills.WIDTH, records - 1L);
        }
        double[] figures = {(System.nanoTime() - began) / 1e9};
        close();
        return figures;
    }

    @Override
    void create(boolean synced) {
        SingleChronicleQueueBuilder builder = ChronicleQueue.singleBuilder(dir);
        if (synced) {
            builder.syncMode(SyncMode.SYNC);
        }
        syncs = synced;
        queue = builder.build();
        appender = queue.createAppender();
    }

    @Override
    void append(long first, int count, long ts) {
        Fills.put(written, 0, first, count, ts);
        write(batch.readPositionRemaining(0, (long) count * Fills.WIDTH));
    }

    final void write(Bytes<?> bytes) {
        appender.writeBytes(bytes);
        if (syncs) {
            appender.sync();
        }
    }

    @Override
    void drain() {
        // An append stores into the mapped file.
    }

    /** The pretoucher needs the commercial edition, but this does not. */
    @Override
    void rest() {
        ((MicroTouched) appender).microTouch();
    }

    @Override
    void close() {
        queue.close();
        BackgroundResourceReleaser.releasePendingResources();
    }

    @Override
    void openReader() {
        queue = ChronicleQueue.singleBuilder(dir).build();
        tailer = queue.createTailer();
    }

    @Override
    void poll() {
        try (DocumentContext document = tailer.readingDocument()) {
            if (!document.isPresent()) {
                Thread.onSpinWait();
                return;
            }
            take(message, 0, view(document));
        }
    }

    /** Makes {@link #message} show a document, and returns its length. */
    private int view(DocumentContext document) {
        Bytes<?> bytes = document.wire().bytes();
        int length = (int) bytes.readRemaining();
        message.wrap(bytes.addressForRead(bytes.readPosition()), length);
        return length;
    }
}
