import java.util.ServiceLoader;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.connect.connector.Connector;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.source.SourceConnector;

/**
 * Prints what stored settings rely on, for the plugin on the class path. Each line is one fact, so that .ci/compat-java
 * can compare two versions. It finds the connectors as a worker does.
 */
public final class ListSettings {
    private ListSettings() {}

    public static void main(String[] args) {
        ServiceLoader.load(SinkConnector.class).forEach(ListSettings::print);
        ServiceLoader.load(SourceConnector.class).forEach(ListSettings::print);
    }

    private static void print(Connector connector) {
        for (ConfigKey key : connector.config().configKeys().values()) {
            String setting = connector.getClass().getName() + " " + key.name;
            System.out.println(setting + " has the type " + key.type);
            if (key.hasDefault()) {
                Object value = key.defaultValue instanceof Password hidden ? hidden.value() : key.defaultValue;
                System.out.println(setting + " has the default '" + value + "'");
            } else {
                System.out.println(setting + " is required");
            }
        }
    }
}
