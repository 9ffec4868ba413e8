package io.mirach.server.admin;

import io.javalin.http.Context;
import io.mirach.server.admin.http.IdempotencyKey;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A {@link RouteDraft} whose handler gets the request's body. The node that answers parses it,
 * since a node that only forwards it may run an older release.
 */
record BodyDraft<B>(RouteDraft route, Function<Context, B> reader) {
    interface View<S, B, T> {
        T of(S source, Context request, B body) throws InterruptedException;
    }

    interface KeyedView<B, T> {
        T of(ClusterAdmin admin, Context request, B body, Optional<IdempotencyKey> key);
    }

    interface Order<S, B> {
        void carryOut(S source, Context request, B body) throws InterruptedException;
    }

    BodyDraft<B> dryRunHere(Order<ThisNode, B> check) {
        route.dryRunHere(orderWithBody(check));
        return this;
    }

    <T> void answers(Class<T> type, View<ClusterAdmin, B, T> view) {
        route.answers(type, withBody(view));
    }

    <T> void lists(Class<T> type, View<ClusterAdmin, B, List<T>> view) {
        route.lists(type, withBody(view));
    }

    /** The route takes an Idempotency-Key. */
    <T> void answersOnce(Class<T> type, KeyedView<B, T> view) {
        route.repeatable().answers(type, withKey(view));
    }

    <T> void listsOnce(Class<T> type, KeyedView<B, List<T>> view) {
        route.repeatable().lists(type, withKey(view));
    }

    void does(Order<ClusterAdmin, B> order) {
        route.does(orderWithBody(order));
    }

    void doesHere(Order<ThisNode, B> order) {
        route.doesHere(orderWithBody(order));
    }

    <T> void answersHere(Class<T> type, View<ThisNode, B, T> view) {
        route.answersHere(type, withBody(view));
    }

    <T> void answersOrPassesOn(Class<T> type, View<ThisNode, B, Optional<T>> view) {
        route.answersOrPassesOn(type, withBody(view));
    }

    <T> void answersHereOrOnLeader(
            Class<T> type, View<ThisNode, B, Optional<T>> own, View<ClusterAdmin, B, T> view) {
        route.answersHereOrOnLeader(type, withBody(own), withBody(view));
    }

    private <S> RouteDraft.Order<S> orderWithBody(Order<S, B> order) {
        return (source, request) -> order.carryOut(source, request, reader.apply(request));
    }

    private <S, T> RouteDraft.View<S, T> withBody(View<S, B, T> view) {
        return (source, request) -> view.of(source, request, reader.apply(request));
    }

    private <T> RouteDraft.View<ClusterAdmin, T> withKey(KeyedView<B, T> view) {
        return withBody(
                (admin, request, body) ->
                        view.of(admin, request, body, IdempotencyKey.of(request, body)));
    }
}
