package io.mirach.tls;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/**
 * A machine's key, its certificate, and whom it trusts, as they lie in its state-dir:
 *
 * <pre>
 * key.pem           changes only after its revocation, and never leaves the machine
 * certificate.pem   renewed by the cluster
 * trust.json        missing until the machine has joined, or its cluster is secured
 * </pre>
 *
 * Thread-safe. What changes it blocks on the disk; what looks at it never blocks.
 */
public final class Keyring {
    /** Of a program without a state-dir: it has nothing, and gets nothing. */
    public static final Keyring NONE = new Keyring(Optional.empty());

    private static final String KEY = "key.pem";
    private static final String CERTIFICATE = "certificate.pem";
    private static final String TRUST = "trust.json";

    private final Optional<Path> folder;
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
    private volatile Optional<KeyPair> key = Optional.empty();
    private volatile List<X509Certificate> chain = List.of();
    private volatile Optional<Trust> trust = Optional.empty();

    private Keyring(Optional<Path> folder) {
        this.folder = folder;
    }

    /** Reads what is there, and makes nothing. Fails with INVALID_CONFIG. */
    public static Keyring open(Path folder) {
        Keyring keyring = new Keyring(Optional.of(folder));
        keyring.reload();
        return keyring;
    }

    /** Another process may have joined with these files meanwhile. */
    public void reloadUnlessJoined() {
        if (folder.isPresent() && trust.isEmpty()) {
            reload();
        }
    }

    private synchronized void reload() {
        // It is written last, so the others are there if it is.
        Optional<Trust> kept = read(TRUST, Keyring::parseTrust);
        key = read(KEY, Keyring::parseKey);
        List<X509Certificate> found = read(CERTIFICATE, Pem::certificates).orElse(List.of());
        if (kept.isPresent() && (key.isEmpty() || found.isEmpty())) {
            throw damaged(
                    key.isEmpty() ? KEY : CERTIFICATE,
                    new IllegalArgumentException("it is missing"));
        }
        if (key.isPresent() && !found.equals(chain)) {
            chain = found;
            tell();
        }
        if (!kept.equals(trust)) {
            trust = kept;
            tell();
        }
    }

    private static KeyPair parseKey(String text) {
        return new KeyPair(Pem.publicKey(text), Pem.privateKey(text));
    }

    private static Trust parseTrust(String text) {
        try {
            return Optional.ofNullable(Json.mapper().readValue(text, Trust.class))
                    .orElseThrow(() -> new IllegalArgumentException("it is empty"));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(e.getOriginalMessage(), e);
        }
    }

