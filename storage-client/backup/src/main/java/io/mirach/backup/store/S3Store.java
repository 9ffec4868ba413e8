package io.mirach.backup.store;

import static io.mirach.backup.store.S3Errors.codeOf;
import static io.mirach.backup.store.S3Errors.isAbsent;
import static io.mirach.backup.store.S3Errors.isRefusal;

import io.mirach.backup.store.S3Listing.Cursor;
import io.mirach.backup.store.S3Listing.Version;
import io.mirach.os.Deadline;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ObjectLockMode;
import software.amazon.awssdk.services.s3.model.ObjectLockRetention;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Objects in a bucket, with or without versions. Locks are in compliance mode. */
public final class S3Store implements ObjectStore {
    /** Servers refuse requests from clocks that differ by more. */
    private static final Duration SKEW = Duration.ofMinutes(15);

    /** Servers refuse a lock that has run out on its way. */
    private static final long SHORTEST_LOCK_MS = 10_000;

    private static final int MAX_PAGES = 10_000;

    private final S3Address address;
    private final String bucket;
    private final Optional<HttpProxy> proxy;
    private final S3Client s3;
    private final Deadline deadline = new Deadline(S3Connection.LIMIT);
    private volatile boolean lacksVersions;
    private volatile boolean lacksConditions;

    /** See {@link S3Connection#open}. */
    public S3Store(
            S3Address address,
            Supplier<S3Login> login,
            Optional<String> region,
            Optional<TrustManager> trust,
            Optional<HttpProxy> proxy) {
        this.proxy = proxy;
        this.address = address;
        this.bucket = address.bucket();
        this.s3 = S3Connection.open(address, login, region, trust, proxy);
    }

    @Override
    public void put(String name, byte[] bytes, int lengthBytes, long lockedUntilMs) {
        write(name, bytes, lengthBytes, lockedUntilMs, null);
    }

    @Override
    public boolean create(String name, byte[] bytes, int lengthBytes, long lockedUntilMs) {
        if (!lacksConditions) {
            try {
                write(name, bytes, lengthBytes, lockedUntilMs, "*");
                return true;
            } catch (MirachException failure) {
                int status = S3Errors.statusOf(failure);
                if (status == 412) {
                    return false;
                }
                if (status != 400 && status != 501) {
                    throw failure;
                }
            }
        }
        put(name, bytes, lengthBytes, lockedUntilMs);
        lacksConditions = true;
        return true;
    }

    private void write(
            String name,
            byte[] bytes,
            int lengthBytes,
            long lockedUntilMs,
            @Nullable String ifNoneMatch) {
        PutObjectRequest.Builder request =
                PutObjectRequest.builder()
                        .bucket(bucket)
                        .key(keyOf(name))
                        .ifNoneMatch(ifNoneMatch)
                        .contentMD5(md5(bytes, lengthBytes));
        if (lockedUntilMs > System.currentTimeMillis()) {
            request.objectLockMode(ObjectLockMode.COMPLIANCE)
                    .objectLockRetainUntilDate(lockEnd(lockedUntilMs));
        }
        try (Loan loan = new Loan(bytes, lengthBytes)) {
            call(
                    "write " + name,
                    lockedUntilMs > 0 ? "s3:PutObject and s3:PutObjectRetention" : "s3:PutObject",
                    () ->
                            s3.putObject(
                                    request.build(),
                                    RequestBody.fromContentProvider(
                                            loan::stream,
                                            lengthBytes,
                                            "application/octet-stream")));
        }
    }

    /** Keeps a request that was given up from sending what the array holds later. */
    private static final class Loan implements AutoCloseable {
        private final byte[] bytes;
        private final int lengthBytes;
        private boolean returned;

        Loan(byte[] bytes, int lengthBytes) {
            this.bytes = bytes;
            this.lengthBytes = lengthBytes;
        }

        InputStream stream() {
            return new FilterInputStream(new ByteArrayInputStream(bytes, 0, lengthBytes)) {
                @Override
                public int read(byte[] to, int offset, int length) throws IOException {
                    synchronized (Loan.this) {
                        if (returned) {
                            throw new InterruptedIOException("the request was given up");
                        }
                        return super.read(to, offset, length);
                    }
                }
            };
        }

        @Override
        public synchronized void close() {
            returned = true;
        }
    }

