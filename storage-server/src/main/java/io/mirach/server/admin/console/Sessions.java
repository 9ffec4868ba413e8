package io.mirach.server.admin.console;

import io.javalin.http.Context;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Sha256;
import io.mirach.server.security.Logouts;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Keyring;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Gives browsers their {@link Session}s as cookies, and judges them. Every node can judge every
 * session by its state-dir alone, also after a restart and without a meta leader. Thread-safe.
 */
public final class Sessions {
    /** A cookie counts only with it. Forms, links and pages of other origins cannot send it. */
    public static final String HEADER = "Mirach-Console";

    // Without a Path, a browser takes the folder of the request: /v1, under a proxy's path too.
    private static final String ATTRIBUTES = "; Secure; HttpOnly; SameSite=Strict";
    private static final int REMEMBERED = 4096;

    private final Authenticator authenticator;
    private final Keyring keyring;
    // Digests of sessions. Checking a signature would cost more than most requests.
    private final Set<String> verified = newest(REMEMBERED);
    private final Logouts logouts;

    public Sessions(Authenticator authenticator, Logouts logouts) {
        this.logouts = logouts;
        this.authenticator = authenticator;
        this.keyring = authenticator.keyring();
    }

    private static Set<String> newest(int most) {
        Map<String, Boolean> bounded =
                new LinkedHashMap<>() {
                    @Override
                    protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
                        return size() > most;
                    }
                };
        return Collections.synchronizedSet(Collections.newSetFromMap(bounded));
    }

    /** Browsers do not keep the cookies of a host's ports apart, so each cluster has its own. */
    private Optional<String> cookieName() {
        return keyring.trust().map(trust -> "mirach-" + trust.clusterId());
    }

    /** What a request of the console's scripts shows; it is yet to be judged. */
    public Optional<Session> shown(Context request) {
        return request.header(HEADER) == null
                ? Optional.empty()
                : cookieName().map(request::cookie).flatMap(Session::parse);
    }

    /** The holder of its token as of now, or a stranger. */
    public Caller judge(Session session, String address) {
        Caller holder = authenticator.ofToken(session.tokenDigest(), address);
        boolean holds =
                holder.role().isUser()
                        && keyring.trust().orElseThrow().isNode(session.nodeKeyDigest())
                        && !logouts.hasEnded(session.tokenDigest(), session.rank())
                        && isSigned(session);
        return holds ? holder : Caller.stranger(address);
    }

    private boolean isSigned(Session session) {
        String digest = Sha256.ofText(session.text());
        if (!verified.contains(digest) && !session.isSigned()) {
            return false;
        }
        verified.add(digest);
        return true;
    }

    /** Answers with a new session for a user who has proven their token. */
    public void begin(Context request, Caller user) {
        Session session =
                Session.signed(keyring.trustVersion(), user.digest(), keyring.key().orElseThrow());
        request.header(
                "Set-Cookie", cookieName().orElseThrow() + "=" + session.text() + ATTRIBUTES);
    }

    /** Takes the cookie from the browser. All nodes refuse its copies too. */
    public void end(Context request) {
        shown(request)
                .filter(session -> judge(session, "").role().isUser())
                .ifPresent(this::refuseCopies);
        cookieName()
                .ifPresent(
                        name -> request.header("Set-Cookie", name + "=; Max-Age=0" + ATTRIBUTES));
    }

    void refuseCopies(Session ended) {
        keyring.trust()
                .map(trust -> trust.grants().get(ended.tokenDigest()))
                .ifPresent(
                        token ->
                                logouts.end(
                                        ended.tokenDigest(), token.expiresAtMs(), ended.rank()));
    }
}