    private <T> Optional<T> read(String name, Function<String, T> parse) {
        Path file = folder.orElseThrow().resolve(name);
        try {
            return (name.equals(KEY) ? PrivateFiles.readSecret(file) : PrivateFiles.read(file))
                    .map(parse);
        } catch (IllegalArgumentException e) {
            throw damaged(name, e);
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    private MirachException damaged(String name, IllegalArgumentException why) {
        return new MirachException(
                        ErrorCode.INVALID_CONFIG,
                        folder.orElseThrow().resolve(name) + " cannot be used: " + why.getMessage(),
                        why)
                .withRemedy(
                        "delete "
                                + KEY
                                + ", "
                                + CERTIFICATE
                                + " and "
                                + TRUST
                                + " there, and join again: see docs/security.md");
    }

    private MirachException unusable(IOException e) {
        return new MirachException(
                ErrorCode.INVALID_CONFIG,
                "cannot use state-dir " + folder.orElseThrow() + ": " + e,
                e);
    }

    private void write(String name, String content) {
        try {
            PrivateFiles.makeFolder(folder.orElseThrow());
            PrivateFiles.replace(folder.orElseThrow().resolve(name), content);
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    /** Empty for {@link #NONE}. */
    public Optional<Path> folder() {
        return folder;
    }

    /** Makes the key, unless there is one. Processes that do so at once get the same. */
    public synchronized KeyPair makeKey() {
        if (key.isEmpty()) {
            try {
                PrivateFiles.makeFolder(folder.orElseThrow());
                PrivateFiles.create(folder.orElseThrow().resolve(KEY), Pem.of(Pem.newKey()));
            } catch (IOException e) {
                throw unusable(e);
            }
            key = read(KEY, Keyring::parseKey);
        }
        return key.orElseThrow();
    }

    /** The key alone, with a certificate that it has signed itself. It is kept nowhere. */
    Keyring selfSigned() {
        KeyPair own = makeKey();
        Keyring bare = new Keyring(Optional.empty());
        bare.key = Optional.of(own);
        bare.chain = List.of(SelfSigned.of(own));
        return bare;
    }

    /** Takes another key, and its certificate. */
    public synchronized void replaceKey(KeyPair next, String certificate) {
        write(KEY, Pem.of(next));
        key = Optional.of(next);
        certify(certificate);
    }

    public Optional<KeyPair> key() {
        return key;
    }

    /** The machine's own certificate first; empty until it has one. */
    public List<X509Certificate> chain() {
        return chain;
    }

    public Optional<Trust> trust() {
        return trust;
    }

    /** 0 without a trust. */
    public long trustVersion() {
        return trust.map(Trust::version).orElse(0L);
    }

    /** Takes a new certificate for its key. */
    public synchronized void certify(String pem) {
        List<X509Certificate> next = Pem.certificates(pem);
        if (next.isEmpty() || !next.get(0).getPublicKey().equals(key.orElseThrow().getPublic())) {
            throw new MirachException(
                    ErrorCode.MALFORMED, "the certificate is not for this machine's key");
        }
        write(CERTIFICATE, pem);
        chain = next;
        tell();
    }

    /** Belongs to that cluster from now on, whatever was before. */
    public synchronized void join(Trust first, String certificate) {
        certify(certificate);
        replaceTrust(first);
    }

    /** Takes a trust whatever its version. */
    public synchronized void replaceTrust(Trust next) {
        write(TRUST, json(next));
        trust = Optional.of(next);
        tell();
    }

    /** The same, but only in place of a temporary one. */
    public synchronized void replaceTemporaryTrust(Trust next) {
        if (hasTemporaryTrust()) {
            replaceTrust(next);
        }
    }

    public boolean hasTemporaryTrust() {
        return trust.filter(Trust::temporary).isPresent();
    }

    /**
     * Takes a trust if it is newer. A revocation counts even if the disk does not take it. A
     * temporary trust stays until the log has all its keys, since the quorum rests on them.
     */
    public synchronized void adopt(Trust next) {
        if (folder.isEmpty()
                || next.version() <= trustVersion()
                || trust.filter(known -> known.temporary() && !next.namesAllOf(known)).isPresent()
                || trust.filter(known -> !known.clusterId().equals(next.clusterId())).isPresent()) {
            return;
        }
        try {
            write(TRUST, json(next));
        } catch (MirachException e) {
            // No static logger: every command loads this class, and would start logback.
            LoggerFactory.getLogger(Keyring.class)
                    .error(
                            "Whom the cluster trusts is not kept for the next start: {}",
                            e.getMessage());
        }
        trust = Optional.of(next);
        tell();
    }

    private static String json(Trust value) {
        try {
            return Json.mapper().writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write the trust", e);
        }
    }

    private void tell() {
        listeners.forEach(Runnable::run);
    }

    /**
     * Calls a listener after each change, on the thread that made it.
     *
     * @return ends that
     */
    public Runnable onChange(Runnable listener) {
        if (folder.isPresent()) {
            listeners.add(listener);
        }
        return () -> listeners.remove(listener);
    }

    /** Completes once the trust has that version, or the time is over; says which. */
    public CompletableFuture<Boolean> reaches(long version, Duration patience) {
        CompletableFuture<Boolean> reached = new CompletableFuture<>();
        Runnable look =
                () -> {
                    if (trustVersion() >= version) {
                        reached.complete(true);
                    }
                };
        Runnable end = onChange(look);
        reached.whenComplete((result, failure) -> end.run());
        look.run();
        return Scheduler.completeOnTimeout(
                reached, false, patience.toMillis(), TimeUnit.MILLISECONDS);
    }
}
