package journal;

import com.example.ledger.ClientOptions;
import com.example.ledger.DuplicateKeyException;
import com.example.ledger.Ledger;
import com.example.ledger.Producer;
import com.example.ledger.ProducerOptions;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import quickfix.ApplicationAdapter;
import quickfix.ConfigError;
import quickfix.DefaultMessageFactory;
import quickfix.FieldNotFound;
import quickfix.FileStoreFactory;
import quickfix.Message;
import quickfix.SLF4JLogFactory;
import quickfix.SessionID;
import quickfix.SessionSettings;
import quickfix.SocketInitiator;
import quickfix.field.MsgType;

/**
 * Journals the executions of one FIX session exactly once, however often it is killed.
 *
 * <pre>
 * mvn package
 * LEDGER_TOKEN_FILE=token java -jar target/journal.jar journal.cfg
 * </pre>
 *
 * <p>No execution is lost, because QuickFIX/J counts a message as received only after fromApp has returned, and that
 * waits for Ledger. After a restart, the venue therefore resends all that may not be stored. None is doubled, because
 * the producer refuses an ExecID that the stream has for that day.
 */
public final class Journal extends ApplicationAdapter {
    private static final System.Logger LOG = System.getLogger("journal");

    private final Producer<Execution> producer;

    private Journal(Producer<Execution> producer) {
        this.producer = producer;
    }

    public static void main(String[] args) throws ConfigError, InterruptedException {
        if (args.length != 1) {
            throw new IllegalArgumentException("usage: java -jar journal.jar journal.cfg");
        }
        SessionSettings settings = new SessionSettings(args[0]);
        if (settings.size() != 1) {
            throw new ConfigError("ExecIDs are unique only within a session, so give each a journal and a stream");
        }
        String file = System.getenv("LEDGER_TOKEN_FILE"); // whose token can change while the journal runs
        ClientOptions credential = file == null
                ? new ClientOptions().token(System.getenv().getOrDefault("LEDGER_TOKEN", ""))
                : new ClientOptions().tokenFile(Path.of(file));
        // The takeover fences an earlier run that is only frozen. A resent report has its original time, so the window
        // need not cover an outage.
        ProducerOptions once = new ProducerOptions().takeover().unique("day", "exec").window(Duration.ofDays(1));
        try (Ledger ledger = Ledger.connect(settings.getString("LedgerLocation"), credential);
                Producer<Execution> producer =
                        ledger.ensure(settings.getString("LedgerStream"), Execution.class).producer("journal", once)) {
            new SocketInitiator(new Journal(producer), new FileStoreFactory(settings), settings,
                    new SLF4JLogFactory(settings), new DefaultMessageFactory()).start();
            Thread.currentThread().join();
        }
    }

    @Override
    public void fromApp(Message message, SessionID session) {
        try {
            if (!message.getHeader().getString(MsgType.FIELD).equals(MsgType.EXECUTION_REPORT)) {
                return;
            }
            String sender = session.getTargetCompID() + ">" + session.getSenderCompID();
            Optional<Execution> execution = Execution.of(message, sender);
            if (execution.isPresent()) {
                producer.append(List.of(execution.get()));
            }
        } catch (DuplicateKeyException e) {
            LOG.log(Level.INFO, "already stored: {0}", e.getMessage());
        } catch (FieldNotFound | RuntimeException e) {
            // If this method threw, QuickFIX/J could reject the message and continue after it.
            LOG.log(Level.ERROR, "cannot journal " + message, e);
            Runtime.getRuntime().halt(1);
        }
    }
}
