package io.mirach.model;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The URIs by which NBD clients name an export (the form of nbd-uri.md). */
public final class NbdUri {
    private static final String UNIX = "nbd+unix:";
    private static final String PLAIN = "nbd:";
    private static final String TLS = "nbds:";
    private static final String SOCKET_ENDING = ".sock";

    private NbdUri() {}

    public static boolean isUnix(String uri) {
        return uri.startsWith(UNIX);
    }

    /** The same place over TCP, with TLS. */
    public static String withTls(String uri) {
        return uri.startsWith(PLAIN) ? TLS + uri.substring(PLAIN.length()) : uri;
    }

    /**
     * Beside {@code /run/mirach/nbd.sock}, a volume's own socket is {@code
     * /run/mirach/nbd/VOLUME.sock}.
     */
    public static String ownSocket(String shared, String volume) {
        String folder =
                shared.endsWith(SOCKET_ENDING)
                        ? shared.substring(0, shared.length() - SOCKET_ENDING.length())
                        : shared + ".d";
        return folder + "/" + volume + SOCKET_ENDING;
    }

    /** Where an export's audience finds it, by the URIs of its gateway. */
    public static List<String> ofExport(
            List<String> gatewayUris, String volume, Optional<Audience> audience) {
        Stream<String> places =
                audience.map(
                                known ->
                                        Stream.concat(
                                                gatewayUris.stream()
                                                        .filter(
                                                                uri ->
                                                                        known.owner().isPresent()
                                                                                && isUnix(uri))
                                                        .limit(1)
                                                        .map(uri -> ownSocket(uri, volume)),
                                                gatewayUris.stream()
                                                        .filter(
                                                                uri ->
                                                                        !known.clients().isEmpty()
                                                                                && !isUnix(uri))
                                                        .map(NbdUri::withTls)))
                        .orElseGet(() -> gatewayUris.stream().filter(uri -> !uri.startsWith(TLS)));
        return places.map(uri -> ofExport(uri, volume)).toList();
    }

    /**
     * Puts an export's name into a gateway's URI.
     *
     * @param gatewayUri {@code nbd://HOST:PORT} or {@code nbd+unix:///?socket=PATH}, with or
     *     without the slash before the (absent) export name
     * @param export a volume's name, perhaps with {@code @SNAPSHOT}: needs no escaping
     */
    public static String ofExport(String gatewayUri, String export) {
        int query = gatewayUri.indexOf('?');
        String address = query < 0 ? gatewayUri : gatewayUri.substring(0, query);
        String rest = query < 0 ? "" : gatewayUri.substring(query);
        int authority = address.indexOf("://") + 3;
        boolean hasPath = address.indexOf('/', authority) >= 0;
        return address + (hasPath ? "" : "/") + export + rest;
    }

    /** The URI of an export on a unix socket. */
    public static String ofUnixSocket(Path socket, String export) {
        StringBuilder escaped = new StringBuilder();
        for (byte b : socket.toString().getBytes(StandardCharsets.UTF_8)) {
            boolean plain =
                    (b >= 'a' && b <= 'z')
                            || (b >= 'A' && b <= 'Z')
                            || (b >= '0' && b <= '9')
                            || "/._-~".indexOf(b) >= 0;
            escaped.append(plain ? "" + (char) b : String.format("%%%02X", b & 0xff));
        }
        return "nbd+unix:///" + export + "?socket=" + escaped;
    }
}
