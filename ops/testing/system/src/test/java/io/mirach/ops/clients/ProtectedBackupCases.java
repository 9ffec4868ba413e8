package io.mirach.ops.clients;

import static io.mirach.ops.clients.ClosedSite.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.KeyView;
import io.mirach.ops.chaos.cluster.S3Server;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Backups of a closed cluster with two workers, to a real S3 server. Volume db is under its
 * project's key file. Volume files has locked backups, and a key of its own in a real Vault.
 */
abstract class ProtectedBackupCases {
    private static final String BUCKET = "backups";
    private static final String TEXT = "the minister's password";
    private static final int BLOCK_BYTES = 4096;
    private static final int DB_BYTES = 8 << 20;
    // So that only the test orders backups.
    private static final String RULE = " --to paris --every 3000d --keep 3000d";

    @TempDir Path folder;
    private final TestCluster cluster;
    private S3Server s3;
    private VaultServer vault;
    private CountingProxy proxy;
    private ClosedSite site;
    private BackupClient backups;
    private String address;
    private String fileKey;
    private String transitKey;
    private int copies;

    ProtectedBackupCases(TestCluster cluster) {
        this.cluster = cluster;
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void backupsCostWhatChangedAndEndOnlyWithTheirKey() throws Exception {
        RealClient.require(S3Server.Kind.chosen().program(), "vault", "openssl", "fio", "nbdcopy");
        try (S3Server ownS3 = new S3Server(S3Server.Kind.chosen(), folder.resolve("s3"));
                VaultServer ownVault = new VaultServer(folder.resolve("vault"));
                CountingProxy ownProxy = new CountingProxy(ownS3.port());
                ClosedSite ownSite = new ClosedSite(cluster, folder)) {
            s3 = ownS3;
            vault = ownVault;
            proxy = ownProxy;
            site = ownSite;
            start();
            backupsBeginOnlyWithCheckedKeys();
            aSecondBackupCostsWhatChanged();
            aStoreThatIsAwayGivesAWarningAndIsCaughtUp();
            afterARotationOldVersionsCanGo();
            noKnownTextIsInTheStore();
            lockedBackupsOutliveTheWorkersCredentials();
            aVolumeIsShreddedAlone();
            aProjectIsShreddedOnceNoWorkerHasItsKey();
        }
    }

    private void start() throws Exception {
        vault.start();
        site.logIn();
        site.variables.putAll(s3.variables());
        site.variables.putAll(vault.variables(vault.token("mirach-officer")));
        PrivateFiles.replace(folder.resolve("token"), vault.token("mirach-worker"));
        for (String worker : List.of("one", "two")) {
            Files.createDirectory(folder.resolve("keys-" + worker));
            site.startWorker(
                    worker,
                    """
                    backups:
                      keys: ~/keys-%s
                      transit: {address: '%s', token-file: ~/token}
                      stores: {paris: {credentials-file: %s}}
                    %s
                    """
                            .formatted(
                                    worker,
                                    vault.address(),
                                    s3.credentialsFile(),
                                    worker.equals("two") ? "listen: [unix://~/nbd.sock]" : ""));
        }
        s3.start();
        address = s3.makeBucket(BUCKET, true);
        backups = new BackupClient(site.client());
        eventually(() -> assertThat(backups.summary().workers()).hasSize(2));
        // The worker that does not listen never announces itself.
        eventually(() -> assertThat(site.client().gateways()).hasSize(1));
        importVolume("db", DB_BYTES);
        importVolume("files", 1 << 20);

        site.mirach("backup-store add paris s3+http://127.0.0.1:" + proxy.port() + "/" + BUCKET);
    }

    private void importVolume(String name, int sizeBytes) throws IOException {
        Random random = new Random(sizeBytes);
        byte[] bytes = new byte[1 << 20];
        try (OutputStream out = Files.newOutputStream(folder.resolve(name + ".raw"))) {
            for (int at = 0; at < sizeBytes; at += bytes.length) {
                // Among random bytes, compression alone would not hide it.
                random.nextBytes(bytes);
                ByteBuffer.wrap(bytes).put(5000, TEXT.getBytes(StandardCharsets.UTF_8));
                out.write(bytes);
            }
        }
        site.mirach("volume import ~/" + name + ".raw " + name);
        site.mirach(
                "attach "
                        + name
                        + " --gateway two --owner "
                        + Files.getAttribute(folder, "unix:uid"));
    }

    private void backupsBeginOnlyWithCheckedKeys() throws IOException {
        assertThat(site.refused("key create --volume typo --keys ~/keys-one"))
                .contains("NO_SUCH_VOLUME");
        assertThat(folder.resolve("keys-one")).isEmptyDirectory();
        fileKey = found("--existing (file-\\w+)", site.refused("key create --keys ~/keys-one"));
        copyKeyTo("keys-two");
        site.mirach("key create --existing " + fileKey);
        assertThat(site.refused("backup schedule db" + RULE)).contains("NO_SUCH_KEY");
        assertThat(site.refused("key check " + fileKey + " --keys ~/keys-two"))
                .contains("backup worker two");
        copyKeyTo("safe");
        site.mirach("key check " + fileKey + " --keys ~/safe");
        transitKey = found("(transit-\\w+)", site.mirach("key create --volume files --transit"));
        site.mirach("key check " + transitKey);

        site.mirach("backup schedule db" + RULE);
        site.mirach("backup schedule files" + RULE + " --lock");
        Files.copy(folder.resolve("files.raw"), folder.resolve("files-1.raw"));
    }

    private void aSecondBackupCostsWhatChanged() {
        awaitRest();
        proxy.requests.clear();

        write("db", 1000);
        assertThat(proxy.requests).isEmpty();
        site.mirach("backup create db");
        List<CountingProxy.Request> all = List.copyOf(proxy.requests);
        assertThat(all.stream().mapToInt(CountingProxy.Request::bodyBytes).sum())
                .isBetween(1000 * BLOCK_BYTES, 4608 << 10);
        // Each is listed in docs/internals/backups.md.
        assertThat(all)
                .extracting(request -> request.line().substring(0, 3))
                .as("%s", all)
                .containsExactlyInAnyOrder(
                        "GET", "GET", "GET", "GET", "GET", "GET", "GET", "PUT", "PUT", "PUT");
    }

    private void aStoreThatIsAwayGivesAWarningAndIsCaughtUp() {
        proxy.away = true;
        write("files", 10);
        site.mirach("backup create files --no-wait");
        eventually(
                () ->
                        assertThat(site.attempt("status").output())
                                .contains("BACKUP_FAILING", "can be reached"));
        proxy.away = false;
        awaitRest();
        eventually(() -> assertThat(site.attempt("status").output()).doesNotContain("BACKUP_"));
    }

    private void afterARotationOldVersionsCanGo() throws Exception {
        assertThat(site.refused("key rotate " + fileKey + " --keys ~/keys-one"))
                .contains("keys-two", "--existing");
        copyKeyTo("keys-two");
        site.mirach("key rotate " + fileKey + " --existing");
        assertThat(site.refused("key check " + fileKey + " --keys ~/safe"))
                .contains("lacks a version");
        Path copy = copyKeyTo("safe");
        site.mirach("key check " + fileKey + " --keys ~/safe");
        site.mirach("key rotate " + transitKey);
        site.mirach("key check " + transitKey);
        eventually(
                () ->
                        assertThat(backups.keys())
                                .extracting(KeyView::chainsBehind)
                                .containsExactly(0, 0));

        // The restores below have only the new versions.
        Files.writeString(copy, Files.readAllLines(copy).get(1));
        vault.post("transit/keys/" + transitKey + "/config", Map.of("min_decryption_version", 2));
    }

    private void noKnownTextIsInTheStore() {
        assertThat(versions(""))
                .hasSizeGreaterThan(10)
                .noneMatch(
                        version -> {
                            String content =
                                    new String(
                                            s3.client()
                                                    .getObjectAsBytes(
                                                            get ->
                                                                    get.bucket(BUCKET)
                                                                            .key(version.key())
                                                                            .versionId(
                                                                                    version
                                                                                            .versionId()))
                                                    .asByteArrayUnsafe(),
                                            StandardCharsets.ISO_8859_1);
                            return content.contains(TEXT) || content.contains("\"files\"");
                        });
    }

    private void lockedBackupsOutliveTheWorkersCredentials() {
        List<ObjectVersion> locked = new ArrayList<>(versions(chainOf("files") + "/"));
        locked.addAll(versions("store.json"));
        locked.addAll(versions("records/" + chainOf("files") + "/"));
        locked.removeIf(version -> version.key().contains("/garbage/"));
        assertThat(locked).hasSizeGreaterThanOrEqualTo(7);
        for (ObjectVersion version : locked) {
            assertThatThrownBy(
                            () ->
                                    s3.client()
                                            .deleteObject(
                                                    delete ->
                                                            delete.bucket(BUCKET)
                                                                    .key(version.key())
                                                                    .versionId(version.versionId())
                                                                    .bypassGovernanceRetention(
                                                                            true)),
                            version.key())
                    .isInstanceOf(S3Exception.class);
            s3.client()
                    .putObject(
                            put -> put.bucket(BUCKET).key(version.key()),
                            RequestBody.fromString("pay"));
        }
        restoresToFile("files --number 1", "files-1.raw");
        locked.forEach(
                version ->
                        s3.client()
                                .deleteObject(delete -> delete.bucket(BUCKET).key(version.key())));
        restoresToFile("files --number 1", "files-1.raw");
        site.mirach("backup restore paris/files back");
        site.mirach("volume export back ~/back.raw");
        isSame("back.raw", "files.raw");
    }

    private void aVolumeIsShreddedAlone() throws Exception {
        UUID chain = chainOf("files");
        assertThat(site.refused("volume shred db --yes")).contains("no key of its own");
        assertThat(site.refused("volume shred files")).contains("not confirmed");
        assertThat(backups.erasures()).isEmpty();
        String officer = site.variables.put("VAULT_TOKEN", vault.token("mirach-worker"));
        assertThat(site.refused("volume shred files --yes --dir ~/proof"))
                .contains("403", "is still pending");
        site.variables.put("VAULT_TOKEN", officer);
        String check =
                found("(?m)^(openssl .*)", site.mirach("volume shred files --yes --dir ~/proof"));
        assertThat(site.mirach("volume shred files --dir ~/proof")).contains("already");
        long id = backups.erasures().get(0).id();
        site.mirach("key certificate " + id + " --dir ~/again");

        Path certificate = folder.resolve("proof/erasure-" + id + ".json");
        assertThat(certificate)
                .content()
                .contains(transitKey, chain.toString(), "alice", "encryption key not found");
        assertThat(List.of("proof", "again"))
                .allSatisfy(place -> assertThat(in(place, check)).contains("Verified OK"));
        Files.writeString(certificate, Files.readString(certificate).replace("alice", "carol"));
        assertThat(in("proof", check)).containsIgnoringCase("Verification failure");

        assertThat(site.refused(toFile(chain.toString(), "none.raw"))).contains("NO_SUCH_KEY");
        assertThat(site.refused("backup restore paris/files none")).contains("NO_SUCH_");
        restoresToFile("db", "db.raw");
    }

    private void aProjectIsShreddedOnceNoWorkerHasItsKey() {
        String shred = "project shred default --yes --dir ~/proof --keys ~/keys-";
        assertThat(site.refused(shred + "one")).contains("can still use");
        assertThat(site.mirach("key shredded")).contains("unfinished");
        site.mirach(shred + "two");
        assertThat(site.mirach("key ls"))
                .contains("shredded")
                .doesNotContain("checked", "shredding");
        assertThat(site.refused("backup restore paris/db none")).contains("NO_SUCH_");
    }

    /** As a guest, at random places. Then VOLUME.raw is what the volume holds. */
    private void write(String volume, int blocks) {
        String uri =
                "nbd+unix:///" + volume + "?socket=" + folder.resolve("nbd/" + volume + ".sock");
        Command.of(
                        "fio",
                        "--name=guest",
                        "--ioengine=nbd",
                        "--uri=" + uri,
                        "--rw=randwrite",
                        "--bs=4k",
                        "--iodepth=64",
                        "--refill_buffers",
                        "--io_size=" + blocks * BLOCK_BYTES)
                .run(LIMIT);
        Command.of("nbdcopy", uri, folder.resolve(volume + ".raw").toString()).run(LIMIT);
    }

    private String toFile(String source, String file) {
        return "backup restore "
                + source
                + " --from "
                + address
                + " --keys ~/safe --file ~/"
                + file;
    }

    private void restoresToFile(String source, String expected) {
        String file = "copy-" + ++copies + ".raw";
        site.mirach(toFile(source, file));
        isSame(file, expected);
    }

    private void isSame(String file, String expected) {
        assertThat(in(".", "cmp " + file + " " + expected)).isEmpty();
    }

    private String in(String place, String line) {
        return Command.of("env", "-C", folder.resolve(place).toString(), "sh", "-c", line)
                .start()
                .end(LIMIT)
                .output();
    }

    private Path copyKeyTo(String place) throws IOException {
        String name = fileKey + ".key";
        return Files.copy(
                folder.resolve("keys-one").resolve(name),
                Files.createDirectories(folder.resolve(place)).resolve(name),
                StandardCopyOption.REPLACE_EXISTING);
    }

    private List<ObjectVersion> versions(String prefix) {
        return s3.client()
                .listObjectVersions(list -> list.bucket(BUCKET).prefix(prefix))
                .versions();
    }

    private UUID chainOf(String volume) {
        return backups.chains().stream()
                .filter(chain -> chain.volume().equals(volume))
                .findFirst()
                .orElseThrow()
                .id();
    }

    private void awaitRest() {
        eventually(
                () ->
                        assertThat(backups.chains())
                                .noneMatch(chain -> chain.backingUp() || chain.upkeep()));
    }

    private static void eventually(ThrowingRunnable assertion) {
        TestCluster.awaitByCommand().atMost(LIMIT).untilAsserted(assertion);
    }

    private static String found(String pattern, String text) {
        Matcher match = Pattern.compile(pattern).matcher(text);
        assertThat(match.find()).as(text).isTrue();
        return match.group(1);
    }
}
