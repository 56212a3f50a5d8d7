package com.example.ledger;

import com.example.ledger.LedgerException.Reason;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A plain stream, one partition or a set, in one version of its schema. Every request carries its ID and the version's
 * tag, so that none reaches another stream of the same name. It is immutable.
 */
final class Target {
    /** A version of the schema. The map has the name of each of its fields, by every name that the field has had. */
    record Version(Schema schema, Map<String, String> names, StringFields strings) {
        Version(Schema schema, Map<String, String> names) {
            this(schema, names, new StringFields(schema));
        }
    }

    final String name;
    final byte[] id;
    final Version version;
    final Schema schema;
    /** All versions when the stream was opened, oldest first. They do not say which fields hold strings. */
    final List<Version> versions;
    final int batchMax;
    /** The partitions of a set, and otherwise empty. */
    final List<Target> parts;

    private final Json opened;

    /** Creates the target of the result of the operation open, or with an index that of one of its partitions. */
    private Target(String openedName, Json opened, List<Version> versions, Version version, int index) {
        this.opened = opened;
        this.versions = versions;
        this.version = version;
        schema = version.schema;
        name = index < 0 ? openedName : openedName + "@" + index;
        int partitions = index < 0 ? (int) opened.get("layout").get("Partitions").number() : 0;
        int at = Math.max(index, 0);
        byte[] ids = Base64.getDecoder().decode(opened.get("ids").text());
        id = partitions > 0 ? opened.get("layout").get("ID").id() : Arrays.copyOfRange(ids, 16 * at, 16 * at + 16);
        batchMax = (int) opened.get("batch_max").items().get(at).number();
        List<Target> all = new ArrayList<>();
        for (int i = 0; i < partitions; i++) {
            all.add(new Target(openedName, opened, versions, version, i));
        }
        parts = List.copyOf(all);
    }

    /** Opens a name in the newest version. */
    static Target open(Connection c, String name) {
        Json opened = c.value(Json.object("op", "open", "name", name, "max_staleness_ns", 0));
        List<Version> versions = versionsOf(opened);
        return new Target(name, opened, versions, versions.getLast(), -1);
    }

    /** Opens the same stream again, to see the partitions that a set has gained. */
    Target reopen(Connection c) {
        Json again = c.value(read("open", 0));
        return new Target(name, again, versionsOf(again), version, -1);
    }

    Target in(Version other) {
        return new Target(name, opened, versions, other, -1);
    }

    private static List<Version> versionsOf(Json opened) {
        List<Json> history = opened.get("history").exists() ? opened.get("history").items() : List.of(opened);
        // A field keeps its place in the stored schemas, and its names are never given to another.
        Map<String, Integer> places = new HashMap<>();
        for (Json entry : history) {
            List<Json> fields = entry.get("schema").get("fields").items();
            for (int i = 0; i < fields.size(); i++) {
                places.put(fields.get(i).get("name").text(), i);
            }
        }
        return history.stream().map(entry -> versionOf(entry, places)).toList();
    }

    private static Version versionOf(Json entry, Map<String, Integer> places) {
        List<String> retired = entry.get("retired").items().stream().map(Json::text).toList();
        List<Field.Spec> specs = new ArrayList<>();
        Map<String, String> names = new HashMap<>();
        for (Json field : entry.get("schema").get("fields").items()) {
            String own = field.get("name").text();
            if (retired.contains(own)) {
                continue;
            }
            specs.add(new Field.Spec(own, field.get("kind").text(), (int) field.get("scale").number(), false));
            places.forEach((other, place) -> {
                if (place.equals(places.get(own))) {
                    names.put(other, own);
                }
            });
        }
        return new Version(new Schema(Schema.unitOf(entry.get("schema").get("unit").text()), specs), names);
    }

    /** Asks what the stream states. The result of open has the names of version 1, unless the request has a tag. */
    Meanings meanings(Connection c) {
        boolean needsTag = versions.size() > 1 && opened.get("meanings").exists();
        return Meanings.of(needsTag ? reopen(c).opened : opened, schema);
    }

    SchemaChanges changes() {
        Map<String, Long> defaults = new HashMap<>();
        for (Field field : schema.fields()) {
            if (!versions.get(0).names.containsKey(field.name())) {
                defaults.put(field.name(), 0L);
            }
        }
        for (Json entry : opened.get("history").items()) {
            Json given = entry.get("defaults");
            for (String field : given.names()) {
                defaults.replace(nameOf(field), new BigInteger(given.get(field).text()).longValue());
            }
        }
        Map<String, String> renamed = new HashMap<>(version.names);
        renamed.keySet().removeIf(schema::has);
        Set<String> absent = new HashSet<>();
        versions.forEach(other -> absent.addAll(other.names.keySet()));
        absent.removeAll(version.names.keySet());
        return new SchemaChanges(Map.copyOf(defaults), Map.copyOf(renamed), Set.copyOf(absent));
    }

    /** Returns the name in this version of a field, given any that it has had. */
    String nameOf(String any) {
        return version.names.getOrDefault(any, any);
    }

    /** Returns the name of the field that routes a set's records. It is empty if a Go function does. */
    String key() {
        return nameOf(opened.get("layout").get("Key").text());
    }

    /** Returns a set's earlier numbers of partitions, oldest first. */
    List<Long> earlierCounts() {
        return opened.get("layout").get("Before").items().stream().map(Json::number).toList();
    }

    boolean isSet() {
        return !parts.isEmpty();
    }

    boolean isPartition() {
        return name.contains("@");
    }

    /** Returns the partitions of a set, and otherwise this. */
    List<Target> members() {
        return isSet() ? parts : List.of(this);
    }

    void requireSingle(String what) {
        if (isSet()) {
            throw new IllegalStateException(name + " is a partition set, and " + what + " needs one of its partitions");
        }
    }

    /** Returns a Call, to which the caller adds the arguments. */
    Map<String, Object> call(String op) {
        return Json.object("op", op, "name", name, "id", id, "schema_tag", Integer.toUnsignedLong(schema.tag(id)));
    }

    Map<String, Object> read(String op, long maxStaleness) {
        Map<String, Object> request = call(op);
        request.put("max_staleness_ns", maxStaleness);
        return request;
    }

    /** Returns the settings of a plain stream or one partition. */
    Json config(Connection c) {
        return c.value(read("describe", 0)).get("config");
    }

    /** The fields of Opened that the client uses. */
    record Handle(int number, boolean readOnly, long lineage, long published, long newestBatch) {}

    Handle openHandle(Connection c) {
        return openHandle(c, new byte[16], new byte[16], 0);
    }

    Handle openHandle(Connection c, byte[] producer, byte[] instance, int flags) {
        int allFlags = flags | Wire.WITH_ID | Wire.WITH_TAG;
        Bytes body = new Bytes().add(producer).add(instance).addInt(allFlags).add(id).addInt(schema.tag(id)).add(name);
        Bytes response = c.ask(Wire.OPEN, body, Wire.OPENED);
        if (!Arrays.equals(response.copy(8, 16), id) || response.getInt(68) != schema.width) {
            throw c.fail(new LedgerException(Reason.STREAM_CHANGED, name + " was replaced after it was opened"));
        }
        boolean readOnly = (response.getByte(5) & 1) != 0;
        return new Handle(
                response.getInt(0), readOnly, response.getLong(24), response.getLong(40), response.getLong(56));
    }
}
