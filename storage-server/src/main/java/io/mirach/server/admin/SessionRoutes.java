package io.mirach.server.admin;

import io.javalin.http.Context;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.Routes;
import io.mirach.admin.access.LoginLinkView;
import io.mirach.admin.access.SessionRequest;
import io.mirach.admin.access.SessionView;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.console.LoginLinks;
import io.mirach.server.admin.console.Sessions;
import io.mirach.server.admin.http.ApiCallers;
import io.mirach.server.admin.http.LeaderForwarding;
import java.io.IOException;
import java.util.Optional;

/** The routes by which a browser logs in and out. None needs the meta leader. */
final class SessionRoutes {
    private SessionRoutes() {}

    static void add(ApiRoutes routes) {
        routes.get(Routes.SESSION, Permission.PUBLIC)
                .named("getSession", "Show who the caller is, and what they may do")
                .answersHere(
                        SessionView.class,
                        (node, request) -> node.callers().viewOf(ApiCallers.of(request)));
        routes.post(Routes.SESSION, Permission.PUBLIC)
                .named("createSession", "Log a browser in")
                .details(
                        "The answer sets a cookie. It ends with the token, and counts only with the header `"
                                + Sessions.HEADER
                                + "`.")
                .strangersBody(SessionRequest.class)
                .answersOrPassesOn(SessionView.class, SessionRoutes::logIn);
        routes.delete(Routes.SESSION, Permission.PUBLIC)
                .named("deleteSession", "Log a browser out")
                .details("The token stays valid.")
                .doesHere((node, request) -> node.callers().logOut(request));
        routes.post(Routes.SESSION_LINKS, Permission.OPEN_CONSOLE)
                .named("createLoginLink", "Make a code that logs one browser in as the caller")
                .answersHere(LoginLinkView.class, SessionRoutes::link);
    }

    private static LoginLinkView link(ThisNode node, Context request) {
        // Else a session could make another, and outlast its logout.
        if (request.header(Sessions.HEADER) != null) {
            throw new MirachException(ErrorCode.FORBIDDEN, "a link takes a token, not a session")
                    .withRemedy("mirach console");
        }
        Caller user = ApiCallers.of(request);
        String code = node.links().make(user.digest());
        node.callers().served(request, user);
        return new LoginLinkView(code, LoginLinks.LIFE.toMillis());
    }

    private static Optional<SessionView> logIn(
            ThisNode node, Context request, SessionRequest login) {
        ApiCallers.requirePrivacy(request);
        Optional<NodeSummary> maker = login.code().flatMap(code -> otherMaker(node, code));
        if (maker.isPresent() && request.header(LeaderForwarding.HOP_HEADER) == null) {
            passOn(node, request, maker.get());
            return Optional.empty();
        }
        Caller user =
                login.code()
                        .map(code -> ofLink(node, request, code))
                        .orElseGet(() -> ofToken(node, request, login.token().orElseThrow()));
        node.callers().logIn(request, user);
        return Optional.of(node.callers().viewOf(user));
    }

    /** A proxy may bring a link to any node. */
    private static Optional<NodeSummary> otherMaker(ThisNode node, String code) {
        return node.links()
                .otherMaker(code)
                .flatMap(
                        name ->
                                node.member().admin().cluster().nodes().stream()
                                        .filter(each -> each.name().equals(name))
                                        .findFirst());
    }

    private static void passOn(ThisNode node, Context request, NodeSummary maker) {
        try {
            node.member().forwarding().passTo(maker.httpAddress(), request);
        } catch (IOException e) {
            throw linkRefused("the node that has made this link does not answer");
        }
    }

    private static Caller ofLink(ThisNode node, Context request, String code) {
        return node.links()
                .redeem(code)
                .map(digest -> node.callers().ofProvenToken(request, digest))
                .filter(holder -> holder.role().isUser())
                .orElseThrow(() -> linkRefused("this link has been used, or has expired"));
    }

    private static MirachException linkRefused(String why) {
        return new MirachException(ErrorCode.UNAUTHENTICATED, why)
                .withRemedy("get a new one by 'mirach console'");
    }

    private static Caller ofToken(ThisNode node, Context request, String token) {
        Caller holder = node.callers().ofToken(request, token, ApiCallers.of(request).address());
        if (!holder.role().isUser()) {
            throw new MirachException(
                            ErrorCode.UNAUTHENTICATED, "this token is unknown, expired or revoked")
                    .withRemedy(
                            "paste a whole token, which begins with mirach_; or get a link by 'mirach console'");
        }
        return holder;
    }
}
