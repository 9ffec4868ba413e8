import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/**
 * Copies a distribution's jars without native libraries for other machines. {@code ops/package}
 * runs it.
 */
final class TrimJars {
    /**
     * @param args the folder of jars, the folder for the trimmed ones, and Netty's name of this
     *     machine's architecture
     */
    public static void main(String[] args) throws IOException {
        Path target = Path.of(args[1]);
        String architecture = args[2];
        List<Path> jars;
        try (Stream<Path> files = Files.list(Path.of(args[0]))) {
            jars = files.filter(f -> f.toString().endsWith(".jar")).sorted().toList();
        }
        for (Path jar : jars) {
            String name = jar.getFileName().toString();
            boolean foreign =
                    name.matches("(netty|AmazonCorretto).*-linux-.*")
                            && !name.endsWith(architecture + ".jar");
            foreign |=
                    name.startsWith("zstd-jni-")
                            && !name.endsWith(System.getProperty("os.arch") + ".jar");
            if (!foreign) {
                trim(jar, target.resolve(name), architecture);
            }
        }
    }

    private static void trim(Path source, Path target, String architecture) throws IOException {
        try (ZipFile jar = new ZipFile(source.toFile())) {
            List<? extends ZipEntry> all = Collections.list(jar.entries());
            List<? extends ZipEntry> kept =
                    all.stream().filter(e -> isKept(e.getName(), architecture)).toList();
            // Ours have file modes by the builder's umask.
            boolean own = source.getFileName().toString().startsWith("mirach-");
            if (kept.size() == all.size() && !own) {
                Files.copy(source, target);
                return;
            }
            try (OutputStream file = Files.newOutputStream(target);
                    ZipOutputStream out = new ZipOutputStream(file)) {
                for (ZipEntry entry : kept) {
                    ZipEntry copy = new ZipEntry(entry.getName());
                    copy.setTimeLocal(entry.getTimeLocal());
                    out.putNextEntry(copy);
                    try (InputStream in = jar.getInputStream(entry)) {
                        in.transferTo(out);
                    }
                    out.closeEntry();
                }
            }
        }
    }

    private static boolean isKept(String entry, String architecture) {
        if (entry.matches(".*\\.(dll|jnilib|a)")) {
            return false;
        }
        // The others lie in lib/native, from where they are loaded.
        return !entry.endsWith(".so") || entry.endsWith("_" + architecture + ".so");
    }
}
