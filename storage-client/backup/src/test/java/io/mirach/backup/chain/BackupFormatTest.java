package io.mirach.backup.chain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.backup.BackupSettings;
import io.mirach.backup.store.DirectoryStore;
import io.mirach.backup.store.ObjectStore;
import io.mirach.backup.store.StoreIdentity;
import io.mirach.key.KeyFiles;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.trust.Sha256;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Holds the writer, the reader and the reader in Python to format 1. The sample never changes. */
@Tag("slow")
class BackupFormatTest {
    private static final Path SAMPLE =
            Path.of("src/test/resources/backup-format-1").toAbsolutePath();
    private static final Path PYTHON = Path.of("/usr/bin/python3");

    @TempDir Path folder;

    /** The sample has this history. */
    static Source history(Path root) throws IOException {
        Source source =
                new Source(
                        new DirectoryStore(Files.createDirectories(root.resolve("store"))),
                        1,
                        384,
                        128);
        KeyFiles keys = new KeyFiles(root.resolve("keys"));
        source.wrapBy(keys).write(2, 70).write(300, 3).backUp();
        keys.rotate(source.keyName);
        source.write(0, 4).discard(10, 3).writeNoise(20, 1).backUp();
        return source;
    }

    private static String sha256OfSample() throws IOException {
        return Files.readString(SAMPLE.resolve("image.sha256")).strip();
    }

    @Test
    void theSampleRestores() throws IOException {
        KeyFiles keys = new KeyFiles(SAMPLE.resolve("keys"));
        try (ObjectStore store = new DirectoryStore(SAMPLE.resolve("store"));
                FileChannel file =
                        FileChannel.open(
                                image(),
                                StandardOpenOption.CREATE_NEW,
                                StandardOpenOption.READ,
                                StandardOpenOption.WRITE)) {
            assertThat(StoreIdentity.read(store)).isNotNull();
            Backup backup =
                    new Catalog(store, keys)
                            .choose(
                                    "disk",
                                    Optional.empty(),
                                    Optional.empty(),
                                    Set.of(),
                                    Optional.empty())
                            .backup();
            assertThat(backup.volume().labels().tags()).containsEntry("tier", "gold");
            StoredChain chain = StoredChain.open(store, backup.id().chain(), keys);
            new Download(chain, Source.PACE, Meter.NONE).write(chain.manifest(2), file);
        }
        assertThat(Sha256.of(Files.readAllBytes(image()))).isEqualTo(sha256OfSample());
    }

    @Test
    void pythonRestoresTheSample() throws IOException, InterruptedException {
        assertThat(python(SAMPLE, SAMPLE, 0)).isEqualTo("restored backup 2 of volume disk\n");
        assertThat(Sha256.of(Files.readAllBytes(image()))).isEqualTo(sha256OfSample());
    }

    /** {@code ReleasedDataIT} restores the same backups with the product. */
    @ParameterizedTest
    @ValueSource(strings = {"d098770d", "63907989", "ac9cba74"})
    void pythonRestoresWhatAReleaseWrote(String release) throws IOException, InterruptedException {
        String sample = "../../storage-server/src/test/resources/released/" + release + ".tar.gz";
        String written = "images/db@second";
        Process tar =
                new ProcessBuilder(
                                "tar",
                                "-xzf",
                                sample,
                                "-C",
                                folder.toString(),
                                "store",
                                "keys",
                                written)
                        .start();
        assertThat(tar.waitFor()).isZero();
        assertThat(python(folder, folder, 0)).isEqualTo("restored backup 2 of volume db\n");
        assertThat(Files.mismatch(image(), folder.resolve(written))).isEqualTo(-1);
    }

    @Test
    void pythonRestoresWhatIsWrittenTodayAndRefusesDamage()
            throws IOException, InterruptedException {
        Source source = history(folder);
        python(folder, folder, 0);
        assertThat(
                        Arrays.mismatch(
                                Files.readAllBytes(image()),
                                Source.read(source.disk, 0, source.disk.sizeBytes())))
                .isEqualTo(-1);
        Files.delete(image());

        assertThat(python(folder, SAMPLE, 1)).contains("unwraps none");
        String part = source.parts(source.kept.get(2L)).get(1);
        Path file = folder.resolve("store").resolve(part);
        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 200));
        assertThat(python(folder, folder, 1)).isEqualTo("error: " + part + " is damaged\n");
        assertThat(image()).doesNotExist();
    }

    @Test
    void pythonReadsRecordsAndMissesALostManifest() throws IOException, InterruptedException {
        Source source = history(folder);
        UUID id = source.chain.id();
        Path store = folder.resolve("store");
        try (ObjectStore objects =
                BackupSettings.ofEnvironment(Optional.empty(), Map.of())
                        .open("store", store.toString())) {
            StoredChain chain = new StoredChain(objects, id, source.key);
            ChainRecords.put(
                    chain,
                    new ChainRecord(
                            99,
                            new ChainRecord.Lineage(id, id, 0, List.of(), Optional.empty()),
                            new ChainRecord.Status(
                                    "renamed", true, Optional.of(1L), Optional.empty(), List.of()),
                            99,
                            List.of(),
                            List.of()),
                    0);
            chain.putReceipt(source.kept.get(2L).backup());
        }
        assertThat(python(folder, folder, 0)).isEqualTo("restored backup 2 of volume renamed\n");

        Files.delete(image());
        Files.delete(store.resolve(source.chain.names.manifest(2)));
        assertThat(python(folder, folder, 1)).contains("backups/2");
    }

    private Path image() {
        return folder.resolve("image.raw");
    }

    private String python(Path storeIn, Path keysIn, int exitCode)
            throws IOException, InterruptedException {
        assumeTrue(Files.exists(PYTHON), PYTHON + " is not installed");
        Process reader =
                new ProcessBuilder(
                                PYTHON.toString(),
                                "../../ops/backup/read_backup.py",
                                entry(storeIn.resolve("store"), "*-*-*-*-*"),
                                entry(keysIn.resolve("keys"), "*.key"),
                                image().toString())
                        .redirectErrorStream(true)
                        .start();
        String said = new String(reader.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assumeTrue(
                !said.contains("ModuleNotFoundError"),
                "python3-cryptography or python3-zstandard is not installed");
        assertThat(reader.waitFor()).as(said).isEqualTo(exitCode);
        return said;
    }

    private static String entry(Path folder, String glob) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(folder, glob)) {
            return entries.iterator().next().toString();
        }
    }
}
