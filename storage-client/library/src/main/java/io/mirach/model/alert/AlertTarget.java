package io.mirach.model.alert;

import io.mirach.model.Printable;
import io.mirach.model.VolumeName;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Where alerts go: either to mail addresses or to a webhook. URLs need HTTPS, except on localhost.
 * They are secrets, so no answer or message quotes any part of them.
 *
 * @param heartbeatUrl an outside monitor, which the metadata leader calls every five minutes
 * @param caPem certificates to trust in addition to the system's
 */
public record AlertTarget(
        String name,
        Optional<MailSettings> mail,
        Optional<String> webhookUrl,
        Optional<String> heartbeatUrl,
        Optional<String> caPem) {
    public static final int MAX_CA_CHARS = 32 << 10;

    private static final int MAX_URL_CHARS = 2048;
    private static final Pattern LOOPBACK =
            Pattern.compile("localhost|127(\\.\\d{1,3}){3}|::1|\\[::1]");

    public AlertTarget {
        checkName(Objects.requireNonNull(name, "name"));
        if (mail.isPresent() == webhookUrl.isPresent()) {
            throw new IllegalArgumentException("an alert target has either mail or a webhookUrl");
        }
        webhookUrl.ifPresent(url -> checkUrl("the webhook's URL", url));
        heartbeatUrl.ifPresent(url -> checkUrl("the heartbeat's URL", url));
        if (caPem.filter(pem -> pem.length() > MAX_CA_CHARS).isPresent()) {
            throw new IllegalArgumentException(
                    "the CA has at most " + MAX_CA_CHARS + " characters");
        }
    }

    /** Fails with IllegalArgumentException. */
    public static void checkName(String name) {
        if (!VolumeName.isValid(name)) {
            throw new IllegalArgumentException(
                    "the name of an alert target must match [a-z0-9][a-z0-9._-]{0,62}: "
                            + Printable.line(name));
        }
    }

    static boolean isLoopback(String host) {
        return LOOPBACK.matcher(host).matches();
    }

    private static void checkUrl(String what, String text) {
        Printable.check(what, text, MAX_URL_CHARS);
        URI url;
        try {
            url = new URI(text);
        } catch (URISyntaxException quotesTheUrl) {
            throw new IllegalArgumentException(what + " is malformed");
        }
        if (url.getHost() == null || url.getPort() == 0 || url.getPort() > 65_535) {
            throw new IllegalArgumentException(what + " needs the form https://HOST[:PORT]/PATH");
        }
        if (!"https".equals(url.getScheme())
                && !("http".equals(url.getScheme()) && isLoopback(url.getHost()))) {
            throw new IllegalArgumentException(what + " needs https, unless it is on localhost");
        }
    }

    /** For people; it has no secret. */
    public String destination() {
        return mail.map(MailSettings::toString).orElse("a webhook");
    }

    @Override
    public String toString() {
        return name + ": " + destination() + (heartbeatUrl.isPresent() ? ", with a heartbeat" : "");
    }
}
