package io.mirach.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.model.ShellWord;
import io.mirach.model.trust.Role;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Where the cluster is; mixed into every command that asks it something. */
public final class ApiOptions {
    @Spec(Spec.Target.MIXEE)
    CommandSpec mixee;

    @Option(
            names = "--endpoint",
            paramLabel = "NODES",
            description =
                    "The nodes' HTTP addresses, HOST:PORT[,HOST:PORT...], tried in order;"
                            + " or unix:PATH for an admin socket. Default: the first of"
                            + " MIRACH_ENDPOINT, the dev cluster, the saved login and this node's"
                            + " admin socket.")
    Optional<String> endpoint = Optional.empty();

    @Option(
            names = "--curl",
            description = "Print the API request as a curl command instead of sending it.")
    public boolean curl;

    private Optional<AdminClient> client = Optional.empty();

    public ClusterChoice choice() {
        return new ClusterChoice(MirachCommand.contextOf(mixee), endpoint);
    }

    /** The nodes to ask. */
    public List<HttpEndpoint> endpoints() {
        return choice().endpoints();
    }

    /** A client of those nodes. */
    public AdminClient client() {
        // One for the whole command, since it remembers which endpoints are silent.
        client = client.or(() -> Optional.of(choice().client()));
        return client.orElseThrow();
    }

    /** For a command that needs the nodes' ports, which an admin socket alone does not open. */
    public TemporaryLogin login(Role role) {
        return new TemporaryLogin(choice(), role, mixee.commandLine().getErr());
    }

    /** The call as a command for a POSIX shell, against the first endpoint. */
    static String asCurl(ClusterChoice choice, AdminCall call) {
        StringBuilder command = new StringBuilder(choice.curl());
        if (!call.isRead()) {
            command.append(" -X ").append(call.method());
        }
        call.body()
                .ifPresent(
                        body ->
                                command.append(" -H 'Content-Type: application/json' -d ")
                                        .append(ShellWord.quoted(json(body))));
        return command + " " + ShellWord.quoted(choice.uri(call.path()).toString());
    }

    private static String json(Object body) {
        try {
            return Json.mapper().writeValueAsString(body);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + body, e);
        }
    }
}
