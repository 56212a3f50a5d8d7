package com.example.ledger.kafka;

import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import com.example.ledger.Field;
import com.example.ledger.Ledger;
import com.example.ledger.LedgerStream;
import com.example.ledger.ProducerOptions;
import com.example.ledger.Schema;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.connect.sink.SinkRecord;

/** The settings of the sink, and what they demand of the stream. */
final class SinkSettings extends Settings {
    static final String DELIVERY = "ledger.delivery";
    static final String OFFSET_FIELD = "ledger.offset.field";
    static final String TOPIC_NUMBERS = "ledger.topic.numbers";
    static final String START_OFFSETS = "ledger.start.offsets";
    static final String IGNORED_FIELDS = "ledger.ignored.fields";
    static final String OPTIONAL_FIELDS = "ledger.optional.fields";
    static final String RENAMED_FIELDS = "ledger.renamed.fields";
    static final String TIME_UNIT = "ledger.time.unit";
    static final String KAFKA = "ledger.kafka.";
    static final String BROKERS = KAFKA + "bootstrap.servers";
    static final String ISOLATION = "consumer.override.isolation.level";
    static final String WORKER_ISOLATION = KAFKA + "isolation.level";
    /** The most pairs of a Kafka and a Ledger partition in a task. Each has a producer, with a thread. */
    private static final int TASK_LANES_MAX = 4096;

    private static final String RESET = "consumer.override.auto.offset.reset";
    private static final String EXACTLY_ONCE = "exactly-once";
    private static final String AT_LEAST_ONCE = "at-least-once";
    private static final Pattern RENAMING = Pattern.compile("(.+):([^:]+)");
    private static final Pattern NUMBER = Pattern.compile("([^:]+):(\\d{1,9})");
    private static final Pattern START = Pattern.compile("([^:]+):(\\d{1,9}):(\\d{1,18})(?:@(\\d{1,18}))?");

    /**
     * Where an operator wants a partition to start. An offset that stands in for a lost one has the number of batches
     * that were stored then, so that it is not taken for that again later. Otherwise the number is -1.
     */
    record Start(long offset, long batches) {}

    final boolean exactlyOnce;
    /** Is empty for at-least-once delivery. */
    final String offsetField;
    final Set<String> ignored;
    final Set<String> optional;
    final String isolation;
    /** What a number counts if its schema does not say. Is null if its size decides. */
    final TimeUnit timeUnit;

    private final Map<String, String> namesInMessages = new HashMap<>(); // by the stream's field
    private final Map<String, Integer> numbers = new HashMap<>();
    private final Map<TopicPartition, Start> starts = new HashMap<>();
    private long kafkaPartitions; // 0 unless a validation has counted them

    SinkSettings(Map<String, String> given) {
        super(definition(), given);
        Workers.require("3.6", SinkRecord.class, "originalKafkaOffset");
        refuseUnknown(definition(), given.keySet().stream().filter(name -> !name.startsWith(KAFKA)).toList());
        exactlyOnce = values.getString(DELIVERY).equals(EXACTLY_ONCE);
        offsetField = exactlyOnce ? values.getString(OFFSET_FIELD) : "";
        ignored = Set.copyOf(values.getList(IGNORED_FIELDS));
        optional = Set.copyOf(values.getList(OPTIONAL_FIELDS));
        isolation = isolationOf(given);
        timeUnit = Times.UNITS.get(values.getString(TIME_UNIT));
        parseRenamings();
        if (!exactlyOnce) {
            refuseUnused(given.keySet());
            return;
        }
        if (values.getList(BROKERS).isEmpty()) {
            throw new Refused(BROKERS, "exactly-once delivery needs the brokers of the worker");
        }
        if (!List.of("earliest", "none").contains(given.getOrDefault(RESET, "earliest"))) {
            throw new Refused(RESET, "it would have no effect. To skip messages, use " + START_OFFSETS);
        }
        parseNumbers(given.getOrDefault("topics", ""));
        parseStarts();
    }

