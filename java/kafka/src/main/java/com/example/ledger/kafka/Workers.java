package com.example.ledger.kafka;

import java.util.Arrays;

/** Tells what the worker's Connect can do from its classes, because vendors have version numbers of their own. */
final class Workers {
    private Workers() {}

    static boolean hasMethod(Class<?> type, String name) {
        return Arrays.stream(type.getMethods()).anyMatch(method -> method.getName().equals(name));
    }

    /** Refuses a worker from before the version that has added a method. */
    static void require(String version, Class<?> type, String method) {
        if (!hasMethod(type, method)) {
            throw new Settings.Refused("connector.class",
                    "this connector needs Kafka Connect " + version + " or later: upgrade the worker");
        }
    }
}
