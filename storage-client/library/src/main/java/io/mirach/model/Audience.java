package io.mirach.model;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Who alone may open an export over NBD.
 *
 * @param owner a user of the gateway's host, by name or number; it gets a socket for this volume
 * @param clients the names of certificates, which get it over TCP with TLS
 */
public record Audience(Optional<String> owner, @HasDefault List<String> clients) {
    private static final Pattern USER = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._@$-]{0,63}");
    private static final Pattern CLIENT = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,254}");
    private static final int MAX_CLIENTS = 64;

    public Audience {
        clients = clients == null ? List.of() : List.copyOf(clients);
        if (owner.isEmpty() && clients.isEmpty()) {
            throw new IllegalArgumentException(
                    "the allowed clients must include an owner or a certificate");
        }
        if (owner.filter(user -> !USER.matcher(user).matches()).isPresent()) {
            throw new IllegalArgumentException("not a user: '" + owner.get() + "'");
        }
        if (clients.size() > MAX_CLIENTS || !clients.stream().allMatch(CLIENT.asMatchPredicate())) {
            throw new IllegalArgumentException(
                    "not the names of at most " + MAX_CLIENTS + " clients: " + clients);
        }
    }
}