    static ConfigDef definition() {
        return common()
                .define(DELIVERY, STRING, EXACTLY_ONCE, ConfigDef.ValidString.in(EXACTLY_ONCE, AT_LEAST_ONCE),
                        Importance.HIGH, "With at-least-once, the stream needs no field for the offset, and a "
                                + "failure can store a message twice.")
                .define(BROKERS, LIST, "", Importance.HIGH,
                        "The brokers of the worker, which are asked for topics' IDs and offsets. Any other setting "
                                + "of Kafka's admin client can follow the prefix " + KAFKA)
                .define(OFFSET_FIELD, STRING, "kafka_offset", new ConfigDef.NonEmptyString(), Importance.MEDIUM,
                        "The u64 field that stores the topic's number, the partition and the offset.")
                .define(TOPIC_NUMBERS, LIST, "", Importance.MEDIUM,
                        "TOPIC:NUMBER for each topic, from 0 to " + Origins.NUMBER_MAX + ". A number belongs to one "
                                + "topic and connector for the life of the stream. A single topic has 0 by default.")
                .define(START_OFFSETS, LIST, "", Importance.LOW,
                        "TOPIC:PARTITION:OFFSET for each partition whose earlier messages are not needed.")
                .define(RENAMED_FIELDS, LIST, "", Importance.MEDIUM,
                        "NAME:FIELD for each field of messages that has another name in the stream, as in time:ts.")
                .define(TIME_UNIT, STRING, "auto", ConfigDef.ValidString.in("auto", "s", "ms", "us", "ns"),
                        Importance.MEDIUM, "What a time counts if its schema does not say. With auto, it is the unit "
                                + "that puts it between 2000 and 2100, or else the stream's.")
                .define(IGNORED_FIELDS, LIST, "", Importance.MEDIUM,
                        "The fields of messages that are not stored. * stands for all that the stream lacks.")
                .define(OPTIONAL_FIELDS, LIST, "", Importance.MEDIUM,
                        "The fields that may be null or missing, and are then stored as 0 or none. * stands for all.");
    }

    /** A task cannot see the worker's own setting, so the operator states it where overrides are forbidden. */
    private static String isolationOf(Map<String, String> given) {
        if (given.get(ISOLATION) != null) {
            return given.get(ISOLATION);
        }
        String stated = given.get(WORKER_ISOLATION);
        if (stated == null) {
            throw new Refused(ISOLATION, "set it to read_committed, or Connect delivers aborted transactions too. If "
                    + "the worker has consumer.isolation.level, repeat its value in " + WORKER_ISOLATION + " instead");
        }
        if (!List.of("read_committed", "read_uncommitted").contains(stated)) {
            throw new Refused(WORKER_ISOLATION, "it is read_committed or read_uncommitted, as in the worker");
        }
        return stated;
    }

    private void refuseUnused(Set<String> names) {
        for (String name : names) {
            boolean isForClients = name.startsWith(KAFKA) && !name.equals(WORKER_ISOLATION);
            if (isForClients || List.of(OFFSET_FIELD, TOPIC_NUMBERS, START_OFFSETS).contains(name)) {
                throw new Refused(name, "only exactly-once delivery uses it");
            }
        }
    }

    private void parseRenamings() {
        for (String entry : values.getList(RENAMED_FIELDS)) {
            Matcher m = match(RENAMED_FIELDS, RENAMING, entry, "time:ts");
            if (namesInMessages.put(m.group(2), m.group(1)) != null) {
                throw new Refused(RENAMED_FIELDS, entry + " repeats a field");
            }
        }
    }

    /** The numbers are explicit, because a topic's place in a list changes when the list is edited. */
    private void parseNumbers(String topicList) {
        for (String entry : values.getList(TOPIC_NUMBERS)) {
            Matcher m = match(TOPIC_NUMBERS, NUMBER, entry, "fills:0");
            int number = Integer.parseInt(m.group(2));
            if (number > Origins.NUMBER_MAX) {
                throw new Refused(TOPIC_NUMBERS, entry + " has a number above " + Origins.NUMBER_MAX);
            }
            if (numbers.containsKey(m.group(1)) || numbers.containsValue(number)) {
                throw new Refused(TOPIC_NUMBERS, entry + " repeats a topic or a number");
            }
            numbers.put(m.group(1), number);
        }
        List<String> topics =
                Pattern.compile(",").splitAsStream(topicList).map(String::strip).filter(t -> !t.isEmpty()).toList();
        if (numbers.isEmpty() && topics.size() == 1) {
            numbers.put(topics.get(0), 0);
        }
        if (numbers.isEmpty()) {
            throw new Refused(TOPIC_NUMBERS, "each of several topics needs a number, as in east:0,west:1");
        }
        topics.forEach(this::numberOf);
    }

    private void parseStarts() {
        for (String entry : values.getList(START_OFFSETS)) {
            Matcher m = match(START_OFFSETS, START, entry, "fills:0:1200");
            if (!numbers.containsKey(m.group(1))) {
                throw new Refused(START_OFFSETS, m.group(1) + " is not a topic of this connector");
            }
            TopicPartition partition = new TopicPartition(m.group(1), Integer.parseInt(m.group(2)));
            long batches = m.group(4) == null ? -1 : Long.parseLong(m.group(4));
            if (starts.put(partition, new Start(Long.parseLong(m.group(3)), batches)) != null) {
                throw new Refused(START_OFFSETS, entry + " repeats a partition");
            }
        }
    }

    private static Matcher match(String setting, Pattern pattern, String entry, String example) {
        Matcher m = pattern.matcher(entry);
        if (!m.matches()) {
            throw new Refused(setting, entry + " is not an entry such as " + example);
        }
        return m;
    }

    boolean hasNumber(String topic) {
        return numbers.containsKey(topic);
    }

