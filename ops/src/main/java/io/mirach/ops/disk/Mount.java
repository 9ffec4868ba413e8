package io.mirach.ops.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A line of fstab, or of the kernel's table of mounts, which has the same format. */
record Mount(String source, Path point) {
    static final String FSTAB = "/etc/fstab";
    private static final Pattern ESCAPE = Pattern.compile("\\\\(040|011|012|134)");

    static List<Mount> atBoot(NodeHost host) throws IOException {
        return read(host.file(FSTAB));
    }

    static boolean isActiveAt(Path point) throws IOException {
        return activeAt(point).isPresent();
    }

    /** The topmost one. */
    static Optional<Mount> activeAt(Path point) throws IOException {
        return read(Path.of("/proc/self/mounts")).stream()
                .filter(mount -> mount.point.equals(point))
                .reduce((below, above) -> above);
    }

    private static List<Mount> read(Path table) throws IOException {
        return NodeHost.lines(table).stream().flatMap(line -> parse(line).stream()).toList();
    }

    static Optional<Mount> parse(String line) {
        String[] fields = line.strip().split("\\s+", -1);
        return fields.length > 1 && !fields[0].startsWith("#")
                ? Optional.of(new Mount(fields[0], Path.of(unescaped(fields[1]))))
                : Optional.empty();
    }

    private static String unescaped(String field) {
        return ESCAPE.matcher(field)
                .replaceAll(
                        octal ->
                                Matcher.quoteReplacement(
                                        Character.toString(Integer.parseInt(octal.group(1), 8))));
    }
}
