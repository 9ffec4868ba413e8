package io.mirach.admin;

import java.util.Optional;

/**
 * What a volume's first blocks say of encryption. The hypervisor or guest wrote them.
 *
 * @param luks empty unless the volume begins with a LUKS header, or is a qcow2 image with one
 */
public record EncryptionView(Optional<Luks> luks) {
    /**
     * What a header tells everybody. A part that is damaged is empty.
     *
     * @param cipher such as {@code aes-xts-plain64}
     */
    public record Luks(
            int version, boolean inQcow2, Optional<String> cipher, Optional<String> uuid) {}
}
