package journal;

import com.example.ledger.Dict;
import com.example.ledger.Id;
import com.example.ledger.Kind;
import com.example.ledger.Scale;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.Optional;
import quickfix.FieldNotFound;
import quickfix.Message;
import quickfix.field.Account;
import quickfix.field.ClOrdID;
import quickfix.field.ExecID;
import quickfix.field.ExecRefID;
import quickfix.field.ExecType;
import quickfix.field.LastPx;
import quickfix.field.LastQty;
import quickfix.field.OrderID;
import quickfix.field.OrigClOrdID;
import quickfix.field.Side;
import quickfix.field.Symbol;
import quickfix.field.TradeDate;
import quickfix.field.TransactTime;

/** A fill, bust or correction in Ledger's shape "execution", so that positions and net fills work on the stream. */
record Execution(
        Instant ts,
        @Scale(8) BigDecimal px,
        @Scale(8) BigDecimal qty,
        @Id(40) String exec,
        @Id(40) String ref,
        @Id(40) String order,
        @Id(40) String client,
        @Id(40) String prior,
        @Dict String account,
        @Dict String sym,
        @Dict String session,
        @Kind("u32") int day,
        @Kind("u32") int flags,
        @Kind("u8") int kind,
        @Kind("u8") int side) {

    // The codes of docs/reference/shapes.md.
    private static final int EXECUTE = 12;
    private static final Map<Character, Integer> FLAGS =
            Map.of(ExecType.TRADE, 0, ExecType.TRADE_CORRECT, 256, ExecType.TRADE_CANCEL, 512);
    private static final Map<Character, Integer> SIDES =
            Map.of(Side.BUY, 0, Side.SELL, 1, Side.SELL_SHORT, 1, Side.SELL_SHORT_EXEMPT, 1);

    /** Converts an execution report, unless it is about something else than a trade. */
    static Optional<Execution> of(Message report, String session) throws FieldNotFound {
        Integer flags = FLAGS.get(report.getChar(ExecType.FIELD));
        if (flags == null) {
            return Optional.empty();
        }
        Integer side = SIDES.get(report.getChar(Side.FIELD));
        if (side == null) {
            throw new IllegalArgumentException("the side " + report.getChar(Side.FIELD) + " is neither buy nor sell");
        }
        boolean isBust = report.getChar(ExecType.FIELD) == ExecType.TRADE_CANCEL; // which need not repeat the values
        return Optional.of(new Execution(
                report.getUtcTimeStamp(TransactTime.FIELD).toInstant(ZoneOffset.UTC),
                isBust ? BigDecimal.ZERO : report.getDecimal(LastPx.FIELD),
                isBust ? BigDecimal.ZERO : report.getDecimal(LastQty.FIELD),
                report.getString(ExecID.FIELD),
                report.getOptionalString(ExecRefID.FIELD).orElse(null),
                report.getString(OrderID.FIELD),
                report.getOptionalString(ClOrdID.FIELD).orElse(null),
                report.getOptionalString(OrigClOrdID.FIELD).orElse(null),
                report.getOptionalString(Account.FIELD).orElse(null),
                report.getString(Symbol.FIELD),
                session,
                report.getInt(TradeDate.FIELD),
                flags,
                EXECUTE,
                side));
    }
}
