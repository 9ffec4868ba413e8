package io.mirach.ops.setup;

import io.mirach.admin.backup.AddKeyRequest;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.StoredKeyView;
import io.mirach.key.KeyFiles;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The worker's key files and their copies. No key file is ever overwritten, on either side. */
record KeyCopy(Machine machine, KeyFiles originals, KeyFiles copies) {
    private static final int SAMPLE_BYTES = 32;

    /**
     * Fails unless the directory can hold a copy. It is not created, since a missing one may be an
     * unmounted medium.
     */
    static KeyCopy check(
            Machine machine, Path keys, Path directory, List<String> storeAddresses, boolean trial)
            throws IOException {
        if (directory.toString().isEmpty() || !Files.isDirectory(directory)) {
            throw unfit("there is no directory '" + directory + "' for the copy of the key");
        }
        Path real = directory.toRealPath();
        if (Files.exists(keys)
                && (real.startsWith(keys.toRealPath()) || Files.isSameFile(real, keys))) {
            throw unfit(directory + " is where the worker keeps the original key");
        }
        if (storeAddresses.stream()
                .anyMatch(store -> store.startsWith("/") && real.startsWith(store))) {
            throw unfit("a key inside the backup store would let its readers decrypt the backups");
        }
        machine.requireLasting(real, trial);
        return new KeyCopy(machine, new KeyFiles(keys), new KeyFiles(real));
    }

    private static MirachException unfit(String why) {
        return new MirachException(ErrorCode.INVALID_ARGUMENT, why)
                .withRemedy("give --key-copy a directory on a removable or remote disk");
    }

    private static boolean isLive(KeyView key) {
        return key.state() == KeyView.State.CHECKED || key.state() == KeyView.State.UNCHECKED;
    }

    /** Gives a worker that replaces a lost one the keys that the cluster uses. */
    void restoreMissing(List<KeyView> keys) throws IOException {
        for (KeyView key : keys) {
            if (isLive(key)
                    && key.name().startsWith(KeyFiles.KIND)
                    && !Files.exists(originals.fileOf(key.name()))) {
                if (Files.exists(copies.fileOf(key.name()))) {
                    key.sample().ifPresent(copies::unwrap);
                    copyIfMissing(copies, originals, key.name());
                    machine.tell("restored " + originals.fileOf(key.name()) + " from its copy");
                } else {
                    machine.tell(
                            "warning: the worker lacks the key "
                                    + key.name()
                                    + " of project "
                                    + key.project()
                                    + ", and there is no copy of it, so its backups are unreadable");
                }
            }
        }
    }

    /**
     * Gives the worker the keys that other clusters' backups in a store need, as at a new site. It
     * gets no others: the directory may also have those of other stores.
     *
     * @param known the cluster's own keys, among them the shredded ones
     */
    void restoreForStore(List<StoredKeyView> chains, List<KeyView> known) throws IOException {
        Set<String> needed = new TreeSet<>();
        chains.forEach(chain -> chain.key().ifPresent(needed::add));
        known.forEach(key -> needed.remove(key.name()));
        for (String key : needed) {
            // The name comes from the store.
            if (!key.matches(KeyFiles.KIND + "-[0-9a-f]{32}")
                    || Files.exists(originals.fileOf(key))) {
                continue;
            }
            if (Files.exists(copies.fileOf(key))) {
                // Fails for a file that is no key, which would then never be replaced.
                copies.wrap(key, new byte[SAMPLE_BYTES]);
                copyIfMissing(copies, originals, key);
                machine.tell(
                        "installed "
                                + copies.fileOf(key)
                                + " to read the store's earlier backups; keep that file too");
            } else {
                machine.tell(
                        "warning: the store has earlier backups that are unreadable without "
                                + copies.fileOf(key)
                                + "; put that file there, and run this command again");
            }
        }
    }

    /** Gives the project a key unless it has one, and proves to the cluster that the copy works. */
    void protect(String project, BackupClient backups) throws IOException {
        List<KeyView> keys =
                backups.keys().stream()
                        .filter(
                                key ->
                                        isLive(key)
                                                && key.project().equals(project)
                                                && key.volume().isEmpty())
                        .toList();
        if (keys.isEmpty()) {
            keys =
                    List.of(
                            backups.addKey(
                                    new AddKeyRequest(
                                            originals.create(),
                                            Optional.of(project),
                                            Optional.empty())));
        }
        for (KeyView key : withoutLost(keys)) {
            if (!key.name().startsWith(KeyFiles.KIND) || key.sample().isEmpty()) {
                machine.tell(
                        "warning: key "
                                + key.name()
                                + " cannot be copied and checked here; see docs/keys.md");
                continue;
            }
            KeyCheckRequest proof = copy(key.sample().get());
            if (key.state() == KeyView.State.UNCHECKED) {
                backups.checkKey(key.name(), proof);
            }
            machine.tell(
                    "checked the copy of the key, "
                            + copies.fileOf(key.name())
                            + "; keep it off site, since no backup can be restored without the key");
        }
    }

    /**
     * Fails if all are lost. A new key is not made unasked: the medium may just be the wrong one.
     */
    List<KeyView> withoutLost(List<KeyView> keys) {
        List<KeyView> left =
                keys.stream()
                        .filter(
                                key ->
                                        !key.name().startsWith(KeyFiles.KIND)
                                                || Files.exists(originals.fileOf(key.name())))
                        .toList();
        if (left.isEmpty()) {
            KeyView lost = keys.get(0);
            throw new MirachException(
                            ErrorCode.NO_SUCH_KEY,
                            "the backups of project "
                                    + lost.project()
                                    + " are unreadable without "
                                    + copies.fileOf(lost.name()))
                    .withRemedy(
                            "give --key-copy the directory with that file. If it is lost, make a key for new backups with 'mirach key create --project "
                                    + lost.project()
                                    + " --keys "
                                    + originals.fileOf(lost.name()).getParent()
                                    + "'. Then run this command again");
        }
        return left;
    }

    /** Returns the sample as the copy decrypts it. */
    KeyCheckRequest copy(WrappedKey sample) throws IOException {
        if (!originals.isByNewest(sample)) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the cluster does not use the newest version of "
                                    + originals.fileOf(sample.key()))
                    .withRemedy("finish the key's rotation: see docs/keys.md");
        }
        copyIfMissing(originals, copies, sample.key());
        if (Files.isSameFile(originals.fileOf(sample.key()), copies.fileOf(sample.key()))) {
            throw unfit(copies.fileOf(sample.key()) + " is a link to the key, not a copy");
        }
        try {
            return new KeyCheckRequest(
                    HexFormat.of().formatHex(copies.unwrap(sample)),
                    copies.identityOf(sample.key()));
        } catch (MirachException e) {
            throw e.withRemedy("move that file away, and run this command again to get a new copy");
        }
    }

    private static void copyIfMissing(KeyFiles from, KeyFiles to, String key) throws IOException {
        if (!Files.exists(to.fileOf(key), LinkOption.NOFOLLOW_LINKS)) {
            PrivateFiles.replace(to.fileOf(key), Files.readString(from.fileOf(key)));
        }
    }
}
