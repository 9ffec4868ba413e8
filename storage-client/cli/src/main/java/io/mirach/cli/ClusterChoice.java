package io.mirach.cli;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.config.ConfigText;
import io.mirach.model.ShellWord;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import io.mirach.tls.Pem;
import io.mirach.tls.Token;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Which cluster a command means, and as whom it calls. The first of these names the cluster: the
 * option, {@code MIRACH_ENDPOINT}, the dev cluster, the login, this node's admin socket.
 */
public final class ClusterChoice {
    static final String LOGIN_VARIABLE = "MIRACH_LOGIN";
    private static final String TOKEN_VARIABLE = "MIRACH_TOKEN";
    private static final String AUTHORITY_VARIABLE = "MIRACH_CA";
    private static final String SOCKET_PREFIX = "unix:";
    private static final Path USUAL_SOCKET = Path.of("/var/lib/mirach/node/admin.sock");

    private final CliContext context;
    private final Optional<String> named;

    /**
     * @param option as {@code --endpoint} gives it
     */
    public ClusterChoice(CliContext context, Optional<String> option) {
        this.context = context;
        this.named = option.or(() -> variable(CliContext.ENDPOINT_VARIABLE));
    }

    private Optional<String> variable(String name) {
        return Optional.ofNullable(context.environment().get(name))
                .map(String::strip)
                .filter(text -> !text.isEmpty());
    }

    /** {@code $MIRACH_LOGIN}, else {@code ${XDG_CONFIG_HOME:-~/.config}/mirach/login}. */
    public Login login() {
        return new Login(
                variable(LOGIN_VARIABLE)
                        .map(Path::of)
                        .orElseGet(
                                () ->
                                        variable("XDG_CONFIG_HOME")
                                                .map(Path::of)
                                                .orElse(context.home().resolve(".config"))
                                                .resolve("mirach")
                                                .resolve("login")));
    }

    /** The admin socket that is named, else the one where the packages have it. */
    public ClusterChoice ofThisNode() {
        return new ClusterChoice(context, Optional.of(SOCKET_PREFIX + socket()));
    }

    /** The admin socket of the node on this machine; it need not exist. */
    public Path socket() {
        return named.filter(ClusterChoice::namesSocket)
                .map(text -> Path.of(text.substring(SOCKET_PREFIX.length())))
                .orElse(USUAL_SOCKET);
    }

    /** Whether ports of nodes are named, by the option, the variable or a dev cluster. */
    private boolean namesPorts() {
        return named.map(text -> !namesSocket(text)).orElseGet(() -> Files.exists(devEndpoints()));
    }

    /** Whether an admin socket is named, or no port is and this machine has a node's state-dir. */
    public boolean meansThisNode() {
        return !namesPorts() && (named.isPresent() || Files.exists(USUAL_SOCKET.getParent()));
    }

    /** A host may be named unix, too. */
    private static boolean namesSocket(String text) {
        return text.startsWith(SOCKET_PREFIX) && !text.matches(SOCKET_PREFIX + "\\d+\\s*(,.*)?");
    }

    private Path devEndpoints() {
        return context.devFolder().resolve("endpoint");
    }

    public boolean isSocket() {
        return !namesPorts()
                && (named.isPresent()
                        || (login().endpoints().isEmpty()
                                && Files.exists(USUAL_SOCKET.getParent())));
    }

    /** Fails with INVALID_CONFIG if there is no cluster to ask. */
    public AdminClient client() {
        return isSocket()
                ? AdminClient.ofSocket(socket())
                : new AdminClient(endpoints(), credentials());
    }

