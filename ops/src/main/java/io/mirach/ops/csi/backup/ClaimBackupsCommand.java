package io.mirach.ops.csi.backup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach csi backups}. */
@Command(
        name = "backups",
        description = "List the backups in a store by namespace and claim, deleted ones too.",
        footer = {"", "Example:", "  mirach csi backups shop --from paris"})
public final class ClaimBackupsCommand extends ReadCommand<List<ClaimChain>> {
    @Parameters(
            paramLabel = "NAMESPACE[/CLAIM]",
            arity = "0..1",
            description = "List only these. Default: all.")
    Optional<String> only = Optional.empty();

    @Option(
            names = "--from",
            required = true,
            paramLabel = "STORE",
            description = "The store's name.")
    String store = "";

    @Override
    protected AdminCall request() {
        return AdminCall.get(Routes.path(BackupPaths.STORED_CHAINS, ClaimChain.checkStore(store)));
    }

    @Override
    protected List<ClaimChain> fetch(AdminClient admin) {
        String prefix = only.map(text -> text + "/").orElse("");
        return ClaimChain.in(
                        new BackupClient(admin).storedChains(store), spec.commandLine().getErr())
                .stream()
                .filter(each -> (each.claim() + "/").startsWith(prefix))
                .toList();
    }

    @Override
    protected void print(List<ClaimChain> chains, PrintWriter out) {
        Table table = new Table("CLAIM", ">SIZE", ">BACKUPS", "BEGUN", "NEWEST", "VOLUME");
        for (ClaimChain chain : chains) {
            table.row(
                    chain.claim(),
                    ByteSize.format(chain.sizeBytes()),
                    chain.backups(),
                    Wording.moment(chain.begunAtMs()),
                    Wording.moment(chain.newestAtMs()),
                    chain.volume());
        }
        table.print(out, "");
    }
}
