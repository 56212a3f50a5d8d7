package com.example.ledger.kafka;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.metrics.Measurable;

/** What a task publishes. It does not name the class PluginMetrics, so that the tests also run on Connect 3.9. */
final class PublishedMetrics {
    private final Map<String, Measurable> all = new HashMap<>();
    boolean heldByAnEarlierTask;

    Object as(Class<?> pluginMetrics) {
        InvocationHandler handler = (proxy, method, args) -> {
            if (method.getName().equals("metricName")) {
                return new MetricName((String) args[0], "plugins", (String) args[1], Map.of());
            }
            if (heldByAnEarlierTask) {
                throw new IllegalArgumentException("the metric exists");
            }
            return all.put(((MetricName) args[0]).name(), (Measurable) args[1]);
        };
        return Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {pluginMetrics}, handler);
    }

    long get(String name) {
        return (long) all.get(name).measure(null, 0);
    }
}
