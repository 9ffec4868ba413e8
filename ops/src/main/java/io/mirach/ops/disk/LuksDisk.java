package io.mirach.ops.disk;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.DurableFiles;
import io.mirach.server.node.dir.DirEncryption;
import io.mirach.tls.PrivateFiles;
import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A disk that Mirach encrypts, with its key file, its mapping and its line in crypttab. The device
 * may be absent. Every method blocks, and is safe to repeat.
 *
 * @param uuid of its LUKS header
 */
record LuksDisk(NodeHost host, String uuid) {
    static final String KEYS = "/etc/mirach/disk-keys";
    static final String CRYPTTAB = "/etc/crypttab";
    static final String MAPPED = "/dev/mapper/mirach-";
    static final Pattern UUID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

    private static final String LABEL = "mirach";
    private static final int KEY_BYTES = 32;
    private static final SecureRandom RANDOM = new SecureRandom();
    // A disk that is missing or does not unlock must neither stop the boot, nor ask for a password.
    private static final String BOOT_OPTIONS =
            "luks,discard,nofail,headless,x-systemd.device-timeout=30s";

    /**
     * What the encryption hides.
     *
     * @param signatures the types that other programs would recognize
     */
    record Inside(List<String> signatures, Optional<DiskOwner> owner) {
        /** Unwritten sectors decrypt to noise, which may look like a further signature. */
        boolean hasFileSystem() {
            return signatures.contains("ext4");
        }
    }

    /** Empty unless the device has a LUKS header with Mirach's label. Needs no cryptsetup. */
    static Optional<LuksDisk> on(NodeHost host, Path device)
            throws IOException, InterruptedException {
        return host.run("wipefs", "-ni", "--output", "TYPE,UUID,LABEL", device.toString())
                .lines()
                .map(line -> List.of(line.strip().split(" +", 3)))
                .filter(row -> row.size() == 3 && UUID.matcher(row.get(1)).matches())
                .filter(row -> row.get(0).equals("crypto_LUKS") && row.get(2).equals(LABEL))
                .map(row -> new LuksDisk(host, row.get(1)))
                .findFirst();
    }

