import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;

/**
 * {@code java TrustStore.java STORE CERTIFICATE...} writes Java's trust store. It has no password
 * and no dates, so the same certificates give the same bytes. Rejected: keytool, which needs a
 * process for each certificate.
 */
class TrustStore {
    public static void main(String[] arguments) throws Exception {
        System.setProperty("keystore.pkcs12.certProtectionAlgorithm", "NONE");
        System.setProperty("keystore.pkcs12.macAlgorithm", "NONE");
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (String file : List.of(arguments).subList(1, arguments.length)) {
            try (InputStream in = Files.newInputStream(Path.of(file))) {
                store.setCertificateEntry(
                        "ca-" + store.size(),
                        CertificateFactory.getInstance("X.509").generateCertificate(in));
            }
        }
        try (OutputStream out = Files.newOutputStream(Path.of(arguments[0]))) {
            store.store(out, null);
        }
    }
}
