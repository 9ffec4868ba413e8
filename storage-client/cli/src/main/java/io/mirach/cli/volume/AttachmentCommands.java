package io.mirach.cli.volume;

import com.fasterxml.jackson.annotation.JsonValue;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.AttachmentView;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.Routes;
import io.mirach.cli.HostPaths;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import io.mirach.model.Attachment;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code mirach attachment}. */
@Command(
        name = "attachment",
        description = "List and evict the attachments of volumes.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {AttachmentCommands.Ls.class, AttachmentCommands.Evict.class})
public final class AttachmentCommands {
    @Command(
            name = "ls",
            description = {
                "List the attachments.",
                "EXPIRES is the time left on the lease. After that, another gateway"
                        + " can attach the volume without --force. A gateway renews its leases"
                        + " as long as it runs and reaches the cluster.",
                "A second table lists the NVMe paths of hosts that have volumes mapped."
            },
            footer = {"", "Examples:", "  mirach attachment ls", "  mirach attachment ls -o yaml"})
    static final class Ls extends ReadCommand<Ls.Shown> {
        /** JSON has the attachments alone. */
        record Shown(@JsonValue List<AttachmentView> attachments, List<HostOrderView> hosts) {}

        @Override
        protected AdminCall request() {
            return AdminCall.get(Routes.ATTACHMENTS);
        }

        @Override
        protected Shown fetch(AdminClient client) {
            return new Shown(client.attachments(), new HostClient(client).all());
        }

        @Override
        protected void print(Shown shown, PrintWriter out) {
            List<AttachmentView> attachments = shown.attachments();
            boolean forHosts = attachments.stream().anyMatch(a -> a.nqn().isPresent());
            Table table =
                    new Table(
                            "VOLUME",
                            "MODE",
                            "STATE",
                            "GATEWAY",
                            "HOST",
                            ">EPOCH",
                            ">AGE",
                            ">EXPIRES",
                            forHosts ? "NBD URI OR HOST NQN" : "NBD URI");
            for (AttachmentView a : attachments) {
                table.row(
                        a.volume(),
                        Wording.of(a.mode()),
                        a.state(),
                        a.gateway(),
                        a.host(),
                        a.epoch(),
                        Wording.age(a.ageMs()),
                        expiry(a),
                        a.nqn().orElse(String.join(" ", a.nbdUris())));
            }
            table.print(out, "");
            attachments.stream()
                    .filter(a -> !a.revokedBecause().isEmpty())
                    .forEach(
                            a ->
                                    out.println(
                                            a.volume()
                                                    + " is taken from gateway "
                                                    + a.gateway()
                                                    + ": "
                                                    + a.revokedBecause()));
            attachments.stream()
                    .flatMap(a -> a.migration().map(m -> wording(a, m)).stream())
                    .distinct()
                    .forEach(out::println);
            HostPaths.printBelow(shown.hosts(), out);
        }

        private static String wording(AttachmentView a, AttachmentView.MigrationView migration) {
            return a.volume()
                    + " is migrating from "
                    + (a.nqn().isPresent() ? "host " : "gateway ")
                    + migration.from()
                    + " to "
                    + migration.to()
                    + ", which has not written yet";
        }

        private static String expiry(AttachmentView a) {
            if (a.state() == Attachment.State.RELEASING) {
                return "-";
            }
            if (a.nqn().isPresent()) {
                // The host's order keeps others away, renewed or not.
                return "never";
            }
            return a.expiresInMs() <= 0 ? "expired" : "in " + Wording.age(a.expiresInMs());
        }
    }

    /** {@code mirach attachment evict}. */
    @Command(
            name = "evict",
            description = {
                "Forcibly detach a volume from one gateway, running or not.",
                "The gateway is fenced: the cluster rejects its further reads and"
                        + " writes. Other gateways keep the volume. This is the same as 'mirach"
                        + " detach VOLUME --gateway NAME --force'.",
                "Hosts that have the volume mapped keep it. To fence a host, use"
                        + " 'mirach detach VOLUME --host NQN'."
            },
            footer = {"", "Example:", "  mirach attachment evict cluster-disk --gateway host7"})
    static final class Evict extends EndAttachmentCommand {
        @Override
        protected boolean forced() {
            return true;
        }
    }
}
