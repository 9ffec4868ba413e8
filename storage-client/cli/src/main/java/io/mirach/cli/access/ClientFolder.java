package io.mirach.cli.access;

import io.mirach.admin.access.ClientView;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Pem;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The certificates in an NBD client's folder, which QEMU may also use for VNC and migration. */
record ClientFolder(Path folder) {
    private static final String AUTHORITY = "ca-cert.pem";
    static final String CERTIFICATE = "client-cert.pem";

    /**
     * Fails with CONFLICT if the folder serves another CA. Adding the cluster's CA to that file
     * would let every NBD client into VNC.
     *
     * @param authority the cluster's, in PEM
     */
    void requireOurs(String authority) throws IOException {
        List<X509Certificate> own = read(CERTIFICATE);
        if (!own.isEmpty()) {
            if (!own.get(0)
                    .getSubjectX500Principal()
                    .getName()
                    .matches("CN=client .*,OU=[0-9a-f-]{36}")) {
                throw foreign(CERTIFICATE);
            }
        } else if (!others(authority).isEmpty()) {
            throw foreign(AUTHORITY);
        }
    }

    /** CAs that the operator has added stay. The cluster's former ones go, into a copy. */
    void keep(ClientView issued) throws IOException {
        String next = issued.authority() + Pem.of(others(issued.authority()));
        Optional<String> before = PrivateFiles.read(folder.resolve(AUTHORITY));
        if (before.isPresent() && !before.get().equals(next)) {
            write(AUTHORITY + ".old", before.get());
        }
        write(AUTHORITY, next);
        write(CERTIFICATE, issued.certificate());
    }

    private List<X509Certificate> others(String authority) throws IOException {
        List<X509Certificate> present = Pem.certificates(authority);
        List<X509Certificate> former = new ArrayList<>(read(CERTIFICATE));
        List<X509Certificate> others = new ArrayList<>();
        for (X509Certificate each : read(AUTHORITY)) {
            if (former.stream().anyMatch(below -> Pem.isSignedBy(below, each.getPublicKey()))) {
                former.add(each);
            } else if (!present.contains(each) && !Pem.isOwnAuthority(each)) {
                others.add(each);
            }
        }
        return others;
    }

    private List<X509Certificate> read(String name) throws IOException {
        return Pem.certificates(PrivateFiles.read(folder.resolve(name)).orElse(""));
    }

    /** A file that is there keeps its mode: QEMU may read it as another user. */
    private void write(String name, String content) throws IOException {
        Path file = folder.resolve(name);
        Optional<Set<PosixFilePermission>> mode =
                Files.exists(file)
                        ? Optional.of(Files.getPosixFilePermissions(file))
                        : Optional.empty();
        PrivateFiles.replace(file, content);
        if (mode.isPresent()) {
            Files.setPosixFilePermissions(file, mode.get());
        }
    }

    private MirachException foreign(String name) {
        return new MirachException(ErrorCode.CONFLICT, folder.resolve(name) + " is not Mirach's")
                .withRemedy("name another folder, such as /etc/pki/libvirt-nbd");
    }
}
