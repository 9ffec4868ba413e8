package io.mirach.ops.storagepod;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.AccessView;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.TokenView;
import io.mirach.model.Project;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.tls.Token;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives the CSI driver its project, a valid token and the current CA. Blocks. */
final class DriverAccess {
    private static final Logger LOG = LoggerFactory.getLogger(DriverAccess.class);
    private static final String PROJECT = "kubernetes";
    private static final String USER = "kubernetes-csi";
    private static final String TOKEN = "token";
    // The controller renews it.
    private static final Duration LIFE = Duration.ofDays(30);

    private DriverAccess() {}

    static void publish(AdminClient admin, Entries config, Entries secret) {
        AccessClient access = new AccessClient(admin);
        config.put("ca.pem", access.authority().pem());
        List<String> valid =
                access.all().stream()
                        .filter(each -> each.role() == Role.PLATFORM && each.name().equals(USER))
                        .map(AccessView::id)
                        .toList();
        if (secret.get(TOKEN)
                .flatMap(Token::parse)
                .filter(token -> valid.contains(Trust.idOf(token.digest())))
                .isPresent()) {
            return;
        }
        // These were never published, or have been removed from the Secret.
        valid.forEach(id -> access.revoke("id", id, false));
        admin.setProject(
                PROJECT,
                new Project.QuotaChange(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()));
        TokenView created =
                access.createToken(
                        new GrantRequest(
                                Role.PLATFORM,
                                USER,
                                List.of(PROJECT),
                                List.of(),
                                OptionalLong.of(LIFE.toMillis()),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty()));
        secret.put(TOKEN, created.token());
        LOG.info("Published token {} for the CSI driver", created.id());
    }
}
