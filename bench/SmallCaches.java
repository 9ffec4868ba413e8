import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.nio.ByteBuffer;
import java.security.ProtectionDomain;

/**
 * A Java agent for {@code bench/cold}, which shrinks two caches of a node by system properties.
 * Older builds have constants in their place, so this replaces those in the class file.
 */
public final class SmallCaches implements ClassFileTransformer {
    private static final byte CONSTANT_LONG = 5;

    public static void premain(String arguments, Instrumentation instrumentation) {
        instrumentation.addTransformer(new SmallCaches());
    }

    @Override
    public byte[] transform(
            ClassLoader loader, String name, Class<?> old, ProtectionDomain domain, byte[] bytes) {
        if (name == null || !name.endsWith("/StoreMemory")) {
            return null;
        }
        String file = new String(bytes, ISO_8859_1);
        file = obeying(file, "mirach.stripeRecords", 128 << 10);
        file = obeying(file, "mirach.openSegments", 16 << 10);
        return file.getBytes(ISO_8859_1);
    }

    private static String obeying(String file, String property, long builtIn) {
        if (file.contains(property)) {
            return file;
        }
        if (!file.contains(constant(builtIn))) {
            // The JVM would ignore an exception, and the benchmark would measure cache hits.
            System.err.println("cannot apply " + property + " to this build");
            Runtime.getRuntime().halt(2);
        }
        return file.replace(constant(builtIn), constant(Long.getLong(property, builtIn)));
    }

    private static String constant(long value) {
        ByteBuffer entry = ByteBuffer.allocate(1 + Long.BYTES).put(CONSTANT_LONG).putLong(value);
        return new String(entry.array(), ISO_8859_1);
    }
}