    /** A disk that the next boot cannot unlock must not get data. */
    static void requirePrograms(NodeHost host) {
        NodeHost.find("cryptsetup");
        if (new Sandbox(host).exists()
                && Stream.of("/usr/lib", "/lib")
                        .map(lib -> lib + "/systemd/system-generators/systemd-cryptsetup-generator")
                        .noneMatch(generator -> Files.exists(host.file(generator)))) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "this machine's systemd cannot unlock disks at boot")
                    .withRemedy("install the package systemd-cryptsetup");
        }
    }

    Path keyFile() {
        return host.file(KEYS).resolve(uuid + ".key");
    }

    /** From before the header is made until the file system is. Only then may mkfs run. */
    private Path unfinishedMark() {
        return host.file(KEYS).resolve(uuid + ".unfinished");
    }

    private String name() {
        return "mirach-" + uuid;
    }

    /** As fstab names it. */
    String source() {
        return MAPPED + uuid;
    }

    Path mapped() {
        return host.file(source());
    }

    /** Where udev and crypttab find it. */
    Optional<Path> device() throws IOException {
        Path link = host.file("/dev/disk/by-uuid/" + uuid);
        return Files.exists(link) ? Optional.of(link.toRealPath()) : Optional.empty();
    }

    private String cryptsetup(String... arguments) throws IOException, InterruptedException {
        return host.run("cryptsetup", arguments);
    }

    private void makeKeyFolder() throws IOException {
        NodeHost.createDirectory(NodeHost.parent(host.file(KEYS)));
        if (!Files.isDirectory(host.file(KEYS))) {
            Files.createDirectory(host.file(KEYS), NodeHost.onlyOwner("rwx------"));
            DurableFiles.sync(NodeHost.parent(host.file(KEYS)));
        }
    }

    /** Makes the key of a new disk durable. */
    void begin() throws IOException {
        makeKeyFolder();
        byte[] key = new byte[KEY_BYTES];
        RANDOM.nextBytes(key);
        PrivateFiles.create(unfinishedMark(), "");
        PrivateFiles.create(keyFile(), HexFormat.of().formatHex(key));
    }

    boolean isUnfinished() {
        return Files.exists(unfinishedMark());
    }

    void finish() throws IOException {
        if (Files.deleteIfExists(unfinishedMark())) {
            DurableFiles.sync(host.file(KEYS));
        }
    }

    void format(Path device) throws IOException, InterruptedException {
        cryptsetup(
                "luksFormat",
                "--batch-mode",
                "--type=luks2",
                "--uuid=" + uuid,
                "--label=" + LABEL,
                "--cipher=aes-xts-plain64",
                "--key-size=512",
                // The key is random, so a slow derivation would only delay each boot.
                "--pbkdf=pbkdf2",
                "--pbkdf-force-iterations=1000",
                // With larger sectors, direct reads of 512 bytes fail.
                "--sector-size=" + host.run("blockdev", "--getss", device.toString()),
                "--key-file=" + keyFile(),
                device.toString());
    }

    /** Empty if the key file opens the device. */
    Optional<String> whyLocked(Path device) throws InterruptedException {
        return Files.exists(keyFile())
                ? whyLocked(device, keyFile())
                : Optional.of(keyFile() + " is missing");
    }

    private Optional<String> whyLocked(Path device, Path key) throws InterruptedException {
        try {
            cryptsetup("open", "--test-passphrase", "--key-file=" + key, device.toString());
            return Optional.empty();
        } catch (IOException refused) {
            return Optional.of(String.valueOf(refused.getMessage()));
        }
    }

    MirachException locked(Path device, String why) {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        device + " is encrypted, and this machine cannot unlock it: " + why)
                .withRemedy(
                        "run 'mirach disk unlock "
                                + device
                                + " --recovery-key FILE'. If you are sure that nobody needs its data, run 'mirach disk erase "
                                + device
                                + "'");
    }

    /** Puts the key into the header, for that recovery key alone. LUKS2 does that atomically. */
    void wrap(Path device, RecoveryKey key) throws IOException, InterruptedException {
        // A damaged key file must not replace a good token.
        Optional<String> why = whyLocked(device);
        if (why.isPresent()) {
            throw locked(device, why.get());
        }
        LuksHeader.Token token = LuksHeader.Token.of(key, Files.readAllBytes(keyFile()));
        Path json = host.file(KEYS).resolve(uuid + ".token");
        try {
            Files.writeString(json, token.json());
            cryptsetup(
                    "token",
                    "import",
                    "--token-id=" + LuksHeader.TOKEN,
                    // Another program's token with that number stays, and the import fails.
                    LuksHeader.read(host, device).token().isPresent()
                            ? "--token-replace"
                            : "--batch-mode",
                    "--json-file=" + json,
                    device.toString());
        } finally {
            Files.deleteIfExists(json);
        }
        if (!LuksHeader.read(host, device).token().equals(Optional.of(token))) {
            throw new IOException("the header of " + device + " lacks the token that was written");
        }
    }

    /** Tells the node which recovery key the header names. */
    void note(Path device, Path point) throws IOException, InterruptedException {
        Optional<String> id =
                LuksHeader.read(host, device).token().map(LuksHeader.Token::recoveryKey);
        if (id.isEmpty()) {
            Files.deleteIfExists(DirEncryption.noteOf(point));
        } else if (!id.equals(DirEncryption.recoveryKeyOf(point))) {
            host.replace(
                    DirEncryption.noteOf(point),
                    (id.get() + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Writes the key file, if that key opens the device. A file with another key stays. */
    void restoreKey(Path device, String key) throws IOException, InterruptedException {
        if (Files.exists(keyFile())) {
            if (whyLocked(device).isEmpty()) {
                return;
            }
            throw new MirachException(ErrorCode.CONFLICT, keyFile() + " does not open " + device)
                    .withRemedy(
                            "check with 'lsblk -fp' that no other disk has this UUID. Then move that file away, and run this command again");
        }
        makeKeyFolder();
        Path draft = host.file(KEYS).resolve(uuid + ".draft");
        try {
            PrivateFiles.replace(draft, key);
            Optional<String> why = whyLocked(device, draft);
            if (why.isPresent()) {
                throw new IOException("the key in its token does not open it: " + why.get());
            }
            DurableFiles.rename(draft, keyFile());
        } finally {
            Files.deleteIfExists(draft);
        }
    }

    /** The device that it is unlocked on; empty also if that has disappeared. */
    Optional<Path> openOn() throws IOException, InterruptedException {
        if (!Files.exists(mapped())) {
            return Optional.empty();
        }
        return cryptsetup("status", name())
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith("device:"))
                .map(line -> Path.of(line.substring("device:".length()).strip()))
                .filter(Files::exists)
                .findFirst();
    }

    /** Fails if a copy of the device is open instead. */
    boolean isOpenOn(BlockDevice device) throws IOException, InterruptedException {
        if (!Files.exists(mapped())) {
            return false;
        }
        Optional<Path> below = openOn();
        if (below.isPresent() && BlockDevice.at(below.get()).sys().equals(device.sys())) {
            return true;
        }
        throw new MirachException(
                        ErrorCode.CONFLICT, source() + " is in use, but not for " + device.file())
                .withRemedy(
                        "check with 'lsblk -fp' whether another disk is a copy of it. If the disk was pulled, unmount it, and run 'cryptsetup close "
                                + name()
                                + "'");
    }

    void open(BlockDevice device) throws IOException, InterruptedException {
        if (!isOpenOn(device)) {
            cryptsetup(
                    "open",
                    "--allow-discards",
                    "--key-file=" + keyFile(),
                    device.file().toString(),
                    name());
        }
    }

    void close() throws IOException, InterruptedException {
        close(name());
        close(name() + "-look");
    }

    private void close(String mapping) throws IOException, InterruptedException {
        if (Files.exists(host.file("/dev/mapper/" + mapping))) {
            cryptsetup("close", mapping);
        }
    }

    /** Writes nothing to the device, and leaves it as open or closed as it was. */
    Inside look(BlockDevice device) throws IOException, InterruptedException {
        if (isOpenOn(device)) {
            return look(device, mapped());
        }
        String mapping = name() + "-look";
        // A command that was killed may have left it.
        close(mapping);
        device.requireUnused();
        cryptsetup(
                "open", "--readonly", "--key-file=" + keyFile(), device.file().toString(), mapping);
        try {
            return look(device, host.file("/dev/mapper/" + mapping));
        } finally {
            close(mapping);
        }
    }

    private Inside look(BlockDevice device, Path mapping) throws IOException, InterruptedException {
        BlockDevice clear = BlockDevice.at(mapping);
        Optional<Path> point = new PreparedDevices(host).pointOf(uuid);
        Optional<DiskOwner> owner =
                point.isPresent() && clear.holds(point.get())
                        ? DiskOwner.ofDirectory(point.get())
                        : DiskOwner.ofDevice(host, clear.file());
        return new Inside(
                clear.signatures(host).stream().map(BlockDevice.Signature::type).toList(),
                owner.map(
                        own ->
                                new DiskOwner(
                                        device.file(), own.clusterId(), own.node(), own.dirId())));
    }

    private boolean isOwnLine(String line) {
        return line.strip().split("\\s", 2)[0].equals(name());
    }

    boolean isListed() throws IOException {
        return NodeHost.lines(host.file(CRYPTTAB)).stream().anyMatch(this::isOwnLine);
    }

    void list() throws IOException {
        if (!isListed()) {
            host.append(
                    host.file(CRYPTTAB),
                    "%s UUID=%s %s %s".formatted(name(), uuid, keyFile(), BOOT_OPTIONS));
        }
    }

    void unlist() throws IOException {
        host.removeLines(host.file(CRYPTTAB), this::isOwnLine);
    }

    /** Afterwards no key opens the device. It must be closed. */
    void destroyKeyslots(Path device) throws IOException, InterruptedException {
        cryptsetup("erase", "--batch-mode", device.toString());
        LuksHeader left = LuksHeader.read(host, device);
        if (left.hasKeyslot()) {
            throw new IOException(device + " still has a keyslot");
        }
        if (left.token().isPresent()) {
            cryptsetup("token", "remove", "--token-id=" + LuksHeader.TOKEN, device.toString());
        }
    }

    void deleteKey() throws IOException, InterruptedException {
        finish();
        if (Files.exists(keyFile())) {
            host.run("shred", "--remove", "--", keyFile().toString());
            DurableFiles.sync(host.file(KEYS));
        }
    }
}