    /** Lets {@link #check(Ledger)} know the size of the topics. A number may be that of a topic that is not read. */
    void countPartitions(Topics topics) {
        String listed = Objects.toString(values.originals().get("topics"), "").strip();
        String pattern = Objects.toString(values.originals().get("topics.regex"), "").strip();
        List<String> names = List.of(listed.split("\\s*,\\s*", -1));
        try {
            kafkaPartitions = numbers.keySet().stream().filter(topic -> names.contains(topic) || topic.matches(pattern))
                    .mapToLong(topic -> partitionsOf(topics, topic)).sum();
        } catch (PatternSyntaxException e) {
            throw new Refused("topics.regex", e.getMessage());
        }
    }

    private static int partitionsOf(Topics topics, String topic) {
        int count = topics.partitions(topic);
        if (count > Origins.PARTITION_MAX + 1) {
            throw new Refused(DELIVERY, "the topic " + topic + " has more than " + (Origins.PARTITION_MAX + 1)
                    + " partitions. It needs " + AT_LEAST_ONCE);
        }
        return count;
    }

    /** Refuses a task with so many partitions of Kafka, and of the stream. */
    void checkLanes(long assigned, int members) {
        if (assigned * members > TASK_LANES_MAX) {
            throw new Refused(TASKS, "a task has " + assigned + " Kafka partitions, and can store at most "
                    + TASK_LANES_MAX / members + " in " + stream + ". Use more tasks");
        }
    }

    int numberOf(String topic) {
        Integer number = numbers.get(topic);
        if (number == null) {
            throw new Refused(TOPIC_NUMBERS, "it has no number for the topic " + topic);
        }
        return number;
    }

    Start startOf(TopicPartition partition) {
        return starts.getOrDefault(partition, new Start(0, -1));
    }

    /** Returns the fields that come from messages. */
    List<Field> filledFields(Schema schema) {
        return Stream.concat(Stream.of(schema.field("ts")), schema.fields().stream())
                .filter(field -> !field.name().equals(offsetField)).toList();
    }

    String nameInMessages(Field field) {
        return namesInMessages.getOrDefault(field.name(), field.name());
    }

    /** Returns the consumer group in which Connect commits this connector's offsets. */
    String group() {
        return values.originalsStrings().getOrDefault("consumer.override.group.id", "connect-" + connector);
    }

    @Override
    void check(Ledger ledger) {
        LedgerStream<?> opened = ledger.open(stream);
        check(opened);
        int members = Math.max(1, opened.partitions());
        checkLanes((kafkaPartitions + tasks() - 1) / tasks(), members);
        checkConnections(exactlyOnce ? kafkaPartitions / tasks() * members : members);
        // Only opening a producer shows whether the token may append.
        Members.of(opened).get(0).producer("kafka-validation", new ProducerOptions().takeover()).close();
    }

    void check(LedgerStream<?> opened) {
        Schema schema = opened.schema();
        if (optional.contains("ts")) {
            throw new Refused(OPTIONAL_FIELDS, "every record needs its ts");
        }
        checkNames(schema);
        if (exactlyOnce) {
            checkOffsetField(schema);
            checkKeepsOffsets(opened);
        }
    }

    private void checkNames(Schema schema) {
        List<Field> filled = filledFields(schema);
        for (String renamed : namesInMessages.keySet()) {
            if (filled.stream().noneMatch(field -> field.name().equals(renamed))) {
                throw new Refused(RENAMED_FIELDS, stream + " has no field " + renamed + " that messages can fill");
            }
        }
        Set<String> names = new HashSet<>();
        for (Field field : filled) {
            String name = nameInMessages(field);
            if (!names.add(name)) {
                throw new Refused(RENAMED_FIELDS, name + " would fill two fields of " + stream);
            }
            if (ignored.contains(name)) {
                throw new Refused(IGNORED_FIELDS, stream + " stores " + name + ", so it cannot be ignored");
            }
        }
    }

    private void checkOffsetField(Schema schema) {
        if (!schema.has(offsetField)) {
            String url = values.getString(LOCATION);
            throw new Refused(OFFSET_FIELD, stream + " has no field for the offset. Add it with: ledgerctl alter "
                    + url + "/" + stream + " --add " + offsetField + ":u64, or set " + DELIVERY + "=" + AT_LEAST_ONCE);
        }
        Field field = schema.field(offsetField);
        if (!schema.fields().contains(field) || !field.toString().equals(offsetField + ":u64")) {
            throw new Refused(OFFSET_FIELD, field + " cannot hold offsets: name a u64 field that has no other use");
        }
    }

    private void checkKeepsOffsets(LedgerStream<?> opened) {
        if (opened.isCompacted()) {
            throw new Refused(DELIVERY,
                    stream + " is compacted, which can remove the last offset. It needs " + AT_LEAST_ONCE);
        }
        if (opened.partitions() > Checkpoint.LANES_MAX) {
            throw new Refused(DELIVERY,
                    stream + " has more than " + Checkpoint.LANES_MAX + " partitions. It needs " + AT_LEAST_ONCE);
        }
    }
}
