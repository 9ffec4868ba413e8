package io.mirach.cli;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import io.mirach.tls.Token;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * What {@code mirach login} keeps, in a folder for its user alone:
 *
 * <pre>
 * endpoints       HTTP addresses of nodes
 * ca.pem          for curl --cacert
 * authorization   the token as a header, for curl -H @FILE
 * </pre>
 */
public record Login(Path folder) {
    private static final String ENDPOINTS = "endpoints";
    private static final String AUTHORITY = "ca.pem";
    private static final String AUTHORIZATION = "authorization";
    private static final String HEADER = "Authorization: Bearer ";

    public void keep(List<String> endpoints, String authority, Token token) {
        write(AUTHORIZATION, HEADER + token.text() + "\n");
        write(AUTHORITY, authority);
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
            for (String name : List.of(ENDPOINTS, AUTHORIZATION, AUTHORITY)) {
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
