package peers;

import java.nio.file.Path;
import net.openhft.chronicle.bytes.Bytes;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Chronicle Queue with objects that have strings, which is the work of package store. A message is staged in both
 * directions, because that is faster than using the queue's bytes for each field.
 */
final class ChronicleObjects extends Chronicle {
    private static final int STAGED_BYTES = 2 * Fills.WIDTH * Fills.BATCH_MAX;
    private static final int PADDING_MAX = 3;

    private final Bytes<?> staged = Bytes.allocateDirect(STAGED_BYTES).unchecked(true);
    private final UnsafeBuffer stagedMemory = new UnsafeBuffer(staged.addressForWrite(0), STAGED_BYTES);
    private final Fill sent = new Fill();
    private final Fill received = new Fill();

    ChronicleObjects(Path dir) {
        super(dir);
    }

    @Override
    void append(long first, int count, long ts) {
        staged.clear();
        for (int i = 0; i < count; i++) {
            sent.generate(first + i, ts);
            sent.writeMarshallable(staged);
        }
        write(staged);
    }

    @Override
    void take(DirectBuffer buffer, int offset, int length) {
        stagedMemory.putBytes(0, buffer, offset, length);
        staged.readPositionRemaining(0, length);
        while (staged.readRemaining() > PADDING_MAX) {
            received.readMarshallable(staged);
            received.check(next());
            count(received.time());
        }
    }
}
