package io.mirach.model;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where a gateway serves NVMe/TCP: {@code nvme://} on loopback for its own host, or {@code
 * nvme+plain://} for other hosts, in plain text.
 *
 * @param port 0 only to listen on a free one
 */
public record NvmeAddress(InetAddress ip, int port, boolean plain) {
    public static final int DEFAULT_PORT = 4420;

    private static final Pattern URI =
            Pattern.compile("nvme(\\+plain)?://(?:\\[([^]]*)]|([^:\\[]*))(?::([0-9]{1,5}))?");
    private static final String BYTE = "(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])";
    private static final Pattern IPV4 = Pattern.compile(BYTE + "(\\." + BYTE + "){3}");
    private static final Pattern IPV6 = Pattern.compile("[0-9A-Fa-f:.]{2,45}");

    public NvmeAddress {
        if (port < 0 || port > 65_535) {
            throw new IllegalArgumentException("not a port: " + port);
        }
        if (!plain && !ip.isLoopbackAddress()) {
            throw new IllegalArgumentException(
                    "nvme:// is for loopback; other hosts are served in plain text, at"
                            + " nvme+plain://");
        }
    }

    /** Whether that is meant as one, well-formed or not. */
    public static boolean isMeant(String text) {
        return text.startsWith("nvme");
    }

    /** Fails with an IllegalArgumentException. */
    public static NvmeAddress parse(String uri) {
        Matcher parts = URI.matcher(uri);
        if (!parts.matches()) {
            throw new IllegalArgumentException("write nvme://IP:PORT or nvme+plain://IP:PORT");
        }
        return new NvmeAddress(
                ip(parts.group(2) == null ? parts.group(3) : parts.group(2)),
                parts.group(4) == null ? DEFAULT_PORT : Integer.parseInt(parts.group(4)),
                parts.group(1) != null);
    }

    /** Never asks a name server, since the kernel takes no names either. */
    public static InetAddress ip(String text) {
        try {
            if (IPV4.matcher(text).matches()) {
                return InetAddress.getByName(text);
            }
            if (text.contains(":") && IPV6.matcher(text).matches()) {
                return InetAddress.getByName("[" + text + "]");
            }
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("not an IP address: '" + text + "'", e);
        }
        throw new IllegalArgumentException("not an IP address: '" + text + "'");
    }

    @Override
    public String toString() {
        String host = ip.getHostAddress();
        return (plain ? "nvme+plain://" : "nvme://")
                + (host.contains(":") ? "[" + host + "]" : host)
                + ":"
                + port;
    }
}
