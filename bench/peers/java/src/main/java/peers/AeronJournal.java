package peers;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Subscription;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.ArchivingMediaDriver;
import io.aeron.archive.client.AeronArchive;
import io.aeron.archive.status.RecordingPos;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.logbuffer.BufferClaim;
import io.aeron.logbuffer.FragmentHandler;
import java.nio.file.Path;
import org.agrona.CloseHelper;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentRunner;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.YieldingIdleStrategy;
import org.agrona.concurrent.status.CountersReader;

/**
 * Aeron Archive over IPC, with its buffers in shared memory. The driver and the archive share one thread, and leave
 * the other core to the caller. For synced appends, both sides yield instead of parking.
 */
final class AeronJournal extends Journal {
    private static final String CHANNEL = "aeron:ipc?mtu=32768"; // one claim holds a batch
    private static final String CONTROL = "aeron:ipc?term-length=64k";
    private static final int STREAM = 1001;

    private final String sharedMemory;
    private final BufferClaim claim = new BufferClaim();
    private final FragmentHandler handler = (buffer, offset, length, header) -> take(buffer, offset, length);
    private ArchivingMediaDriver driver;
    private AgentRunner runner;
    private Aeron aeron;
    private AeronArchive archive;
    private IdleStrategy idle;
    private boolean syncs;
    private ExclusivePublication publication;
    private CountersReader counters;
    private int recordedCounter;
    private long recording;
    private Image replay;

    AeronJournal(Path dir, String sharedMemory) {
        super(dir);
        this.sharedMemory = sharedMemory;
    }

    private IdleStrategy newIdleStrategy() {
        return syncs ? new YieldingIdleStrategy() : new BackoffIdleStrategy();
    }

    private void launch(boolean synced) {
        syncs = synced;
        idle = newIdleStrategy();
        MediaDriver.Context media = new MediaDriver.Context()
                .aeronDirectoryName(sharedMemory)
                .dirDeleteOnStart(true)
                .dirDeleteOnShutdown(true)
                .termBufferSparseFile(false)
                .threadingMode(ThreadingMode.INVOKER);
        Archive.Context files = new Archive.Context()
                .aeronDirectoryName(sharedMemory)
                .archiveDir(dir.toFile())
                .threadingMode(ArchiveThreadingMode.INVOKER)
                .fileSyncLevel(synced ? 1 : 0)
                .catalogFileSyncLevel(synced ? 1 : 0)
                .controlChannelEnabled(false)
                .recordingEventsEnabled(false)
                .replicationChannel("aeron:udp?endpoint=127.0.0.1:0") // required, and never opened
                .archiveClientContext(new AeronArchive.Context().controlResponseChannel("aeron:ipc"));
        driver = ArchivingMediaDriver.launch(media, files);
        runner = new AgentRunner(newIdleStrategy(), error -> error.printStackTrace(System.err), null, new Both());
        AgentRunner.startOnThread(runner);
        aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(sharedMemory).preTouchMappedMemory(true));
        archive = AeronArchive.connect(
                new AeronArchive.Context().aeron(aeron).controlRequestChannel(CONTROL).controlResponseChannel(CONTROL));
    }

    /** Runs the archive, which runs the driver. */
    private final class Both implements Agent {
        @Override
        public int doWork() {
            return driver.archive().invoker().invoke();
        }

        @Override
        public String roleName() {
            return "archive";
        }
    }

    @Override
    void create(boolean synced) {
        launch(synced);
        publication = archive.addRecordedExclusivePublication(CHANNEL, STREAM);
        counters = aeron.countersReader();
        await(() -> findCounter() >= 0 && publication.availableWindow() > 0);
        recordedCounter = findCounter();
        recording = RecordingPos.getRecordingId(counters, recordedCounter);
    }

    private int findCounter() {
        return RecordingPos.findCounterIdBySession(counters, publication.sessionId(), archive.archiveId());
    }

    @Override
    void append(long first, int count, long ts) {
        if (publication.tryClaim(count * Fills.WIDTH, claim) < 0) {
            long began = System.nanoTime();
            for (idle.reset(); publication.tryClaim(count * Fills.WIDTH, claim) < 0; idle.idle()) {
                checkPatience(began);
            }
        }
        Fills.put(claim.buffer(), claim.offset(), first, count, ts);
        claim.commit();
        if (syncs) {
            drain();
        }
    }

    @Override
    void drain() {
        long began = System.nanoTime();
        for (idle.reset(); counters.getCounterValue(recordedCounter) < publication.position(); idle.idle()) {
            checkPatience(began);
        }
    }

    @Override
    void rest() {
        // The buffers were touched beforehand.
    }

    @Override
    void close() {
        if (publication != null) {
            archive.stopRecording(publication);
            await(() -> archive.getStopPosition(recording) != AeronArchive.NULL_POSITION);
            publication = null;
        }
        CloseHelper.closeAll(archive, aeron, runner, driver);
    }

    @Override
    void openReader() {
        launch(false);
        long length = archive.getStopPosition(recording);
        Subscription subscription = archive.replay(recording, 0, length, "aeron:ipc?sparse=false", STREAM + 1);
        await(subscription::isConnected);
        replay = subscription.imageAtIndex(0);
    }

    @Override
    void poll() {
        if (replay.poll(handler, Fills.BATCH_MAX) == 0) {
            Thread.onSpinWait();
        }
    }
}
