package io.mirach.ops.install;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A folder with {@code SHA256SUMS}, in the form that sha256sum writes. */
final class Installation {
    private static final String SUMS = "SHA256SUMS";
    private static final String SIGNATURE = SUMS + ".sig";
    private static final int MAX_SUMS_BYTES = 1 << 20;

    // No part of a path begins with a dot, so none leads out of the folder.
    private static final Pattern LINE =
            Pattern.compile("([0-9a-f]{64})  (\\w[\\w.+-]*+(?:/\\w[\\w.+-]*+)*+)");

    private final Path folder;
    private final byte[] sums;
    private final Map<String, String> digests = new TreeMap<>();

    private Installation(Path folder, byte[] sums) {
        this.folder = folder;
        this.sums = sums;
    }

    /** Fails with INVALID_ARGUMENT if it has no sums, and with MALFORMED if they are damaged. */
    static Installation in(Path folder) {
        Installation found =
                new Installation(
                        folder,
                        start(folder.resolve(SUMS))
                                .orElseThrow(
                                        () ->
                                                new MirachException(
                                                                ErrorCode.INVALID_ARGUMENT,
                                                                "cannot read "
                                                                        + folder.resolve(SUMS))
                                                        .withRemedy(
                                                                "name an installation from a package with --dir; a source checkout has no checksums")));
        for (String line : new String(found.sums, StandardCharsets.US_ASCII).lines().toList()) {
            Matcher parts = LINE.matcher(line);
            if (!parts.matches() || found.sums.length == MAX_SUMS_BYTES) {
                throw found.damaged();
            }
            found.digests.put(parts.group(2), parts.group(1));
        }
        if (!found.digests.containsKey("bin/mirach")) {
            throw found.damaged();
        }
        return found;
    }

    private MirachException damaged() {
        return new MirachException(ErrorCode.MALFORMED, folder.resolve(SUMS) + " is damaged")
                .withRemedy("install the package again");
    }

    private static Optional<byte[]> start(Path file) {
        if (!Files.isRegularFile(file)) {
            return Optional.empty();
        }
        try (InputStream in = Files.newInputStream(file)) {
            return Optional.of(in.readNBytes(MAX_SUMS_BYTES));
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    int fileCount() {
        return digests.size();
    }

    Optional<String> signatureFault(ReleaseKey signer) {
        Optional<byte[]> signature = start(folder.resolve(SIGNATURE));
        if (signature.isEmpty()) {
            return Optional.of("missing: " + SIGNATURE);
        }
        return signer.hasSigned(sums, signature.get())
                ? Optional.empty()
                : Optional.of("not signed by that key: " + SUMS);
    }

    /** A line for each file that is not as it was packed. */
    List<String> faults() {
        List<String> faults = new ArrayList<>();
        digests.forEach(
                (name, digest) ->
                        fault(folder.resolve(name), digest)
                                .ifPresent(what -> faults.add(what + ": " + name)));
        // A foreign jar would be run. Other folders are the machine's: the class-data archive,
        // data.
        digests.keySet().stream()
                .filter(name -> name.contains("/"))
                .map(name -> name.substring(0, name.indexOf('/')))
                .distinct()
                .forEach(part -> faults.addAll(foreign(part)));
        return faults;
    }

    private static Optional<String> fault(Path file, String digest) {
        if (!Files.isRegularFile(file)) {
            return Optional.of("missing");
        }
        try (DigestInputStream in =
                new DigestInputStream(
                        Files.newInputStream(file), MessageDigest.getInstance("SHA-256"))) {
            in.transferTo(OutputStream.nullOutputStream());
            return HexFormat.of().formatHex(in.getMessageDigest().digest()).equals(digest)
                    ? Optional.empty()
                    : Optional.of("changed");
        } catch (IOException e) {
            return Optional.of("unreadable");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    private List<String> foreign(String part) {
        try (Stream<Path> tree = Files.walk(folder.resolve(part), FileVisitOption.FOLLOW_LINKS)) {
            return tree.filter(file -> !Files.isDirectory(file))
                    .map(file -> folder.relativize(file).toString())
                    .filter(name -> !digests.containsKey(name))
                    .sorted()
                    .map(name -> "foreign: " + name)
                    .toList();
        } catch (IOException | UncheckedIOException e) {
            return List.of("unreadable: " + part);
        }
    }
}
