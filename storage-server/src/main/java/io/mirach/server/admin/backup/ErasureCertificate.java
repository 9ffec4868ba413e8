package io.mirach.server.admin.backup;

import io.mirach.admin.backup.ErasureCertificateView;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.SealedSecrets;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.backup.Erasure;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.Security;
import io.mirach.tls.Lineage;
import io.mirach.tls.Pem;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** What the cluster attests of an erasure, as it is written. */
record ErasureCertificate(
        String statement,
        UUID cluster,
        long erasure,
        String project,
        List<String> volumes,
        List<Erasure.Erased> chains,
        Map<String, Map<String, String>> keys,
        Act ordered,
        Act confirmed,
        List<String> notCovered) {

    private static final String STATEMENT =
            "The key officer has destroyed these wrapping keys, and the backup workers named here could not use them afterwards. Without them, the backups of these chains cannot be decrypted.";
    private static final List<String> NOT_COVERED =
            List.of(
                    "copies of key files, and backups of the key service",
                    "standbys, restored volumes and exported files",
                    "backups under other keys",
                    "the volumes' blocks on the storage nodes, which Mirach does not encrypt");

    private static final String OF_VOLUMES =
            "The key officer has destroyed these keys, and the metadata leader and the backup workers named here could not use them afterwards. Without them, neither the project's volumes nor the backups of these chains can be decrypted.";
    private static final List<String> NOT_COVERED_OF_VOLUMES =
            List.of(
                    "copies of key files, and backups of the key service",
                    "standbys, restored volumes and exported files",
                    "backups under other keys",
                    "names, sizes, allocated ranges and content digests",
                    "data keys in the memory of gateways that could not be reached");

    record Act(String time, String actor, Optional<Long> auditRecord) {
        static Act of(Erasure.Act act) {
            return new Act(
                    Instant.ofEpochMilli(act.atMs()).toString(), act.actor(), act.auditRecord());
        }
    }

    /** Signed by the present CA. */
    static ErasureCertificateView of(Erasure erasure, MetaState state, SealedSecrets secrets) {
        Erasure.Act confirmed =
                erasure.confirmed()
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.CONFLICT,
                                                        "erasure "
                                                                + erasure.id()
                                                                + " is not finished")
                                                .withRemedy("repeat the command that began it"));
        List<String> volumes =
                Stream.concat(
                                erasure.volume().stream(),
                                erasure.chains().stream().map(Erasure.Erased::volume))
                        .distinct()
                        .sorted()
                        .toList();
        boolean ofVolumes = erasure.keys().stream().anyMatch(WrappedKey::isMaster);
        String text =
                Json.mapper()
                                .valueToTree(
                                        new ErasureCertificate(
                                                ofVolumes ? OF_VOLUMES : STATEMENT,
                                                state.image().orElseThrow().clusterId(),
                                                erasure.id(),
                                                erasure.project(),
                                                volumes,
                                                erasure.chains(),
                                                erasure.answers(),
                                                Act.of(erasure.ordered()),
                                                Act.of(confirmed),
                                                ofVolumes ? NOT_COVERED_OF_VOLUMES : NOT_COVERED))
                                .toPrettyString()
                        + "\n";
        Optional<Authority> authority =
                state.security().map(secrets::withOpenCa).map(Security::authority);
        return new ErasureCertificateView(
                text,
                authority.map(ca -> signature(text, Pem.privateKey(ca.privateKey()))),
                authority.map(ca -> Pem.of(Pem.certificates(ca.certificates()).get(0))));
    }

    private static String signature(String text, PrivateKey key) {
        try {
            Signature signature = Signature.getInstance(Lineage.algorithm(key));
            signature.initSign(key);
            signature.update(text.getBytes(StandardCharsets.UTF_8));
            return Base64.getEncoder().encodeToString(signature.sign());
        } catch (GeneralSecurityException e) {
            throw new MirachException(
                    ErrorCode.INTERNAL, "the CA cannot sign: " + e.getMessage(), e);
        }
    }
}
