package peers;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.logbuffer.Header;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.agrona.DirectBuffer;
import org.agrona.ErrorHandler;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpLock;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * One member of an Aeron Cluster that syncs its log. Its service checks and counts the fills, stores nothing else, and
 * answers each message with the count. Aeron is built for cores of its own; with two for all, its threads must park.
 */
public final class AeronNode implements ClusteredService {
    static final String UDP = "aeron:udp?interface=127.0.0.1";

    private static final String LOCAL = "aeron:ipc?term-length=64k";
    private static final String REPLICATION = UDP + "|endpoint=127.0.0.1:0";
    private static final ErrorHandler PRINT = error -> error.printStackTrace(System.err);

    private final UnsafeBuffer answer = new UnsafeBuffer(new byte[Long.BYTES]);
    private IdleStrategy idle;
    private long count;

    private AeronNode() {}

    /**
     * Takes the member's index, its directory, its shared memory, and then five addresses for each member: those of
     * ingress, consensus, log, catch-up and archive, with commas between them.
     */
    public static void main(String[] args) throws IOException {
        Worker.exitOnError();
        int id = Integer.parseInt(args[0]);
        String sharedMemory = args[2];
        List<String> members = List.of(args).subList(3, args.length);
        File state = new File(args[1], "cluster");
        AeronArchive.Context client = new AeronArchive.Context()
                .aeronDirectoryName(sharedMemory)
                .lock(NoOpLock.INSTANCE)
                .controlRequestChannel(LOCAL)
                .controlResponseChannel(LOCAL);
        Archive.Context archive = archive(new File(args[1], "archive"), members.get(id).split(",", -1)[4]);
        ConsensusModule.Context consensus = consensus(id, members).clusterDir(state).archiveContext(client.clone());
        ClusteredMediaDriver.launch(
                driver(sharedMemory),
                archive.aeronDirectoryName(sharedMemory),
                consensus.aeronDirectoryName(sharedMemory));
        ClusteredServiceContainer.launch(new ClusteredServiceContainer.Context()
                .aeronDirectoryName(sharedMemory)
                .clusterDir(state)
                .archiveContext(client.clone())
                .clusteredService(new AeronNode())
                .idleStrategySupplier(AeronNode::backOff)
                .errorHandler(PRINT));
        System.in.transferTo(OutputStream.nullOutputStream());
        System.exit(0);
    }

    static IdleStrategy backOff() {
        return new BackoffIdleStrategy(10, 20, 1000, TimeUnit.MICROSECONDS.toNanos(100));
    }

    static MediaDriver.Context driver(String sharedMemory) {
        return new MediaDriver.Context()
                .aeronDirectoryName(sharedMemory)
                .dirDeleteOnStart(true)
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(backOff())
                .termBufferSparseFile(false)
                .mtuLength(8192)
                .ipcMtuLength(8192)
                .socketRcvbufLength(2 << 20)
                .socketSndbufLength(2 << 20)
                .initialWindowLength(2 << 20);
    }

    private static Archive.Context archive(File dir, String address) {
        return new Archive.Context()
                .archiveDir(dir)
                .controlChannel(UDP + "|endpoint=" + address)
                .localControlChannel(LOCAL)
                .replicationChannel(REPLICATION)
                .archiveClientContext(new AeronArchive.Context().controlResponseChannel(REPLICATION))
                .recordingEventsEnabled(false)
                .threadingMode(ArchiveThreadingMode.SHARED)
                .idleStrategySupplier(AeronNode::backOff)
                .fileSyncLevel(1)
                .catalogFileSyncLevel(1)
                .errorHandler(PRINT);
    }

    private static ConsensusModule.Context consensus(int id, List<String> members) {
        StringBuilder list = new StringBuilder();
        for (int i = 0; i < members.size(); i++) {
            list.append(i).append(',').append(members.get(i)).append('|');
        }
        return new ConsensusModule.Context()
                .clusterMemberId(id)
                .clusterMembers(list.toString())
                .ingressChannel(UDP + "|term-length=16m")
                .egressChannel(UDP)
                .logChannel(UDP + "|term-length=16m")
                .consensusChannel(UDP + "|term-length=64k")
                .followerCatchupChannel(UDP)
                .replicationChannel(REPLICATION)
                .leaderArchiveControlChannel(UDP + "|term-length=64k")
                .sessionTimeoutNs(TimeUnit.MINUTES.toNanos(10)) // the client is silent between two commands
                .idleStrategySupplier(AeronNode::backOff)
                .fileSyncLevel(1)
                .errorHandler(PRINT);
    }

    @Override
    public void onStart(Cluster cluster, Image snapshot) {
        idle = cluster.idleStrategy();
    }

    @Override
    public void onSessionMessage(
            ClientSession session, long time, DirectBuffer buffer, int offset, int length, Header header) {
        for (int at = offset; at < offset + length; at += Fills.WIDTH) {
            Fills.check(buffer, at, count);
            count++;
        }
        answer.putLong(0, count);
        idle.reset();
        long result = session.offer(answer, 0, Long.BYTES);
        while (result == Publication.BACK_PRESSURED || result == Publication.ADMIN_ACTION) {
            idle.idle();
            result = session.offer(answer, 0, Long.BYTES);
        }
    }

    @Override
    public void onSessionOpen(ClientSession session, long time) {}

    @Override
    public void onSessionClose(ClientSession session, long time, CloseReason reason) {}

    @Override
    public void onTimerEvent(long id, long time) {}

    @Override
    public void onTakeSnapshot(ExclusivePublication publication) {}

    @Override
    public void onRoleChange(Cluster.Role role) {}

    @Override
    public void onTerminate(Cluster cluster) {}
}
