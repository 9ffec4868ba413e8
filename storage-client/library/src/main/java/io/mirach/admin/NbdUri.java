package io.mirach.admin;

import java.nio.file.Path;

/**
 * The URIs by which NBD clients name an export.
 *
 * @deprecated use {@link io.mirach.model.NbdUri}
 */
@Deprecated
public final class NbdUri {
    private NbdUri() {}

    public static String ofExport(String gatewayUri, String export) {
        return io.mirach.model.NbdUri.ofExport(gatewayUri, export);
    }

    public static String ofUnixSocket(Path socket, String export) {
        return io.mirach.model.NbdUri.ofUnixSocket(socket, export);
    }
}
