package io.mirach.ops.csi.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.AdminClient;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.VolumeView;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A PersistentVolumeClaim. */
record Claim(String namespace, String name) {
    private static final Pattern TEXT =
            Pattern.compile(
                    "([a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)/([a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?)");

    /** Kubernetes' access modes. */
    enum AccessMode {
        ReadWriteOnce,
        ReadWriteOncePod,
        ReadWriteMany,
        ReadOnlyMany
    }

    /** What a backup does not record of its claim. */
    record Use(String storageClass, boolean block, AccessMode mode) {}

    static Claim parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "not a claim: '" + text + "'")
                    .withRemedy("write NAMESPACE/CLAIM, as in shop/data");
        }
        return new Claim(parts.group(1), parts.group(2));
    }

    /** By the tags that the controller gives a volume. */
    static Optional<Claim> of(Map<String, String> tags) {
        return Optional.ofNullable(tags.get("claim"))
                .filter(name -> tags.containsKey("namespace"))
                .map(name -> new Claim(tags.getOrDefault("namespace", ""), name));
    }

    /** Has the volume's next backups listed under this claim. */
    VolumeView tag(AdminClient admin, String volume) {
        var tags =
                new VolumeLabels.Change(
                        Optional.empty(), Map.of("namespace", namespace, "claim", name), List.of());
        return admin.changeVolume(
                volume,
                new VolumeSettings(Optional.empty(), Optional.of(tags), VolumeOptions.Change.NONE));
    }

    /** Prints the objects for kubectl. */
    void print(VolumeView volume, Use use, PrintWriter out) {
        boundTo(volume.name(), volume.sizeBytes(), use)
                .toPrettyString()
                .lines()
                .forEach(out::println);
        out.flush();
    }

    /** A PersistentVolume and this claim, which can bind only each other. */
    JsonNode boundTo(String volume, long sizeBytes, Use use) {
        ObjectNode list = Json.mapper().createObjectNode();
        ArrayNode items = list.put("apiVersion", "v1").put("kind", "List").putArray("items");
        String size = Long.toString(sizeBytes);

        ObjectNode persistent = add(items, "PersistentVolume", volume, use).withObject("/spec");
        persistent.putObject("capacity").put("storage", size);
        persistent.putObject("claimRef").put("namespace", namespace).put("name", name);
        persistent.put("persistentVolumeReclaimPolicy", "Retain");
        // Without fsType, a node mounts the file system that it finds.
        persistent.putObject("csi").put("driver", Rpc.DRIVER).put("volumeHandle", volume);

        ObjectNode claim = add(items, "PersistentVolumeClaim", name, use);
        claim.withObject("/metadata").put("namespace", namespace);
        claim.withObject("/spec").put("volumeName", volume);
        claim.withObject("/spec/resources/requests").put("storage", size);
        return list;
    }

    private static ObjectNode add(ArrayNode items, String kind, String name, Use use) {
        ObjectNode object = items.addObject().put("apiVersion", "v1").put("kind", kind);
        object.putObject("metadata").put("name", name);
        object.putObject("spec")
                .put("storageClassName", use.storageClass())
                .put("volumeMode", use.block() ? "Block" : "Filesystem")
                .putArray("accessModes")
                .add(use.mode().name());
        return object;
    }

    @Override
    public String toString() {
        return namespace + "/" + name;
    }
}
