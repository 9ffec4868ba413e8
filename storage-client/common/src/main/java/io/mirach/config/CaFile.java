package io.mirach.config;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Pem;
import io.mirach.tls.TrustStore;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.NullMarked;

/** A file with the only certificate authorities that a service may have. */
@NullMarked
public final class CaFile {
    private CaFile() {}

    /** Fails with INVALID_CONFIG. */
    public static TrustManager read(Path file) {
        try {
            List<X509Certificate> authorities = Pem.certificates(ConfigText.read(file));
            if (authorities.isEmpty()) {
                throw new MirachException(
                        ErrorCode.INVALID_CONFIG, file + " holds no certificate in PEM");
            }
            return TrustStore.of(authorities);
        } catch (IllegalArgumentException wrong) {
            throw new MirachException(
                    ErrorCode.INVALID_CONFIG, file + ": " + wrong.getMessage(), wrong);
        }
    }
}
