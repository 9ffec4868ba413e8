package io.mirach.cli;

import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import io.mirach.tls.PrivateFiles;
import io.mirach.tls.Token;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * What {@code mirach login} keeps, in a folder for its user alone:
 *
 * <pre>
 * endpoints       HTTP addresses of nodes
 * ca.pem          for curl --cacert
 * authorization   the token as a header, for curl -H @FILE
 * cluster         the ids of the token and of its cluster
 * ca-replaced     there from when a node shows a later CA until the command ends
 * </pre>
 */
public record Login(Path folder) {
    private static final String ENDPOINTS = "endpoints";
    private static final String AUTHORITY = "ca.pem";
    private static final String AUTHORIZATION = "authorization";
    private static final String CLUSTER = "cluster";
    private static final String REPLACED = "ca-replaced";
    private static final String HEADER = "Authorization: Bearer ";

    public void keep(List<String> endpoints, Trust trust, Token token) {
        write(CLUSTER, Trust.idOf(token.digest()) + " " + trust.clusterId() + "\n");
        write(AUTHORIZATION, HEADER + token.text() + "\n");
        write(AUTHORITY, trust.authority());
        write(ENDPOINTS, String.join(",", endpoints) + "\n");
    }

    /** Trusts these certificates from now on. */
    public void trust(String authority) {
        write(AUTHORITY, authority);
    }

    private void write(String name, String content) {
        try {
            PrivateFiles.makeFolder(folder);
            PrivateFiles.replace(folder.resolve(name), content);
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    /** Fails now if nothing could be kept. */
    public void requireWritable() {
        try {
            PrivateFiles.makeFolder(folder);
            Files.delete(Files.createTempFile(folder, "trial", ""));
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    public void delete() {
        try {
            for (String name : List.of(ENDPOINTS, AUTHORIZATION, AUTHORITY, CLUSTER, REPLACED)) {
                Files.deleteIfExists(folder.resolve(name));
            }
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    /** None if nobody is logged in. */
    public List<HttpEndpoint> endpoints() {
        try {
            return Files.exists(folder.resolve(ENDPOINTS))
                    ? HttpEndpoint.parseList(Files.readString(folder.resolve(ENDPOINTS)))
                    : List.of();
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    Credentials credentials(Token token, List<X509Certificate> authorities) {
        String id = Trust.idOf(token.digest());
        try {
            // An older release logs in without this file, and leaves that of the login before.
            Optional<UUID> clusterId =
                    PrivateFiles.read(folder.resolve(CLUSTER))
                            .filter(text -> text.startsWith(id))
                            .map(text -> UUID.fromString(text.substring(id.length()).strip()));
            return Credentials.ofUser(token, authorities, clusterId, this::markReplaced);
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    private void markReplaced() {
        try {
            Files.write(folder.resolve(REPLACED), new byte[0]);
        } catch (IOException e) {
            LoggerFactory.getLogger(Login.class).debug("a read-only login keeps its CA", e);
        }
    }

    /** Takes the cluster's CA in place of its own, if a node has shown a later one. */
    void follow(Supplier<String> newest) {
        Path mark = folder.resolve(REPLACED);
        if (Files.exists(mark)) {
            try {
                trust(newest.get());
            } finally {
                // Also after a failure: the next handshake sets it again.
                mark.toFile().delete();
            }
        }
    }

    Path authority() {
        return folder.resolve(AUTHORITY);
    }

    Path authorization() {
        return folder.resolve(AUTHORIZATION);
    }

    String token() {
        try {
            return PrivateFiles.readSecret(authorization()).orElse("").replace(HEADER, "");
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    private MirachException unusable(IOException e) {
        return new MirachException(
                        ErrorCode.INVALID_CONFIG, "cannot use the login in " + folder + ": " + e, e)
                .withRemedy("name another folder by " + ClusterChoice.LOGIN_VARIABLE);
    }
}
