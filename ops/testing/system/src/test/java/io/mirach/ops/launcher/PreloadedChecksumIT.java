package io.mirach.ops.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

/** What is stored with the preloaded checksum is read without it, and the other way round. */
class PreloadedChecksumIT {
    private static final Path LIBRARY =
            Path.of(System.getProperty("mirach.home"), "lib/rocksdb-crc32c.so");
    private static final int[] SIZES = {0, 1, 7, 8, 1359, 4079, 4080, 4081, 4101, 100_003};

    @TempDir Path temp;

    @Test
    void storesAreTheSameWithAndWithoutIt() throws Exception {
        assumeTrue(Files.exists(LIBRARY), "there was no C compiler for x86-64 when this was built");
        write(temp.resolve("without"));
        preloaded("read", temp.resolve("without"));
        preloaded("write", temp.resolve("with"));
        read(temp.resolve("with"));
    }

    private void preloaded(String what, Path store) throws Exception {
        ProcessBuilder builder =
                new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin/java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        "-Dmirach.home=" + System.getProperty("mirach.home"),
                        PreloadedChecksumIT.class.getName(),
                        what,
                        store.toString());
        Path bindings = temp.resolve(what + "-bindings");
        builder.environment().put("LD_PRELOAD", LIBRARY.toString());
        builder.environment().put("LD_DEBUG", "bindings");
        builder.environment().put("LD_DEBUG_OUTPUT", bindings.toString());
        builder.redirectErrorStream(true).redirectInput(new File("/dev/null"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        try (Stream<String> lines = Files.lines(Path.of(bindings + "." + process.pid()))) {
            assertThat(lines)
                    .as("RocksDB calls the library")
                    .anyMatch(
                            line ->
                                    line.contains("librocksdbjni")
                                            && line.contains("to " + LIBRARY)
                                            && line.contains("crc32c6Extend"));
        }
    }

    /** In a process with the library: writes or reads a store. */
    public static void main(String[] args) throws Exception {
        if (args[0].equals("write")) {
            write(Path.of(args[1]));
        } else {
            read(Path.of(args[1]));
        }
    }

    private static Options options() {
        return new Options().setCreateIfMissing(true).setEnableBlobFiles(true).setMinBlobSize(1024);
    }

    private static byte[] value(int size) {
        byte[] value = new byte[size];
        new Random(size).nextBytes(value);
        return value;
    }

    private static void write(Path store) throws Exception {
        try (Options options = options();
                RocksDB db = RocksDB.open(options, store.toString());
                FlushOptions flush = new FlushOptions()) {
            for (int size : SIZES) {
                db.put(("of " + size).getBytes(StandardCharsets.UTF_8), value(size));
            }
            db.flush(flush);
        }
    }

    /** RocksDB verifies the checksum of each value that it reads. */
    private static void read(Path store) throws Exception {
        try (Options options = options();
                RocksDB db = RocksDB.open(options, store.toString())) {
            for (int size : SIZES) {
                assertThat(db.get(("of " + size).getBytes(StandardCharsets.UTF_8)))
                        .isEqualTo(value(size));
            }
        }
    }
}
