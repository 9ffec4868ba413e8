package io.mirach.server.alert;

import io.mirach.model.trust.Grant;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.security.Certificates;
import io.mirach.tls.Pem;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/** A test server's key and certificate, from a CA of its own. */
public record ServerKey(KeyPair key, String certificate, String ca) {
    public static ServerKey of(String host) {
        UUID id = UUID.randomUUID();
        Authority ca = Certificates.newAuthority(id, Optional.empty(), Instant.now());
        KeyPair key = Pem.newKey();
        return new ServerKey(
                key,
                Certificates.issue(
                        ca,
                        id,
                        Grant.ofNode("mail"),
                        key.getPublic(),
                        List.of(host),
                        Instant.now()),
                ca.certificates());
    }

    public SSLContext context() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        char[] none = new char[0];
        store.setKeyEntry(
                "own",
                key.getPrivate(),
                none,
                Pem.certificates(certificate).toArray(new Certificate[0]));
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, none);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        return context;
    }
}
