package com.example.ledger.kafka;

import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import com.example.ledger.Durability;
import com.example.ledger.Ledger;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.connect.source.SourceConnector;

/** The settings of the source, and what they demand of the stream. */
final class SourceSettings extends Settings {
    static final String TOPIC = "ledger.topic";
    static final String KEY_FIELD = "ledger.key.field";
    static final String CONSUMER = "ledger.consumer";

    private static final Pattern TOPIC_NAME = Pattern.compile("[a-zA-Z0-9._-]{1,249}");

    final String topic;
    /** Is empty for messages without a key. */
    final String keyField;
    final String consumer;

    SourceSettings(Map<String, String> given) {
        super(definition(), given);
        Workers.require("3.3", SourceConnector.class, "exactlyOnceSupport");
        refuseUnknown(definition(), given.keySet());
        topic = values.getString(TOPIC);
        if (!TOPIC_NAME.matcher(topic).matches()) {
            throw new Refused(TOPIC, "Kafka takes up to 249 letters, digits, dots, dashes and underscores");
        }
        keyField = values.getString(KEY_FIELD);
        consumer = values.getString(CONSUMER).isEmpty() ? "kafka." + connector : values.getString(CONSUMER);
    }

    static ConfigDef definition() {
        return common()
                .define(TOPIC, STRING, ConfigDef.NO_DEFAULT_VALUE, new ConfigDef.NonEmptyString(), Importance.HIGH,
                        "The topic that gets the records.")
                .define(KEY_FIELD, STRING, "", Importance.HIGH,
                        "The field that is the key of each message. Kafka keeps the order only within a key.")
                .define(CONSUMER, STRING, "", Importance.LOW,
                        "The Ledger consumer that follows what Kafka has committed. The default is kafka.CONNECTOR.");
    }

    @Override
    void check(Ledger ledger) {
        LedgerStream<?> opened = ledger.open(stream);
        check(opened);
        checkConnections(opened.partitions() / tasks());
        try {
            Members.of(opened).get(0).position(consumer).get();
        } catch (LedgerException e) {
            if (Failures.passes(e)) {
                throw e;
            }
            throw new Refused(CONSUMER, e.getMessage() + ". Without the role admin, the name must begin with that of "
                    + "the token's principal and a dot");
        }
    }

    void check(LedgerStream<?> opened) {
        Durability durability = opened.durability();
        if (durability != Durability.COMMIT) {
            throw new Refused(STREAM, stream + " has the durability " + durability.name().toLowerCase(Locale.ROOT)
                    + ", so a power loss can take back records that are in Kafka. The source needs commit");
        }
        if (!keyField.isEmpty() && !opened.schema().has(keyField)) {
            throw new Refused(KEY_FIELD, stream + " has no field " + keyField);
        }
    }
}
