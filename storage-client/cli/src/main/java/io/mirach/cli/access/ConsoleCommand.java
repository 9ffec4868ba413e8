package io.mirach.cli.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.SessionView;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.TemporaryLogin;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.net.URI;
import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirach console}. */
@Command(
        name = "console",
        description = {
            "Print a link to the web console.",
            "If the cluster requires authentication, the link logs a browser in"
                    + " as you. Such a link works once and expires after a minute."
                    + " The session of root on a node lasts one hour."
        },
        footer = {
            "",
            "Examples:",
            "  mirach console",
            "  mirach console --url https://ops.example.com/mirach/"
        })
final class ConsoleCommand extends ReadCommand<ConsoleCommand.Link> {
    private static final Set<ErrorCode> OF_ONE_NODE =
            Set.of(ErrorCode.UNREACHABLE, ErrorCode.NOT_READY, ErrorCode.SHUTTING_DOWN);

    private static final Duration ROOT_SESSION = Duration.ofHours(1);

    record Link(String url) {}

    @Option(
            names = "--url",
            paramLabel = "URL",
            description =
                    "The console's URL behind a reverse proxy. Default: the first node that responds.")
    Optional<String> url = Optional.empty();

    @Override
    protected AdminCall request() {
        if (url.isPresent() && !url.get().matches("https?://[^\\s/?#][^\\s?#]*")) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "--url: not the address of a console: '" + url.get() + "'")
                    .withRemedy("write https://HOST[:PORT][/PATH]");
        }
        return AccessClient.LOGIN_LINK;
    }

    @Override
    protected Link fetch(AdminClient chosen) {
        // A browser's session ends with its token, so this token outlives the command. Its secret
        // does not.
        AdminClient client =
                api.choice().isSocket()
                        ? TemporaryLogin.logIn(chosen, Role.ADMIN, ROOT_SESSION)
                        : chosen;
        for (Iterator<HttpEndpoint> nodes = client.endpointsByPreference().iterator(); ; ) {
            try {
                return linkAt(client, nodes.next());
            } catch (MirachException e) {
                if (!nodes.hasNext() || !OF_ONE_NODE.contains(e.code())) {
                    throw e;
                }
            }
        }
    }

    private Link linkAt(AdminClient client, HttpEndpoint node) {
        AccessClient access = new AccessClient(client.at(node));
        URI root = client.credentials().uri(node, "/");
        SessionView caller = access.session();
        if (caller.role() == Role.ANYONE) {
            return linkTo(root, "");
        }
        Link link = linkTo(root, "#/login?code=" + access.loginLink().code());
        note(
                "This link logs a browser in as "
                        + caller.name()
                        + (api.choice().isSocket() ? ", for one hour" : "")
                        + ". It works once, and for a minute.");
        return link;
    }

    private Link linkTo(URI node, String fragment) {
        String root = url.orElseGet(node::toString);
        return new Link(root + (root.endsWith("/") ? "" : "/") + fragment);
    }

    private void note(String text) {
        PrintWriter err = spec.commandLine().getErr();
        err.println(text);
        err.flush();
    }

    @Override
    protected void print(Link link, PrintWriter out) {
        out.println(link.url());
    }
}
