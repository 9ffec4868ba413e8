package io.mirach.transfer;

import io.mirach.model.ShellWord;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** How a stream is compressed, and the program that unpacks it. */
enum Compression {
    GZIP("gzip", List.of("gzip", "-dc"), List.of("gz", "z")),
    XZ("xz", List.of("xz", "-dc"), List.of("xz", "lzma")),
    // With a window of up to 2 GiB, as --long=31 makes it: refused otherwise.
    ZSTD("zstd", List.of("zstd", "-dc", "--long=31"), List.of("zst", "zstd")),
    BZIP2("bzip2", List.of("bzip2", "-dc"), List.of("bz2")),
    LZ4("lz4", List.of("lz4", "-dc"), List.of("lz4")),
    LZIP("lzip", List.of("lzip", "-dc"), List.of("lz")),
    LZOP("lzop", List.of("lzop", "-dc"), List.of("lzo"));

    private final String word;
    private final List<String> command;
    private final List<String> suffixes;

    Compression(String word, List<String> command, List<String> suffixes) {
        this.word = word;
        this.command = command;
        this.suffixes = suffixes;
    }

    String word() {
        return word;
    }

    /** Unpacks from standard input to standard output; fails if the input is not whole. */
    List<String> command() {
        return command;
    }

    static Optional<Compression> ofWord(String word) {
        return Stream.of(values())
                .filter(c -> c.word.equals(word.toLowerCase(Locale.ROOT)))
                .findFirst();
    }

    /** By the name's last part. */
    static Optional<Compression> ofName(Path file) {
        String name = String.valueOf(file.getFileName()).toLowerCase(Locale.ROOT);
        return Stream.of(values())
                .filter(c -> c.suffixes.stream().anyMatch(s -> name.endsWith("." + s)))
                .findFirst();
    }

    /** Without the part that names a compression: {@code disk.raw} of {@code disk.raw.gz}. */
    static Path nameInside(Path file) {
        String name = String.valueOf(file.getFileName());
        return ofName(file).isPresent()
                ? Path.of(name.substring(0, name.lastIndexOf('.')))
                : Path.of(name);
    }

    /** For a user: unpacks to a file of its own, and never over another one. */
    String unpackCommand(Path file) {
        return ofName(file).isPresent()
                ? command.get(0) + " -dk " + ShellWord.of(file)
                : String.join(" ", command)
                        + " < "
                        + ShellWord.of(file)
                        + " > "
                        + ShellWord.of(Path.of(file + ".unpacked"));
    }
}
