package peers;

import io.aeron.cluster.client.AeronCluster;
import io.aeron.driver.MediaDriver;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

/** The client of an Aeron Cluster, with a media driver of its own. A batch is one message. */
final class AeronClient extends Client {
    /** How many fills may be unacknowledged: 8 MiB, which is also Ledger's limit. */
    private static final long WINDOW = (8 << 20) / Fills.WIDTH;

    private final UnsafeBuffer message = new UnsafeBuffer(ByteBuffer.allocateDirect(Fills.BATCH_MAX * Fills.WIDTH));
    private final IdleStrategy idle = AeronNode.backOff();
    private final AeronCluster cluster;
    private long acknowledged;

    /** Takes the driver's shared memory, and the members as "0=HOST:PORT,1=HOST:PORT". */
    AeronClient(List<String> args) {
        MediaDriver.launch(AeronNode.driver(args.get(0)));
        cluster = AeronCluster.connect(new AeronCluster.Context()
                .aeronDirectoryName(args.get(0))
                .ingressEndpoints(args.get(1))
                .ingressChannel(AeronNode.UDP + "|term-length=16m")
                .egressChannel(AeronNode.UDP + "|term-length=16m|endpoint=127.0.0.1:0")
                .egressListener((session, time, buffer, at, length, header) -> acknowledged = buffer.getLong(at))
                .idleStrategy(AeronNode.backOff())
                .messageTimeoutNs(TimeUnit.MINUTES.toNanos(1)));
    }

    @Override
    void create(boolean synced) {
        if (!synced) {
            throw new IllegalArgumentException("the cluster has one log, which it syncs");
        }
    }

    private void send(int count) {
        Fills.put(message, 0, sent, count, 0);
        sent += count;
        if (cluster.offer(message, 0, count * Fills.WIDTH) >= 0) {
            return;
        }
        long began = System.nanoTime();
        for (idle.reset(); cluster.offer(message, 0, count * Fills.WIDTH) < 0; checkPatience(began)) {
            idle.idle(cluster.pollEgress());
        }
    }

    private void awaitAllBut(long outstanding) {
        long began = System.nanoTime();
        for (idle.reset(); sent - acknowledged > outstanding; checkPatience(began)) {
            idle.idle(cluster.pollEgress());
        }
    }

    @Override
    void sendMany(int batch) {
        for (int done = 0; done < Fills.BATCH_MAX; done += batch) {
            send(batch);
        }
        while (cluster.pollEgress() > 0) {
            idle.reset();
        }
        awaitAllBut(WINDOW);
    }

    @Override
    void flush() {
        awaitAllBut(0);
    }

    @Override
    void sendAndWait() {
        send(1);
        flush();
    }

    /** Nothing is read back: the service has checked each fill that it has acknowledged. */
    @Override
    void check() {
        flush();
    }
}
