package io.mirach.server.admin;

import io.javalin.http.Context;
import io.mirach.admin.sso.SetSsoRequest;
import io.mirach.admin.sso.SsoCalls;
import io.mirach.admin.sso.SsoLoginRequest;
import io.mirach.admin.sso.SsoLoginView;
import io.mirach.admin.sso.SsoOfferView;
import io.mirach.admin.sso.SsoTokenRequest;
import io.mirach.admin.sso.SsoTokenView;
import io.mirach.admin.sso.SsoView;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.ApiCallers;
import io.mirach.server.admin.sso.ProviderLink;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The admin API's routes about single sign-on. */
@NullMarked
final class SsoRoutes {
    private SsoRoutes() {}

    static void add(ApiRoutes routes) {
        ProviderLink link = new ProviderLink();
        settings(routes, link);
        logins(routes, link);
    }

    private static void settings(ApiRoutes routes, ProviderLink link) {
        routes.get(SsoCalls.SETTINGS, Permission.SEE_ACCESS)
                .named("getSso", "Show the settings of single sign-on")
                .answers(SsoView.class, (admin, request) -> admin.ssoAdmin(link).view());
        routes.post(SsoCalls.SETTINGS, Permission.GRANT)
                .named("setSso", "Let users log in at an OpenID Connect provider")
                .details(
                        "The provider must answer. A change revokes all tokens from single sign-on.")
                .body(SetSsoRequest.class)
                .answers(SsoView.class, (admin, request, body) -> admin.ssoAdmin(link).set(body));
        routes.delete(SsoCalls.SETTINGS, Permission.GRANT)
                .named("removeSso", "Turn single sign-on off, and revoke its tokens")
                .does((admin, request) -> admin.ssoAdmin(link).remove());
    }

    private static void logins(ApiRoutes routes, ProviderLink link) {
        routes.get(SsoCalls.LOGIN, Permission.PUBLIC)
                .named("getSsoOffer", "Show whether the cluster has single sign-on")
                .answers(
                        SsoOfferView.class,
                        (admin, request) ->
                                new SsoOfferView(
                                        admin.ssoAdmin(link).view().settings().isPresent()));
        routes.post(SsoCalls.LOGIN, Permission.PUBLIC)
                .named("beginSsoLogin", "Begin a login at the identity provider")
                .strangersBody(SsoLoginRequest.class)
                .answersHereOrOnLeader(
                        SsoLoginView.class,
                        (node, request, body) -> leaveToLeader(node, request),
                        (admin, request, body) -> admin.ssoAdmin(link).begin(body));
        routes.post(SsoCalls.TOKEN, Permission.PUBLIC)
                .named("finishSsoLogin", "Exchange the provider's code for a token")
                .details("The token lasts one hour, and cannot create other credentials.")
                .strangersBody(SsoTokenRequest.class)
                .answersHereOrOnLeader(
                        SsoTokenView.class,
                        (node, request, body) -> leaveToLeader(node, request),
                        (admin, request, body) ->
                                admin.ssoAdmin(link)
                                        .finish(body, name -> ApiCallers.name(request, name)));
    }

    private static <T> Optional<T> leaveToLeader(ThisNode node, Context request) {
        ApiCallers.requirePrivacy(request);
        node.callers().keepUntilAnswered(request);
        return Optional.empty();
    }
}
