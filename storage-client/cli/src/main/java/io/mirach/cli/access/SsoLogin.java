package io.mirach.cli.access;

import io.mirach.admin.AdminClient;
import io.mirach.admin.sso.SsoCalls;
import io.mirach.admin.sso.SsoLoginRequest;
import io.mirach.admin.sso.SsoLoginView;
import io.mirach.admin.sso.SsoTokenRequest;
import io.mirach.admin.sso.SsoTokenView;
import io.mirach.cli.CliClock;
import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The device flow of RFC 8628. The cluster relays it, so this machine needs neither the client's
 * secret nor a way to the provider. Blocks.
 */
@NullMarked
record SsoLogin(AdminClient cluster, CliClock clock, PrintWriter err) {
    private static final Duration SLOWER = Duration.ofSeconds(5);

    /** The answer has a token. */
    SsoTokenView run() throws InterruptedException {
        SsoLoginView begun =
                cluster.calls()
                        .one(
                                SsoCalls.begin(new SsoLoginRequest(Optional.empty())),
                                SsoLoginView.class);
        SsoLoginView.Device device = begun.device().orElseThrow();
        tell("Open this page in a browser, and log in: " + begun.url());
        tell("If the page asks for a code or shows one, yours is " + device.userCode());
        var request = new SsoTokenRequest(begun.verifier(), device.deviceCode(), Optional.empty());
        Duration pause = Duration.ofMillis(device.intervalMs());
        long beganNanos = clock.nanoTime();
        String trouble = "";
        while (Duration.ofNanos(clock.nanoTime() - beganNanos).toMillis() < device.validForMs()) {
            clock.pause(pause);
            try {
                SsoTokenView outcome =
                        cluster.calls().one(SsoCalls.finish(request), SsoTokenView.class);
                if (outcome.token().isPresent()) {
                    return outcome;
                }
                pause = outcome.slowDown() ? pause.plus(SLOWER) : pause;
            } catch (MirachException e) {
                // The user may be halfway through, so an election must not end the login.
                if (e.code().handling() == ErrorCode.Handling.FAIL
                        && e.code() != ErrorCode.SSO_FAILED) {
                    throw e;
                }
                if (!trouble.equals(e.getMessage())) {
                    trouble = String.valueOf(e.getMessage());
                    tell("still trying: " + trouble);
                }
            }
        }
        throw new MirachException(ErrorCode.UNAUTHENTICATED, "the code has expired")
                .withRemedy("run this command again");
    }

    private void tell(String line) {
        err.println(Printable.line(line));
        err.flush();
    }
}
