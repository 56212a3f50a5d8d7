import com.example.ledger.ClientOptions;
import com.example.ledger.Ledger;
import com.example.ledger.Scan;
import com.example.ledger.StreamConsumer;

/** Consumes the orders at a location until it is killed. */
public final class Consume {
    private Consume() {}

    public static void main(String[] args) {
        try (Ledger ledger = Ledger.connect(args[0], new ClientOptions().token(System.getenv("LEDGER_TOKEN")));
                StreamConsumer<?> consumer = ledger.open("orders").consume("java", Scan.all())) {
            consumer.forEach(order -> {});
        }
    }
}
