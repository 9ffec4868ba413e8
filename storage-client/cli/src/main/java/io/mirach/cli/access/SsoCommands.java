package io.mirach.cli.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.sso.SetSsoRequest;
import io.mirach.admin.sso.SsoCalls;
import io.mirach.admin.sso.SsoView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.config.ConfigText;
import io.mirach.model.Printable;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.SsoRule;
import io.mirach.model.trust.SsoSettings;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Pem;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirach sso}. */
@NullMarked
@Command(
        name = "sso",
        description = {
            "Configure single sign-on with an OpenID Connect provider.",
            "See docs/single-sign-on.md."
        },
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {SsoCommands.Set.class, SsoCommands.Show.class, SsoCommands.Remove.class})
final class SsoCommands {
    @Command(
            name = "set",
            description = {
                "Let the provider's users log in, with roles by their groups.",
                "This replaces all earlier settings. A change logs out everyone who has logged in"
                        + " by single sign-on."
            },
            footer = {
                "",
                "Example:",
                "  mirach sso set --issuer https://id.example.com/realms/ops --client-id mirach \\",
                "      --client-secret-file secret --acr gold --map storage-admins=admin \\",
                "      --map web-team=project-user:web"
            })
    static final class Set extends ChangeCommand {
        // The name of a group in LDAP has '=' too.
        private static final Pattern RULE = Pattern.compile("(.+)=([^=:]+)(?::([^=]+))?");

        @Option(
                names = "--issuer",
                required = true,
                paramLabel = "URL",
                description = "The provider's issuer, exactly as its ID tokens have it.")
        String issuer = "";

        @Option(
                names = "--client-id",
                required = true,
                paramLabel = "ID",
                description = "This cluster's client at the provider.")
        String clientId = "";

        @Option(
                names = "--client-secret-file",
                paramLabel = "FILE",
                description = "A file with the client's secret. A public client has none.")
        Optional<Path> secretFile = Optional.empty();

        @Option(
                names = "--ca-file",
                paramLabel = "FILE",
                description = "The provider's CA in PEM. Default: the nodes' system CAs.")
        Optional<Path> caFile = Optional.empty();

        @Option(
                names = "--map",
                required = true,
                paramLabel = "GROUP=ROLE[:PROJECT]",
                description =
                        "Give a group's members a role. Repeat it for each group; the first match"
                                + " applies.")
        List<String> rules = new ArrayList<>();

        @Option(
                names = "--acr",
                split = ",",
                paramLabel = "VALUE",
                description = "Require a second factor: the claim acr must be one of these.")
        List<String> acr = new ArrayList<>();

        @Option(
                names = "--amr",
                split = ",",
                paramLabel = "METHOD",
                description = "Require a second factor: the claim amr must have one of these.")
        List<String> amr = new ArrayList<>();

        @Option(
                names = "--scope",
                split = ",",
                defaultValue = "profile",
                paramLabel = "SCOPE",
                description = "The scopes to request besides openid. Default: ${DEFAULT-VALUE}.")
        List<String> scopes = new ArrayList<>();

        @Option(
                names = "--name-claim",
                defaultValue = SsoSettings.NAME_CLAIM,
                paramLabel = "CLAIM",
                description = "The claim with the user's name. Default: ${DEFAULT-VALUE}.")
        String nameClaim = "";

        @Option(
                names = "--groups-claim",
                defaultValue = SsoSettings.GROUPS_CLAIM,
                paramLabel = "CLAIM",
                description = "The claim with the user's groups. Default: ${DEFAULT-VALUE}.")
        String groupsClaim = "";

        // A pipe can be read only once.
        private Optional<SetSsoRequest> request = Optional.empty();

        private SetSsoRequest request() {
            if (request.isEmpty()) {
                try {
                    request =
                            Optional.of(
                                    new SetSsoRequest(settings(), secretFile.map(this::secret)));
                } catch (IllegalArgumentException e) {
                    throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
                }
            }
            return request.orElseThrow();
        }

