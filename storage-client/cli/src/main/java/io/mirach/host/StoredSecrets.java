package io.mirach.host;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.mirach.model.ChapSecret;
import io.mirach.model.HostSecrets;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * A host's secrets for one project, whose gateways learn them. Its volumes share them, since {@code
 * nvme connect-all} passes only one. The file is a configuration of nvme-cli. Blocks.
 */
public final class StoredSecrets {
    private static final String HOST_KEY = "dhchap_key";
    private static final String CONTROLLER_KEY = "dhchap_ctrl_key";

    private StoredSecrets() {}

    /** Creates them on first use. A clone of this system has another id, and so gets its own. */
    public static HostSecrets of(Machine machine, UUID cluster, String project, HostIdentity host) {
        Path file =
                machine.file(
                        "/etc/nvme/mirach-" + cluster + "-" + project + "-" + host.id() + ".json");
        try {
            if (!Files.exists(file)) {
                ArrayNode hosts = Json.mapper().createArrayNode();
                hosts.addObject()
                        .put("hostnqn", host.nqn())
                        .put("hostid", host.id().toString())
                        .put(HOST_KEY, ChapSecret.random().text())
                        .put(CONTROLLER_KEY, ChapSecret.random().text());
                PrivateFiles.create(file, hosts.toPrettyString() + "\n");
            }
            JsonNode stored =
                    Json.mapper().readTree(PrivateFiles.readSecret(file).orElse("")).path(0);
            return HostSecrets.parse(
                    stored.path(HOST_KEY).asText(),
                    Optional.ofNullable(stored.path(CONTROLLER_KEY).textValue()));
        } catch (JsonProcessingException | IllegalArgumentException mayQuoteSecret) {
            throw new MirachException(ErrorCode.INVALID_CONFIG, file + " holds no valid secrets")
                    .withRemedy("correct the file; or delete it, to get new ones");
        } catch (IOException failure) {
            throw Machine.cannot("use " + file, failure);
        }
    }
}
