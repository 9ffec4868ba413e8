package io.mirach.admin.sso;

import io.mirach.admin.access.JoinView;
import java.util.Optional;

/**
 * The outcome of a login.
 *
 * @param token null while the user of the device flow has not finished
 * @param access with the token: its holder, and how to reach the cluster
 * @param slowDown whether the provider wants five seconds more between requests
 */
public record SsoTokenView(Optional<String> token, Optional<JoinView> access, boolean slowDown) {
    /** For logs: the secret stays out. */
    @Override
    public String toString() {
        return "the outcome of a login";
    }
}
