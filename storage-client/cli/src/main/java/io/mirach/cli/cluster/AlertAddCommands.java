package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.alert.AddAlertRequest;
import io.mirach.admin.alert.AlertCalls;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Secrets;
import io.mirach.model.alert.AlertTarget;
import io.mirach.model.alert.MailSettings;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Pem;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirach alert add}. Others can read arguments, so no password or webhook is among them. */
@NullMarked
@Command(
        name = "add",
        description = "Add an alert target, and send a test.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {AlertAddCommands.Mail.class, AlertAddCommands.Webhook.class})
final class AlertAddCommands {
    /** What both kinds share. */
    abstract static class Add extends ChangeCommand {
        @Option(
                names = "--name",
                paramLabel = "NAME",
                description = "The alert target's name. Default: ${COMMAND-NAME}.")
        Optional<String> name = Optional.empty();

        @Option(
                names = "--heartbeat",
                paramLabel = "URL",
                arity = "0..1",
                description =
                        "An outside monitor that the cluster calls every five minutes. Only it"
                                + " can notice that the whole site is down. Without URL: ask for it, or read the next line of standard input.")
        Optional<String> heartbeat = Optional.empty();

        @Option(
                names = "--ca-file",
                paramLabel = "FILE",
                description = "Certificates in PEM to trust in addition to the nodes' system CAs.")
        Optional<Path> caFile = Optional.empty();

        @Option(names = "--replace", description = "Replace an alert target of the same name.")
        boolean replace;

        // Standard input can be read only once.
        private Optional<AddAlertRequest> request = Optional.empty();

        abstract Optional<MailSettings> mail();

        abstract Optional<String> webhookUrl();

        private Optional<String> heartbeatUrl() {
            return heartbeat.map(
                    url ->
                            url.isEmpty()
                                    ? secret(Optional.empty(), "heartbeat URL", "https://HEARTBEAT")
                                    : url);
        }

        private AddAlertRequest request() {
            if (request.isEmpty()) {
                try {
                    // Only the certificates: the file may also hold a private key.
                    Optional<String> ca = caFile.map(file -> Pem.of(Pem.certificates(read(file))));
                    AlertTarget target =
                            new AlertTarget(
                                    name.orElse(spec.name()),
                                    mail(),
                                    webhookUrl(),
                                    heartbeatUrl(),
                                    ca);
                    request = Optional.of(new AddAlertRequest(target, Optional.of(replace)));
                } catch (IllegalArgumentException e) {
                    throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
                }
            }
            return request.orElseThrow();
        }

        /**
         * @param placeholder what {@code --curl} prints instead
         */
        String secret(Optional<Path> file, String what, String placeholder) {
            if (api.curl) {
                return placeholder;
            }
            String text =
                    file.map(Add::read)
                            .orElseGet(() -> Secrets.ask(spec, what))
                            .replaceFirst("\r?\n\\z", "");
            if (text.isEmpty()) {
                throw new IllegalArgumentException(
                        "the " + what + " is empty; give it in a file, or on standard input");
            }
            return text;
        }

        private static String read(Path file) {
            try (InputStream in = Files.newInputStream(file)) {
                byte[] bytes = in.readNBytes(AlertTarget.MAX_CA_CHARS + 1);
                if (bytes.length > AlertTarget.MAX_CA_CHARS) {
                    throw new IllegalArgumentException(
                            file + " has more than " + AlertTarget.MAX_CA_CHARS + " bytes");
                }
                return new String(bytes, StandardCharsets.UTF_8);
            } catch (IOException e) {
                // Not its name: that may be the secret itself, given by mistake.
                throw new IllegalArgumentException(
                        "a file that an option names cannot be read: "
                                + e.getClass().getSimpleName());
            }
        }

        @Override
        protected List<AdminCall> requests() {
            return List.of(AlertCalls.add(request()), AlertCalls.test(request().target().name()));
        }

        @Override
        protected String check(AdminClient client) {
            return "add and test alert target " + request().target();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            client.calls().call(AlertCalls.add(request()));
            out.println("added alert target " + request().target());
            out.flush();
            AlertCommands.test(client, request().target().name(), out);
        }
    }

    @Command(
            name = "mail",
            description = {
                "Send alerts by SMTP, and send a test.",
                "With --user, the password comes from --password-file, a prompt or standard input."
            },
            footer = {
                "",
                "Examples:",
                "  mirach alert add mail --to ops@example.com --server smtp.example.com \\",
                "      --user mirach@example.com"
            })
    static final class Mail extends Add {
        private static final Pattern SERVER =
                Pattern.compile("(?:\\[(.+)]|([^:]+))(?::(\\d{1,5}))?");
        private static final int SUBMISSION_PORT = 587;
        private static final int IMPLICIT_TLS_PORT = 465;

        @Option(
                names = "--to",
                required = true,
                split = ",",
                paramLabel = "ADDRESS",
                description = "The recipients.")
        List<String> to = new ArrayList<>();

        @Option(
                names = "--server",
                required = true,
                paramLabel = "HOST[:PORT]",
                description = "The mail server. Default port: 587, or 465 with implicit TLS.")
        String server = "";

        @Option(
                names = "--tls",
                paramLabel = "starttls|implicit|none",
                description =
                        "Default: implicit on port 465, else starttls. Only a server on localhost"
                                + " may have none.")
        Optional<MailSettings.Tls> tls = Optional.empty();

        @Option(
                names = "--from",
                paramLabel = "ADDRESS",
                description =
                        "The sender. Default: the user if that is an address, else the first"
                                + " recipient.")
        Optional<String> from = Optional.empty();

        @Option(names = "--user", paramLabel = "USER", description = "The user for the login.")
        Optional<String> user = Optional.empty();

        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description = "A file with the user's password.")
        Optional<Path> passwordFile = Optional.empty();

        @Override
        Optional<MailSettings> mail() {
            Matcher parts = SERVER.matcher(server);
            if (!parts.matches()) {
                throw new IllegalArgumentException("--server takes HOST or HOST:PORT");
            }
            if (passwordFile.isPresent() && user.isEmpty()) {
                throw new IllegalArgumentException("--password-file needs --user");
            }
            int usualPort =
                    tls.equals(Optional.of(MailSettings.Tls.IMPLICIT))
                            ? IMPLICIT_TLS_PORT
                            : SUBMISSION_PORT;
            int port = parts.group(3) == null ? usualPort : Integer.parseInt(parts.group(3));
            return Optional.of(
                    new MailSettings(
                            parts.group(parts.group(1) == null ? 2 : 1),
                            port,
                            tls.orElse(
                                    port == IMPLICIT_TLS_PORT
                                            ? MailSettings.Tls.IMPLICIT
                                            : MailSettings.Tls.STARTTLS),
                            from.or(() -> user.filter(login -> login.contains("@")))
                                    .or(() -> to.stream().findFirst())
                                    .orElse(""),
                            to,
                            user,
                            user.map(any -> secret(passwordFile, "password", "PASSWORD"))));
        }

        @Override
        Optional<String> webhookUrl() {
            return Optional.empty();
        }
    }

    @Command(
            name = "webhook",
            description = {
                "Post alerts as JSON to a URL, and send a test.",
                "The URL is a secret. It comes from --url-file, a prompt or standard input."
            },
            footer = {
                "",
                "Examples:",
                "  mirach alert add webhook --name chat --url-file hook.url"
            })
    static final class Webhook extends Add {
        @Option(
                names = "--url-file",
                paramLabel = "FILE",
                description = "A file with the URL. It needs https, unless it is on localhost.")
        Optional<Path> urlFile = Optional.empty();

        @Override
        Optional<MailSettings> mail() {
            return Optional.empty();
        }

        @Override
        Optional<String> webhookUrl() {
            return Optional.of(secret(urlFile, "URL", "https://HOST/PATH").strip());
        }
    }
}
