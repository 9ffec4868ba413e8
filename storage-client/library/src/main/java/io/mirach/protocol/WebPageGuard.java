package io.mirach.protocol;

import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Keeps web pages from using an HTTP port through the browser of somebody who can reach it. It goes
 * by headers that browsers set and pages cannot, so other programs notice nothing. Immutable.
 */
public final class WebPageGuard {
    private static final Set<String> READS = Set.of("GET", "HEAD");
    // Nobody can register a name below these.
    private static final List<String> RESERVED_DOMAINS =
            List.of(".localhost", ".localdomain", ".internal");
    private static final Pattern PORT = Pattern.compile("\\.?(:[0-9]{0,5})?$");

    private final String ownName;
    private final boolean loopback;

    /**
     * @param listening with the host as it is configured
     */
    public WebPageGuard(InetSocketAddress listening) {
        this.ownName = listening.getHostString().toLowerCase(Locale.ROOT);
        this.loopback = listening.getAddress().isLoopbackAddress();
    }

    /** Why a request is refused; empty if it is not. */
    public Optional<MirachException> refusal(
            String method, Function<String, Optional<String>> headers) {
        if (loopback && !headers.apply("Host").map(this::isLocal).orElse(true)) {
            return Optional.of(
                    new MirachException(
                                    ErrorCode.FORBIDDEN,
                                    "this port is for its own machine, and was called by a public host name")
                            .withRemedy("call it by its address, or as localhost"));
        }
        if (!READS.contains(method) && isFromAnotherOrigin(headers)) {
            return Optional.of(
                    new MirachException(
                                    ErrorCode.FORBIDDEN,
                                    "web pages of other origins may not change anything here")
                            .withRemedy("call the API from a program, such as curl or mirach"));
        }
        return Optional.empty();
    }

    /** Whoever owns a public name can point it at 127.0.0.1. Its pages then have this origin. */
    private boolean isLocal(String hostAndPort) {
        String host = PORT.matcher(hostAndPort).replaceFirst("").toLowerCase(Locale.ROOT);
        return host.indexOf('.') < 0
                || host.equals(ownName)
                || NetUtil.isValidIpV4Address(host)
                || NetUtil.isValidIpV6Address(host)
                || RESERVED_DOMAINS.stream().anyMatch(host::endsWith);
    }

    private static boolean isFromAnotherOrigin(Function<String, Optional<String>> headers) {
        // Browsers send it only to loopback and over TLS. It stays true behind a proxy.
        Optional<String> site = headers.apply("Sec-Fetch-Site");
        if (site.isPresent()) {
            return !site.get().equals("same-origin") && !site.get().equals("none");
        }
        String own = "://" + headers.apply("Host").orElse("");
        return headers.apply("Origin").filter(origin -> !origin.endsWith(own)).isPresent();
    }
}
