package io.mirach.server.simulation.backup;

import io.mirach.admin.backup.AddKeyRequest;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.backup.KeyView;
import io.mirach.key.KeyFiles;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.simulation.world.World;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Makes, rotates and retires key files, and is sometimes late with copying or checking them. */
final class KeyOfficer {
    /** Off-site, so it must open every backup at all times. */
    final KeyFiles checkedCopy;

    long retiredAtMs;

    private final Stage stage;
    private final KeyFiles original;
    private final Map<String, Site> owners = new TreeMap<>();

    KeyOfficer(Stage stage, Path folder) {
        this.stage = stage;
        this.original = new KeyFiles(folder.resolve("original"));
        this.checkedCopy = new KeyFiles(folder.resolve("safe"));
    }

    /** For the site's project, whose chains then begin again. */
    void create(Site site) {
        String key = "file-%032d".formatted(stage.nextNumber());
        write(original, key, List.of(newVersion()));
        owners.put(key, site);
        stage.hosts.forEach(host -> copy(key, new KeyFiles(host.keys)));
        copy(key, checkedCopy);
        stage.tries(
                "create key",
                site + " " + key,
                () ->
                        check(
                                site,
                                site.keys()
                                        .add(
                                                new AddKeyRequest(
                                                        key,
                                                        Optional.of("default"),
                                                        Optional.empty()))));
    }

    /** Not random, since the names of objects depend on it. */
    private String newVersion() {
        return "%064d".formatted(stage.nextNumber());
    }

    void rotate() {
        String key = stage.world.oneOf(List.copyOf(owners.keySet()));
        Site site = owners.get(key);
        write(
                original,
                key,
                Stream.concat(versions(original, key).stream(), Stream.of(newVersion())).toList());
        List<WorkerHost> updated =
                stage.hosts.stream()
                        .filter(host -> host.isHealthy() && stage.world.chance(0.95))
                        .toList();
        updated.forEach(host -> copy(key, new KeyFiles(host.keys)));
        stage.tries(
                "rotate key",
                site + " " + key + ", copied to " + updated,
                () -> {
                    KeyView rotated = site.keys().rotate(key);
                    if (stage.world.chance(0.7)) {
                        check(site, rotated);
                    }
                });
    }

    private void check(Site site, KeyView key) {
        stage.world.trace("checks " + key.name() + " at " + site);
        copy(key.name(), checkedCopy);
        byte[] plain = checkedCopy.unwrap(key.sample().orElseThrow());
        site.keys()
                .check(
                        key.name(),
                        new KeyCheckRequest(HexFormat.of().formatHex(plain), Optional.empty()));
    }

    /** A reverted site may remember only the check of a version that is retired. */
    void checkAgain(Site site) {
        site.keys().keys().stream()
                .filter(key -> key.state() == KeyView.State.UNCHECKED)
                .forEach(key -> check(site, site.keys().rotate(key.name())));
    }

    /** One or all of a site's workers lack their key files, until {@link #distribute}. */
    void mislay(Site site) {
        List<WorkerHost> hosts = stage.hostsOf(site).subList(stage.world.chance(0.3) ? 1 : 0, 2);
        stage.tries(
                "mislay keys",
                hosts,
                () -> {
                    for (WorkerHost host : hosts) {
                        KeyFiles files = new KeyFiles(host.keys);
                        owners.keySet().forEach(key -> files.fileOf(key).toFile().delete());
                    }
                });
    }

    void distribute() {
        owners.keySet()
                .forEach(key -> stage.hosts.forEach(host -> copy(key, new KeyFiles(host.keys))));
    }

    boolean hasAllVersions(WorkerHost host) {
        return owners.keySet().stream()
                .allMatch(
                        key ->
                                versions(original, key)
                                        .equals(versions(new KeyFiles(host.keys), key)));
    }

    /** Keeps only a key's newest version, if Mirach says that nothing needs the others. */
    void retire() {
        stage.anyOf(
                        owners.keySet().stream()
                                .filter(key -> versions(original, key).size() > 1)
                                .toList())
                .ifPresent(key -> stage.tries("retire key version", key, () -> retire(key)));
    }

    private void retire(String key) {
        distribute();
        for (Site site : stage.sites) {
            if (site.equals(owners.get(key))
                    || (view(site, key).isPresent() && stage.world.chance(0.7))) {
                check(site, site.keys().rotate(key));
            }
        }
        stage.world.pause(stage.world.random().nextLong(5 * World.SECOND));
        if (!stage.sites.stream().allMatch(site -> isSafe(site, key))) {
            throw new MirachException(ErrorCode.CONFLICT, "an older version is still needed");
        }
        List<String> versions = versions(original, key);
        write(original, key, versions.subList(versions.size() - 1, versions.size()));
        copy(key, checkedCopy);
        distribute();
        retiredAtMs = Scheduler.wallTimeMs();
        stage.ledger.promised().forEach(stage.ledger::requireKey);
    }

    private static boolean isSafe(Site site, String key) {
        return view(site, key).stream()
                .allMatch(
                        view ->
                                view.state() == KeyView.State.CHECKED
                                        && view.chainsBehind() == 0
                                        && view.problem().isEmpty());
    }

    private static Optional<KeyView> view(Site site, String key) {
        return site.keys().keys().stream().filter(view -> view.name().equals(key)).findFirst();
    }

    private void copy(String key, KeyFiles to) {
        write(to, key, versions(original, key));
    }

    private static List<String> versions(KeyFiles files, String key) {
        try {
            return Files.exists(files.fileOf(key))
                    ? Files.readAllLines(files.fileOf(key))
                    : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void write(KeyFiles files, String key, List<String> versions) {
        try {
            PrivateFiles.makeFolder(files.fileOf(key).getParent());
            PrivateFiles.replace(files.fileOf(key), String.join("\n", versions) + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