    private static String md5(byte[] bytes, int lengthBytes) {
        try {
            MessageDigest md5 = MessageDigest.getInstance("MD5");
            md5.update(bytes, 0, lengthBytes);
            return Base64.getEncoder().encodeToString(md5.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has MD5", e);
        }
    }

    /** Some servers keep only whole seconds. */
    private static Instant lockEnd(long untilMs) {
        return Instant.ofEpochSecond(
                (Math.max(untilMs, System.currentTimeMillis() + SHORTEST_LOCK_MS) + 999) / 1000);
    }

    @Override
    public <T> Optional<T> get(String name, Function<byte[], T> reader) {
        MirachException unsound = null;
        try {
            Optional<T> newest = read(name, null).map(reader);
            if (newest.isPresent()) {
                return newest;
            }
        } catch (MirachException failure) {
            unsound = ofOneVersion(failure);
        }
        List<Version> versions = listing(() -> contents(name));
        if (unsound != null && versions.size() == 1 && StoreFault.UNREADABLE.caused(unsound)) {
            throw unsound;
        }
        for (Version version : versions) {
            try {
                Optional<T> older = read(name, version.id()).map(reader);
                if (older.isPresent()) {
                    return older;
                }
            } catch (MirachException failure) {
                MirachException next = ofOneVersion(failure);
                unsound = unsound == null ? next : unsound;
            }
        }
        if (unsound != null) {
            throw unsound;
        }
        return Optional.empty();
    }

    /** Throws any other. A server refuses a version that is archived, or has somebody's own key. */
    private static MirachException ofOneVersion(MirachException failure) {
        if (failure.code() != ErrorCode.BACKUP_DAMAGED && !StoreFault.REFUSED.caused(failure)) {
            throw failure;
        }
        return failure;
    }

    private Optional<byte[]> read(String name, @Nullable String version) {
        return name.equals(StoreIdentity.NAME)
                ? fetch(name, version)
                : StoreFault.isolating(
                        () -> fetch(name, version), () -> fetch(StoreIdentity.NAME, null));
    }

    private Optional<byte[]> fetch(String name, @Nullable String version) {
        String key = keyOf(name);
        return call(
                "read " + name,
                version == null ? "s3:GetObject" : "s3:GetObjectVersion",
                () -> {
                    try {
                        return Optional.of(
                                s3.getObject(
                                                get ->
                                                        get.bucket(bucket)
                                                                .key(key)
                                                                .versionId(version),
                                                S3Store::body)
                                        .orElseThrow(() -> ObjectNames.tooLarge(name)));
                    } catch (S3Exception refused) {
                        if (isAbsent(refused)) {
                            return Optional.empty();
                        }
                        throw refused;
                    }
                });
    }

    /** Empty if it is too large. */
    private static Optional<byte[]> body(GetObjectResponse head, AbortableInputStream in)
            throws IOException {
        if (head.contentLength() == null) {
            byte[] bytes = in.readNBytes(MAX_BYTES);
            if (in.read() < 0) {
                return Optional.of(bytes);
            }
        } else if (head.contentLength() <= MAX_BYTES) {
            byte[] bytes = new byte[head.contentLength().intValue()];
            if (in.readNBytes(bytes, 0, bytes.length) < bytes.length) {
                throw new EOFException("the answer was cut short");
            }
            return Optional.of(bytes);
        }
        in.abort();
        return Optional.empty();
    }

    @Override
    public List<String> list(String folder) {
        return listing(
                () ->
                        names(
                                ObjectNames.prefixOf(folder),
                                null,
                                page ->
                                        page.versions().stream()
                                                .filter(version -> !version.marker())
                                                .map(Version::key)));
    }

    private <T> T listing(Supplier<T> request) {
        return StoreFault.isolating(request, () -> versions(StoreIdentity.NAME));
    }

    @Override
    public List<String> folders() {
        return names(
                "",
                "/",
                page -> page.folders().stream().map(folder -> folder.replaceFirst("/$", "")));
    }

    private List<String> names(
            String prefix, @Nullable String delimiter, Function<S3Listing, Stream<String>> keys) {
        return listed(
                prefix,
                delimiter,
                page ->
                        keys.apply(page)
                                .filter(key -> key.startsWith(address.prefix() + prefix))
                                .map(key -> key.substring(address.prefix().length()))
                                .filter(ObjectNames::isValid));
    }

    /** The newest first, and then the markers. */
    private List<Version> versions(String name) {
        String key = keyOf(name);
        return listed(
                name,
                null,
                page -> page.versions().stream().filter(version -> key.equals(version.key())));
    }

    private List<Version> contents(String name) {
        return versions(name).stream().filter(version -> !version.marker()).toList();
    }

    private <T> List<T> listed(
            String prefix, @Nullable String delimiter, Function<S3Listing, Stream<T>> wanted) {
        String what = "list " + (prefix.isEmpty() ? "its objects" : prefix);
        String permission = lacksVersions ? "s3:ListBucket" : "s3:ListBucketVersions";
        Set<T> found = new LinkedHashSet<>();
        Set<Cursor> seen = new HashSet<>();
        for (Optional<Cursor> next = Optional.of(Cursor.START); next.isPresent(); ) {
            Cursor from = next.get();
            if (!seen.add(from) || seen.size() > MAX_PAGES) {
                throw S3Errors.failed(
                        address, what, permission, new IOException("the list does not end"));
            }
            S3Listing page =
                    call(what, permission, () -> page(address.prefix() + prefix, delimiter, from));
            wanted.apply(page).forEach(found::add);
            next = page.next();
        }
        return List.copyOf(found);
    }

    private S3Listing page(String prefix, @Nullable String delimiter, Cursor from) {
        if (!lacksVersions) {
            try {
                return S3Listing.of(
                        s3.listObjectVersions(
                                list ->
                                        list.bucket(bucket)
                                                .prefix(prefix)
                                                .delimiter(delimiter)
                                                .keyMarker(from.key())
                                                .versionIdMarker(from.version())));
            } catch (S3Exception refused) {
                if (!codeOf(refused).equals("NotImplemented") || !from.equals(Cursor.START)) {
                    throw refused;
                }
                lacksVersions = true;
            }
        }
        return S3Listing.of(
                s3.listObjectsV2(
                        list ->
                                list.bucket(bucket)
                                        .prefix(prefix)
                                        .delimiter(delimiter)
                                        .continuationToken(from.key())));
    }

    @Override
    public void lock(String name, long untilMs) {
        List<Version> versions = contents(name);
        if (versions.isEmpty()) {
            throw ObjectNames.missing(name);
        }
        if (untilMs <= System.currentTimeMillis()) {
            return;
        }
        for (Version version : versions) {
            call(
                    "lock " + name,
                    "s3:PutObjectRetention and s3:GetObjectRetention",
                    () -> {
                        try {
                            s3.putObjectRetention(
                                    put ->
                                            put.bucket(bucket)
                                                    .key(version.key())
                                                    .versionId(version.id())
                                                    .retention(
                                                            lock ->
                                                                    lock.mode(
                                                                                    ObjectLockRetentionMode
                                                                                            .COMPLIANCE)
                                                                            .retainUntilDate(
                                                                                    lockEnd(
                                                                                            untilMs))));
                        } catch (S3Exception refused) {
                            // A lock cannot be shortened.
                            if (requireLock(version, Instant.ofEpochMilli(untilMs), refused).mode()
                                    != ObjectLockRetentionMode.COMPLIANCE) {
                                throw refused;
                            }
                        }
                        return version;
                    });
        }
    }

    @Override
    public boolean delete(String name) {
        boolean gone = true;
        for (Version version : versions(name)) {
            gone &=
                    call(
                            "delete " + name,
                            version.id() == null ? "s3:DeleteObject" : "s3:DeleteObjectVersion",
                            () -> {
                                try {
                                    s3.deleteObject(
                                            delete ->
                                                    delete.bucket(bucket)
                                                            .key(version.key())
                                                            .versionId(version.id()));
                                } catch (S3Exception refused) {
                                    if (!isAbsent(refused)) {
                                        requireLock(version, Instant.now().minus(SKEW), refused);
                                        return false;
                                    }
                                }
                                return true;
                            });
        }
        return gone;
    }

    /**
     * Throws the refusal unless a lock explains it: servers answer a missing right in the same way.
     */
    private ObjectLockRetention requireLock(Version version, Instant until, S3Exception refused) {
        if (isRefusal(refused)) {
            try {
                ObjectLockRetention lock =
                        s3.getObjectRetention(
                                        get ->
                                                get.bucket(bucket)
                                                        .key(version.key())
                                                        .versionId(version.id()))
                                .retention();
                if (lock != null
                        && lock.retainUntilDate() != null
                        && !lock.retainUntilDate().isBefore(until)) {
                    return lock;
                }
            } catch (S3Exception none) {
                refused.addSuppressed(none);
            }
        }
        throw refused;
    }

    private String keyOf(String name) {
        return address.prefix() + ObjectNames.check(name);
    }

    private <T> T call(String what, String permission, Callable<T> request) {
        try {
            return deadline.call(request);
        } catch (MirachException own) {
            throw own;
        } catch (IOException | RuntimeException failure) {
            throw S3Errors.failed(
                    address, what + proxy.map(HttpProxy::route).orElse(""), permission, failure);
        }
    }

    @Override
    public void close() {
        s3.close();
    }
}
