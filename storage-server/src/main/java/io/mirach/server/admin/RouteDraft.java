package io.mirach.server.admin;

import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import io.javalin.http.HttpStatus;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.HttpMessages;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Route;
import io.mirach.server.admin.http.Route.Output;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A route while it is declared. The method that takes its handler adds it to the table, and has the
 * compiler check the type of its answer. The meta leader answers, unless that method says "here".
 */
final class RouteDraft {
    /** Makes an answer, from the {@link ClusterAdmin} or from {@link ThisNode}. */
    interface View<S, T> {
        T of(S source, Context request) throws InterruptedException;
    }

    /** The same without a result. */
    interface Order<S> {
        void carryOut(S source, Context request) throws InterruptedException;
    }

    private final ApiRoutes routes;
    private final HandlerType method;
    private final String path;
    private final Permission permission;
    private final List<Parameter> parameters = new ArrayList<>();
    private final Map<Parameter, Permission> guarded = new EnumMap<>(Parameter.class);
    private String id = "";
    private String summary = "";
    private String details = "";
    private Optional<Class<?>> body = Optional.empty();
    private boolean repeatable;
    private boolean destroys;
    private Optional<DryRuns.Checks> checks = Optional.empty();
    private Order<ThisNode> first = (node, request) -> {};

    RouteDraft(ApiRoutes routes, HandlerType method, String path, Permission permission) {
        this.routes = routes;
        this.method = method;
        this.path = path;
        this.permission = permission;
    }

    /** See {@link Route.Name}. */
    RouteDraft named(String id, String summary) {
        this.id = id;
        this.summary = summary;
        return this;
    }

    RouteDraft details(String sentences) {
        details = sentences;
        return this;
    }

    RouteDraft takes(Parameter... more) {
        parameters.addAll(List.of(more));
        return this;
    }

    /** A boolean for which the leader asks a further permission. */
    RouteDraft takes(Parameter flag, Permission further) {
        guarded.put(flag, further);
        return takes(flag);
    }

    RouteDraft paged() {
        return takes(Parameter.LIMIT, Parameter.AFTER);
    }

    /** A check by the node that is asked, before the meta leader gets the request. */
    RouteDraft first(Order<ThisNode> check) {
        first = check;
        return this;
    }

    /** What a dry run does instead of a handler that runs on this node. */
    void dryRunHere(Order<ThisNode> check) {
        checks = Optional.of(new DryRuns.Checks(check, Optional.empty()));
    }

    <B> BodyDraft<B> body(Class<B> type) {
        return body(type, request -> HttpMessages.body(type));
    }

    /** See {@link HttpMessages#optionalBody}. */
    <B> BodyDraft<B> optionalBody(Class<B> type) {
        return body(type, request -> HttpMessages.optionalBody(type));
    }

    /** See {@link HttpMessages#strangersBody}. */
    <B> BodyDraft<B> strangersBody(Class<B> type) {
        return body(type, request -> HttpMessages.strangersBody(request, type));
    }

    private <B> BodyDraft<B> body(Class<B> type, Function<Context, B> reader) {
        body = Optional.of(type);
        return new BodyDraft<>(this, reader);
    }

    /** It heeds an Idempotency-Key. */
    RouteDraft repeatable() {
        repeatable = true;
        return this;
    }

    /** It can destroy data, and so is refused unless its query is understood. */
    RouteDraft destroys() {
        destroys = true;
        return this;
    }

    <T> void answers(Class<T> type, View<ClusterAdmin, T> view) {
        onLeader(new Output.One(type), answering(view), view::of);
    }

    <T> void lists(Class<T> type, View<ClusterAdmin, List<T>> view) {
        onLeader(new Output.Many(type), answering(view), view::of);
    }

    /** A list that may be larger than the heap. */
    <T> void streams(Class<T> type, View<ClusterAdmin, Stream<T>> view) {
        onLeader(new Output.Many(type), answering(view), view::of);
    }

    void does(Order<ClusterAdmin> order) {
        onLeader(new Output.None(), obeying(order), order);
    }

    <T> void answersHere(Class<T> type, View<ThisNode, T> view) {
        add(new Output.One(type), answering(view));
    }

    /** The view is empty if the handler has had another node answer. */
    <T> void answersOrPassesOn(Class<T> type, View<ThisNode, Optional<T>> view) {
        add(
                new Output.One(type),
                (node, request) ->
                        view.of(node, request)
                                .ifPresent(answer -> HttpMessages.answer(request, answer)));
    }

    void doesHere(Order<ThisNode> order) {
        add(new Output.None(), obeying(order));
    }

    void writesHere(String mediaType, Order<ThisNode> writer) {
        add(new Output.Raw(mediaType), writer);
    }

    /** Answers with what this node has to say; if that is nothing, the leader answers. */
    <T> void answersHereOrOnLeader(
            Class<T> type, View<ThisNode, Optional<T>> own, View<ClusterAdmin, T> view) {
        add(
                new Output.One(type),
                (node, request) -> {
                    Optional<T> answer = own.of(node, request);
                    if (answer.isPresent()) {
                        HttpMessages.answer(request, answer.get());
                    } else {
                        node.onLeader(request, answering(view));
                    }
                });
    }

    private static <S> Order<S> answering(View<S, ?> view) {
        return (source, request) -> HttpMessages.answer(request, view.of(source, request));
    }

    private static <S> Order<S> obeying(Order<S> order) {
        return (source, request) -> {
            // First, since an order that forwards the request sets the leader's status.
            request.status(HttpStatus.NO_CONTENT);
            order.carryOut(source, request);
        };
    }

    private void onLeader(
            Output output, Order<ClusterAdmin> handler, Order<ClusterAdmin> withoutAnswer) {
        // Backup workers report to the dispatcher, which writes to the log by itself.
        if (!method.equals(HandlerType.GET) && !routes.isBetweenNodes()) {
            checks = Optional.of(new DryRuns.Checks(first, Optional.of(withoutAnswer)));
        }
        add(
                output,
                (node, request) -> {
                    first.carryOut(node, request);
                    node.onLeader(request, handler);
                });
    }

    private void add(Output output, Order<ThisNode> handler) {
        var name = new Route.Name(routes.subject(), id, summary, details);
        var input =
                new Route.Input(
                        List.copyOf(parameters), Map.copyOf(guarded), body, repeatable, destroys);
        routes.add(new Route(method, path, permission, name, input, output), handler, checks);
    }
}
