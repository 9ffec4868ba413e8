package io.mirach.cli.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.access.AccessCalls;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.AccessView;
import io.mirach.admin.access.AuthorityView;
import io.mirach.admin.access.RotateRequest;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Wording;
import io.mirach.config.ConfigText;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirach ca}. */
@Command(
        name = "ca",
        description = {
            "Show and rotate the cluster's certificate authority.",
            "The CA signs the certificates that nodes present to the CLI, curl" + " and Prometheus."
        },
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {AuthorityCommands.Show.class, AuthorityCommands.Rotate.class})
final class AuthorityCommands {
    @Command(
            name = "show",
            description = "Show the CA.",
            footer = {"", "Example:", "  mirach ca show --pem >ca.pem"})
    static final class Show extends ReadCommand<AuthorityView> {
        @Option(names = "--pem", description = "Print the CA certificates in PEM, for API clients.")
        boolean pem;

        @Override
        protected AdminCall request() {
            return AdminCall.get(Routes.CA);
        }

        @Override
        protected AuthorityView fetch(AdminClient client) {
            return new AccessClient(client).authority();
        }

        @Override
        protected void print(AuthorityView authority, PrintWriter out) {
            if (pem) {
                out.print(authority.pem());
                return;
            }
            out.println("subject  " + authority.subject());
            out.println("sha256   " + authority.sha256());
            out.println("until    " + Wording.moment(authority.expiresAtMs()));
        }
    }

    @Command(
            name = "rotate",
            description = {
                "Replace the CA without downtime.",
                "If the cluster generates the new CA, the old CA cross-signs it for"
                        + " 90 days. Distribute the new certificate to your clients within that"
                        + " time."
            },
            footer = {
                "",
                "Examples:",
                "  mirach ca rotate",
                "  mirach ca rotate --ca-cert chain.pem --ca-key key.pem"
            })
    static final class Rotate extends ChangeCommand {
        private static final Duration LIMIT = Duration.ofSeconds(30);

        @Option(
                names = "--ca-cert",
                paramLabel = "FILE",
                description =
                        "An issuing CA certificate from your own PKI, followed by its chain up to"
                                + " the root, in PEM.")
        Optional<Path> certificates = Optional.empty();

        @Option(
                names = "--ca-key",
                paramLabel = "FILE",
                description = "The issuing CA's private key, in PEM and without a password.")
        Optional<Path> key = Optional.empty();

        private RotateRequest body() {
            if (certificates.isPresent() != key.isPresent()) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT, "--ca-cert and --ca-key go together");
            }
            return new RotateRequest(certificates.map(ConfigText::read), key.map(ConfigText::read));
        }

        @Override
        protected List<AdminCall> requests() {
            if (api.curl && key.isPresent()) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        "--curl would put the CA's key on a command line");
            }
            return List.of(AccessCalls.rotate(body()));
        }

        @Override
        protected String check(AdminClient client) {
            return "replace the CA " + new AccessClient(client).authority().subject();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            AuthorityView before = new AccessClient(client).authority();
            AuthorityView next = new AccessClient(client).rotate(body());
            out.println("the CA is " + next.subject() + " now");
            out.println("sha256 " + next.sha256());
            next.warnings().forEach(warning -> out.println("warning: " + warning));
            ClusterChoice choice = api.choice();
            if (choice.usesLogin()) {
                // Both, until the nodes have their new certificates.
                choice.login().trust(next.pem() + before.pem());
            } else if (key.isPresent()) {
                return;
            }
            AccessClient access = new AccessClient(choice.client());
            List<AccessView> late =
                    progress()
                            .watch(
                                    () ->
                                            access.all().stream()
                                                    .filter(AccessView::outdated)
                                                    .filter(each -> each.role() != Role.CLIENT)
                                                    .toList(),
                                    List::isEmpty,
                                    left -> "certificates to be renewed: " + left.size(),
                                    LIMIT);
            late.forEach(
                    each ->
                            out.println(
                                    each.role().word()
                                            + " "
                                            + each.name()
                                            + " gets its certificate when it is back"));
            access.all().stream()
                    .filter(each -> each.role() == Role.CLIENT)
                    .forEach(
                            each ->
                                    out.println(
                                            "client "
                                                    + each.name()
                                                    + " needs 'mirach gateway client-cert' again"));
            if (choice.usesLogin()) {
                choice.login().trust(next.pem());
            }
        }
    }
}