        private SsoSettings settings() {
            return new SsoSettings(
                    issuer,
                    clientId,
                    // Only the certificates: the file may also hold a private key.
                    caFile.map(file -> Pem.of(ClusterChoice.certificatesIn(file))),
                    scopes,
                    nameClaim,
                    groupsClaim,
                    acr,
                    amr,
                    rules.stream().map(Set::rule).toList());
        }

        private String secret(Path file) {
            return api.curl ? "SECRET" : ConfigText.read(file).strip();
        }

        private static SsoRule rule(String text) {
            Matcher parts = RULE.matcher(text);
            if (!parts.matches()) {
                throw new IllegalArgumentException(
                        "--map takes GROUP=ROLE or GROUP=ROLE:PROJECT, not '" + text + "'");
            }
            Role role =
                    Arrays.stream(Role.values())
                            .filter(each -> each.word().equalsIgnoreCase(parts.group(2)))
                            .findFirst()
                            .orElseThrow(
                                    () ->
                                            new IllegalArgumentException(
                                                    "--map: '%s' is no role; see docs/security.md"
                                                            .formatted(parts.group(2))));
            return new SsoRule(parts.group(1), role, Optional.ofNullable(parts.group(3)));
        }

        @Override
        protected List<AdminCall> requests() {
            return List.of(SsoCalls.set(request()));
        }

        @Override
        protected String check(AdminClient client) {
            return "let users log in at " + request();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            print(client.calls().one(SsoCalls.set(request()), SsoView.class), out);
            if (acr.isEmpty() && amr.isEmpty()) {
                progress().tell("warning: without --acr or --amr, a password may be enough");
            }
        }
    }

    @Command(
            name = "show",
            description = "Show the settings of single sign-on, without the client's secret.",
            footer = {"", "Example:", "  mirach sso show"})
    static final class Show extends ReadCommand<SsoView> {
        @Override
        protected AdminCall request() {
            return SsoCalls.show();
        }

        @Override
        protected SsoView fetch(AdminClient client) {
            return client.calls().one(request(), SsoView.class);
        }

        @Override
        protected void print(SsoView view, PrintWriter out) {
            SsoCommands.print(view, out);
        }
    }

    @Command(
            name = "rm",
            description = "Turn single sign-on off, and log out everyone who has used it.",
            footer = {"", "Example:", "  mirach sso rm"})
    static final class Remove extends ChangeCommand {
        @Override
        protected List<AdminCall> requests() {
            return List.of(SsoCalls.remove());
        }

        @Override
        protected String check(AdminClient client) {
            return "turn single sign-on off, and revoke its tokens";
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            client.calls().call(SsoCalls.remove());
            out.println("single sign-on is off");
        }
    }

    private static void print(SsoView view, PrintWriter out) {
        if (view.settings().isEmpty()) {
            out.println("single sign-on is off");
            return;
        }
        SsoSettings settings = view.settings().get();
        line("issuer", settings.issuer(), out);
        line(
                "client",
                settings.clientId() + (view.hasClientSecret() ? ", with a secret" : ", public"),
                out);
        line("CA", settings.caPem().map(SsoCommands::subjects).orElse("the system's"), out);
        line("scopes", ("openid " + String.join(" ", settings.scopes())).strip(), out);
        line("name claim", settings.nameClaim(), out);
        line("groups claim", settings.groupsClaim(), out);
        line("required acr", anyOf(settings.acr()), out);
        line("required amr", anyOf(settings.amr()), out);
        out.println();
        Table table = new Table("GROUP", "ROLE", "PROJECT");
        settings.rules()
                .forEach(
                        rule ->
                                table.row(
                                        rule.group(),
                                        rule.role().word(),
                                        rule.project().orElse("")));
        table.print(out, "");
    }

    private static String anyOf(List<String> values) {
        return values.isEmpty() ? "none" : String.join(" or ", values);
    }

    private static String subjects(String pem) {
        return Pem.certificates(pem).stream()
                .map(each -> each.getSubjectX500Principal().getName())
                .collect(Collectors.joining("; "));
    }

    private static void line(String label, String value, PrintWriter out) {
        out.println(Printable.line("%-14s%s".formatted(label, value)));
    }
}
