package com.example.ledger.kafka;

import static org.apache.kafka.common.config.ConfigDef.Type.PASSWORD;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import com.example.ledger.ClientOptions;
import com.example.ledger.Ledger;
import com.example.ledger.LedgerException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigValue;

/** The settings that both connectors have, and their validation. */
abstract class Settings {
    static final String LOCATION = "ledger.location";
    static final String STREAM = "ledger.stream";
    static final String TOKEN = "ledger.token";
    static final String TRUST = "ledger.trust";

    static final String VERSION = Objects.toString(Settings.class.getPackage().getImplementationVersion(), "unknown");

    /** Connect's REST call waits for a validation. */
    static final Duration VALIDATION_TIMEOUT = Duration.ofSeconds(30);

    static final String TASKS = "tasks.max";
    /** What a server allows for a principal. */
    private static final int CONNECTIONS_MAX = 256;
    /** So many producers and readers share a connection. */
    private static final int USERS_PER_CONNECTION = 256;

    final AbstractConfig values;
    final String connector;
    final String stream;

    /** A setting that cannot be used, so that a validation can show the reason beside it. */
    static final class Refused extends ConfigException {
        private static final long serialVersionUID = 1;

        final String setting;

        Refused(String setting, String reason) {
            super(setting + ": " + reason);
            this.setting = setting;
        }
    }

    Settings(ConfigDef definition, Map<String, String> given) {
        values = new AbstractConfig(definition, given, false);
        connector = given.getOrDefault("name", "");
        stream = values.getString(STREAM);
    }

    static ConfigDef common() {
        ConfigDef.Validator nonEmpty = new ConfigDef.NonEmptyString();
        return new ConfigDef()
                .define(LOCATION, STRING, ConfigDef.NO_DEFAULT_VALUE, nonEmpty, Importance.HIGH,
                        "The server, as in ledger://HOST:7481, or all nodes of a cluster, as in ledger://a,b,c.")
                .define(STREAM, STRING, ConfigDef.NO_DEFAULT_VALUE, nonEmpty, Importance.HIGH,
                        "The stream or partition set, which must exist.")
                .define(TOKEN, PASSWORD, "", Importance.HIGH, "The token for Ledger.")
                .define(TRUST, STRING, "", Importance.MEDIUM,
                        "A PEM file with the authorities that TLS trusts. The default is those of the JVM.");
    }

    /** Refuses a misspelt setting, which Connect would ignore. */
    static void refuseUnknown(ConfigDef definition, Iterable<String> names) {
        for (String name : names) {
            if (name.startsWith("ledger.") && !definition.names().contains(name)) {
                throw new Refused(name, "this connector has no such setting");
            }
        }
    }

    /** Throws a {@link Refused} unless the stream suits these settings. */
    abstract void check(Ledger ledger);

    /** Returns the number of tasks. Connect itself refuses one that is malformed. */
    final int tasks() {
        String text = Objects.toString(values.originals().get(TASKS), "").strip();
        return text.matches("[1-9]\\d{0,8}") ? Integer.parseInt(text) : 1;
    }

    /** Refuses tasks that would wait for each other's connections, if each has so many producers or readers. */
    final void checkConnections(long users) {
        long needed = tasks() * (users / USERS_PER_CONNECTION + 1);
        if (needed > CONNECTIONS_MAX) {
            throw new Refused(TASKS, "the tasks need " + needed + " connections, and a server allows " + CONNECTIONS_MAX
                    + " for a principal. Use fewer tasks, or several connectors with different principals");
        }
    }

    final Ledger connect() {
        return connect(new ClientOptions());
    }

    private Ledger connect(ClientOptions defaults) {
        ClientOptions options = defaults.token(values.getPassword(TOKEN).value())
                .ownConnections(0) // all tasks together have the connections of one principal
                .connectOnce(); // a task retries by itself, and can be stopped meanwhile
        String trust = values.getString(TRUST);
        try {
            options = trust.isEmpty() ? options : options.trust(Path.of(trust));
        } catch (IllegalArgumentException e) {
            throw new Refused(TRUST, e.getMessage());
        }
        try {
            return Ledger.connect(values.getString(LOCATION), options);
        } catch (IllegalArgumentException e) {
            throw new Refused(LOCATION, e.getMessage());
        }
    }

    /** Checks each setting, then their combination, and then the stream. */
    static Config validate(
            ConfigDef definition, Map<String, String> given, Function<Map<String, String>, Settings> parse) {
        List<ConfigValue> results = definition.validate(given);
        if (results.stream().anyMatch(result -> !result.errorMessages().isEmpty())) {
            return new Config(results);
        }
        try {
            parse.apply(given).checkAtServer();
        } catch (Refused e) {
            String shownAt = definition.names().contains(e.setting) ? e.setting : STREAM;
            results.stream().filter(r -> r.name().equals(shownAt)).forEach(r -> r.addErrorMessage(e.getMessage()));
        }
        return new Config(results);
    }

    private void checkAtServer() {
        try (Ledger ledger = connect(new ClientOptions().timeout(VALIDATION_TIMEOUT))) {
            check(ledger);
        } catch (LedgerException e) {
            String setting = switch (e.reason()) {
                case ACCESS -> TOKEN;
                case NOT_FOUND, INVALID -> STREAM;
                default -> LOCATION;
            };
            throw new Refused(setting, e.getMessage());
        }
    }
}