    /** Fails with UNAUTHENTICATED for an admin socket. */
    public List<HttpEndpoint> endpoints() {
        if (isSocket()) {
            return AdminClient.ofSocket(socket()).endpoints();
        }
        if (named.isPresent()) {
            return HttpEndpoint.parseList(named.get());
        }
        if (namesPorts()) {
            return HttpEndpoint.parseList(ConfigText.read(devEndpoints()));
        }
        List<HttpEndpoint> kept = login().endpoints();
        if (kept.isEmpty()) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "no endpoint is given, and no dev cluster runs in "
                                    + context.devFolder())
                    .withRemedy(
                            "give --endpoint HOST:PORT, set MIRACH_ENDPOINT, log in by 'mirach login', or start a dev cluster with 'mirach dev'");
        }
        return kept;
    }

    /** A login counts for its own cluster, so that the same shell can ask an open one. */
    public boolean usesLogin() {
        return variable(TOKEN_VARIABLE).isEmpty()
                && !isSocket()
                && (variable(LOGIN_VARIABLE).isPresent()
                        ? !login().endpoints().isEmpty()
                        : !Collections.disjoint(login().endpoints(), endpoints()));
    }

    /** Of the login, whatever else is named. */
    public AdminClient clientOfLogin() {
        return new AdminClient(login().endpoints(), credentialsOfLogin());
    }

    /**
     * For single sign-on: it shows no token. The saved login, even an expired one, supplies what is
     * not named.
     */
    public AdminClient clientToLogIn(Optional<Path> caFile) {
        List<HttpEndpoint> saved = login().endpoints();
        Optional<Path> authority = caFile.or(() -> variable(AUTHORITY_VARIABLE).map(Path::of));
        Optional<String> ports = named.filter(text -> !namesSocket(text));
        if (saved.isEmpty() && (authority.isEmpty() || ports.isEmpty())) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "the first login needs a node's address and the cluster's CA")
                    .withRemedy(
                            "mirach login --sso --endpoint HOST:PORT --ca-file FILE; an"
                                    + " administrator gets the file by 'mirach ca show --pem'");
        }
        return new AdminClient(
                ports.map(HttpEndpoint::parseList).orElse(saved),
                authority
                        .map(file -> Credentials.ofStranger(certificatesIn(file)))
                        .orElseGet(() -> credentialsOfLogin().asStranger()));
    }

    /** After each command. A login that kept a replaced CA would trust whoever stole its key. */
    void followRotation(PrintWriter err) {
        try {
            login().follow(
                            () ->
                                    new AccessClient(usesLogin() ? client() : clientOfLogin())
                                            .authority()
                                            .pem());
        } catch (MirachException e) {
            err.println("warning: the login keeps a CA that was replaced: " + e.code());
            err.flush();
        }
    }

    /** Fits the remedy to this choice. Root on a node learns how to get past a broken login. */
    MirachException explained(MirachException failure) {
        return explained(withOriginOfEndpoints(failure), USUAL_SOCKET);
    }

    /** If no address was typed, the remedy says where the unreachable ones came from. */
    private MirachException withOriginOfEndpoints(MirachException failure) {
        if (failure.code() != ErrorCode.UNREACHABLE
                || named.isPresent()
                || !failure.remedy().contains(CliContext.ENDPOINT_VARIABLE)) {
            return failure;
        }
        if (namesPorts()) {
            return failure.withRemedy(
                    "the dev cluster does not respond: start it with 'mirach dev --detach', or run"
                            + " 'mirach dev --stop' so that commands no longer use it");
        }
        return Files.exists(login().authorization())
                ? failure.withRemedy(
                        "check that the nodes of your saved login are running, and that no firewall"
                                + " blocks their HTTP port")
                : failure;
    }

    MirachException explained(MirachException failure, Path socket) {
        boolean hidesSocket =
                (failure.code() == ErrorCode.UNAUTHENTICATED
                                || failure.code() == ErrorCode.UNREACHABLE)
                        && named.isEmpty()
                        && !namesPorts()
                        && Files.exists(socket)
                        && Files.exists(login().authorization());
        if (!hidesSocket) {
            return failure;
        }
        return failure.withRemedy(
                Remedies.of(failure)
                        + ". Root on a node needs no login: run 'mirach logout', or set MIRACH_ENDPOINT="
                        + SOCKET_PREFIX
                        + socket);
    }

    private Credentials credentialsOfLogin() {
        return credentials(
                login().token(),
                login().authorization().toString(),
                login().authority(),
                login()::credentials);
    }

    private Credentials credentials() {
        if (usesLogin()) {
            return credentialsOfLogin();
        }
        return variable(TOKEN_VARIABLE)
                .map(
                        token ->
                                credentials(
                                        token,
                                        TOKEN_VARIABLE,
                                        authorityOfVariable(),
                                        Credentials::ofUser))
                .orElse(Credentials.NONE);
    }

    private Path authorityOfVariable() {
        return variable(AUTHORITY_VARIABLE)
                .map(Path::of)
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.INVALID_CONFIG,
                                                TOKEN_VARIABLE
                                                        + " is set, and "
                                                        + AUTHORITY_VARIABLE
                                                        + " is not")
                                        .withRemedy(
                                                "set it to a file with what 'mirach ca show --pem' prints"));
    }

    private static Credentials credentials(
            String text,
            String from,
            Path authority,
            BiFunction<Token, List<X509Certificate>, Credentials> maker) {
        Token token =
                Token.parse(text)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.INVALID_CONFIG,
                                                        from + " holds no token")
                                                .withRemedy("mirach login"));
        return maker.apply(token, certificatesIn(authority));
    }

    /** Fails with INVALID_CONFIG unless there is one at least. */
    public static List<X509Certificate> certificatesIn(Path authority) {
        try {
            List<X509Certificate> certificates = Pem.certificates(ConfigText.read(authority));
            if (certificates.isEmpty()) {
                throw new IllegalArgumentException("there is no certificate in PEM");
            }
            return certificates;
        } catch (IllegalArgumentException e) {
            throw new MirachException(
                    ErrorCode.INVALID_CONFIG, authority + ": " + e.getMessage(), e);
        }
    }

    /** The beginning of a curl command that calls as this does. No secret is among its words. */
    String curl() {
        if (isSocket()) {
            return "curl -sS --unix-socket " + ShellWord.quoted(socket().toString());
        }
        if (usesLogin()) {
            return "curl -sS --cacert "
                    + ShellWord.quoted(login().authority().toString())
                    + " -H "
                    + ShellWord.quoted("@" + login().authorization());
        }
        return variable(TOKEN_VARIABLE).isEmpty()
                ? "curl -sS"
                : "printf 'Authorization: Bearer %s' \"$"
                        + TOKEN_VARIABLE
                        + "\" | curl -sS --cacert \"$"
                        + AUTHORITY_VARIABLE
                        + "\" -H @-";
    }

    URI uri(String path) {
        return isSocket()
                ? URI.create("http://localhost" + path)
                : credentials().uri(endpoints().get(0), path);
    }
}
