package io.mirach.cli.access;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.sso.SsoTokenView;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.Login;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.Secrets;
import io.mirach.cli.Wording;
import io.mirach.command.ExitCode;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Token;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach login} and {@code mirach logout}. */
final class LoginCommands {
    private LoginCommands() {}

    private static ClusterChoice choice(CommandSpec spec) {
        return new ClusterChoice(MirachCommand.contextOf(spec), Optional.empty());
    }

    @Command(
            name = "login",
            description = {
                "Log in to a cluster with a one-time login code, or by single sign-on.",
                "The token, the CA certificate and the nodes' addresses are saved in"
                        + " ~/.config/mirach/login, or at the path in MIRACH_LOGIN."
            },
            footer = {
                "",
                "Examples:",
                "  mirach login",
                "  mirach login --sso --endpoint node1:7480 --ca-file ca.pem",
                "  mirach login --sso"
            })
    static final class LogIn implements Callable<Integer> {
        @Spec CommandSpec spec;

        @Parameters(
                paramLabel = "CODE",
                arity = "0..1",
                description =
                        "The login code from 'mirach user add'. Default: ask for it, or read standard input.")
        Optional<String> text = Optional.empty();

        @Option(
                names = "--sso",
                description = "Log in at the cluster's identity provider, for one hour.")
        boolean sso;

        @Option(
                names = "--endpoint",
                paramLabel = "NODES",
                description =
                        "With --sso: the nodes' HTTP addresses, HOST:PORT[,HOST:PORT...]."
                                + " Default: MIRACH_ENDPOINT, else those of the saved login.")
        Optional<String> endpoint = Optional.empty();

        @Option(
                names = "--ca-file",
                paramLabel = "FILE",
                description =
                        "With --sso: the cluster's CA, from 'mirach ca show --pem'. Default:"
                                + " MIRACH_CA, else that of the saved login.")
        Optional<Path> caFile = Optional.empty();

        private JoinView withCode(Login login) {
            JoinCode code =
                    JoinCode.parse("user", text.orElseGet(() -> Secrets.ask(spec, "login code")));
            login.requireWritable();
            String secret = Token.newSecret();
            JoinView joined =
                    AccessClient.of(code)
                            .join(
                                    new JoinRequest(
                                            code.secret(),
                                            "",
                                            Sha256.ofText(secret),
                                            List.of(),
                                            Optional.empty()));
            login.keep(
                    joined.endpoints(),
                    joined.trust(),
                    new Token(joined.trust().version(), secret));
            return joined;
        }

        private JoinView bySso(Login login) throws InterruptedException {
            CliContext context = MirachCommand.contextOf(spec);
            AdminClient cluster = new ClusterChoice(context, endpoint).clientToLogIn(caFile);
            login.requireWritable();
            SsoTokenView outcome =
                    new SsoLogin(cluster, context.clock(), spec.commandLine().getErr()).run();
            JoinView joined = outcome.access().orElseThrow();
            login.keep(
                    joined.endpoints(),
                    joined.trust(),
                    outcome.token().flatMap(Token::parse).orElseThrow());
            return joined;
        }

        @Override
        public Integer call() throws InterruptedException {
            if (sso ? text.isPresent() : endpoint.isPresent() || caFile.isPresent()) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                "give either a login code, or --sso and its options")
                        .withRemedy("see 'mirach login --help'");
            }
            Login login = choice(spec).login();
            JoinView joined = sso ? bySso(login) : withCode(login);
            Grant grant = joined.grant();
            PrintWriter out = spec.commandLine().getOut();
            out.println(
                    grant.name()
                            + " is logged in as "
                            + grant.role().word()
                            + grant.projects().stream()
                                    .map(project -> " of " + project)
                                    .collect(Collectors.joining())
                            + ", until "
                            + Wording.moment(grant.expiresAtMs()));
            out.flush();
            return ExitCode.OK.number();
        }
    }

    @Command(
            name = "logout",
            description = "Revoke the saved login's token and delete the login.",
            footer = {"", "Example:", "  mirach logout"})
    static final class LogOut implements Callable<Integer> {
        @Spec CommandSpec spec;

        @Override
        public Integer call() {
            Login login = choice(spec).login();
            PrintWriter out = spec.commandLine().getOut();
            if (login.endpoints().isEmpty()) {
                out.println("nobody is logged in");
            } else {
                revoke(login);
                login.delete();
                out.println("logged out");
            }
            out.flush();
            return ExitCode.OK.number();
        }

        private void revoke(Login login) {
            try {
                new AccessClient(choice(spec).clientOfLogin()).logOut();
            } catch (MirachException e) {
                // One that has ended needs no revoking.
                if (e.code() != ErrorCode.UNAUTHENTICATED) {
                    throw e.withRemedy(
                            "the token is not revoked; to forget it all the same, delete "
                                    + login.folder());
                }
            }
        }
    }
}
