package io.mirach.model.alert;

import io.mirach.model.Printable;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * How alerts are sent by SMTP.
 *
 * @param host the mail server's name or address; its certificate must name it
 * @param to 1 to 20 addresses
 * @param user for the login; it needs a password
 * @param password a secret: no answer shows it
 */
public record MailSettings(
        String host,
        int port,
        Tls tls,
        String from,
        List<String> to,
        Optional<String> user,
        Optional<String> password) {
    private static final int MAX_RECIPIENTS = 20;
    private static final int MAX_CHARS = 254;
    private static final int MAX_PASSWORD_CHARS = 1024;
    private static final Pattern HOST =
            Pattern.compile("[A-Za-z0-9][A-Za-z0-9.-]*|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+");
    private static final String ATOM = "[A-Za-z0-9!#$%&'*+/=?^_`{|}~-]+";
    private static final Pattern ADDRESS =
            Pattern.compile(ATOM + "(\\." + ATOM + ")*@[A-Za-z0-9-]+(\\.[A-Za-z0-9-]+)*");

    /** How the connection to a mail server is protected. */
    public enum Tls {
        /** The server must offer STARTTLS, as is usual on the ports 587 and 25. */
        STARTTLS,
        /** TLS from the first byte, as is usual on port 465. */
        IMPLICIT,
        /** Plain text, only for a relay on localhost. */
        NONE
    }

    public MailSettings {
        Objects.requireNonNull(host, "host");
        Objects.requireNonNull(tls, "tls");
        Objects.requireNonNull(from, "from");
        to = List.copyOf(Objects.requireNonNull(to, "to"));
        if (host.length() > MAX_CHARS || !HOST.matcher(host).matches()) {
            throw new IllegalArgumentException("the mail server needs a host name or an address");
        }
        if (port < 1 || port > 65_535) {
            throw new IllegalArgumentException("the mail server's port is from 1 to 65535");
        }
        if (tls == Tls.NONE && !AlertTarget.isLoopback(host)) {
            throw new IllegalArgumentException("mail needs TLS, unless its server is on localhost");
        }
        if (to.isEmpty() || to.size() > MAX_RECIPIENTS) {
            throw new IllegalArgumentException("mail has 1 to " + MAX_RECIPIENTS + " recipients");
        }
        checkAddress(from);
        to.forEach(MailSettings::checkAddress);
        if (user.isPresent() != password.isPresent()
                || user.equals(Optional.of(""))
                || password.equals(Optional.of(""))) {
            throw new IllegalArgumentException("a login needs both a user and a password");
        }
        user.ifPresent(name -> Printable.check("the user", name, MAX_CHARS));
        password.ifPresent(secret -> Printable.check("the password", secret, MAX_PASSWORD_CHARS));
    }

    private static void checkAddress(String address) {
        if (address.length() > MAX_CHARS || !ADDRESS.matcher(address).matches()) {
            throw new IllegalArgumentException(
                    "not a mail address such as ops@example.com: " + Printable.line(address));
        }
    }

    /** Without the login. */
    @Override
    public String toString() {
        return "%s via %s:%d"
                .formatted(
                        String.join(", ", to), host.contains(":") ? "[" + host + "]" : host, port);
    }
}
