package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.VolumeView;
import io.mirach.admin.doubt.AcceptRequest;
import io.mirach.admin.doubt.DoubtCalls;
import io.mirach.cli.ChangeCommand;
import io.mirach.model.Doubt;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code mirach volume accept}. */
@Command(
        name = "accept",
        description = {
            "Accept a volume's content after a recovery.",
            "Until then the volume is IN_DOUBT: it can be read, but takes no writes"
                    + " and gets no backups. Check it first, with 'mirach attach --read-only' or"
                    + " '--repair'. Its backups continue in a new chain, and the old ones stay"
                    + " until you remove them."
        },
        footer = {
            "",
            "Examples:",
            "  mirach volume accept db-data db-log",
            "  mirach volume accept --all"
        })
@NullMarked
final class VolumeAcceptCommand extends ChangeCommand {
    private static final Set<Doubt.Cause> ONLY_BY_NAME =
            EnumSet.of(Doubt.Cause.HALF_RESTORED, Doubt.Cause.PG_EMPTIED);

    @Parameters(paramLabel = "VOLUME", arity = "0..*", description = "The volumes' names.")
    List<String> names = List.of();

    @Option(
            names = "--all",
            description =
                    "Accept every volume in doubt, except those that 'pg recover --empty' or an"
                            + " unfinished restore has left incomplete.")
    boolean all;

    @Option(
            names = "--force",
            description =
                    "Allow writes although a recovered placement group has a single replica."
                            + " If that disk fails, they are lost.")
    boolean force;

    @Override
    protected List<AdminCall> requests() {
        if (all != names.isEmpty()) {
            throw new ParameterException(spec.commandLine(), "name the volumes, or give --all");
        }
        return all ? List.of(AdminCall.get(Routes.VOLUMES)) : calls(names);
    }

    private List<AdminCall> calls(List<String> volumes) {
        return volumes.stream().map(this::call).toList();
    }

    private AdminCall call(String volume) {
        return DoubtCalls.accept(VolumeCommands.checkedName(volume), new AcceptRequest(force));
    }

    private List<String> chosen(AdminClient client) {
        return all ? doubted(client, EnumSet.complementOf(EnumSet.copyOf(ONLY_BY_NAME))) : names;
    }

    private static List<String> doubted(AdminClient client, Set<Doubt.Cause> causes) {
        return client.volumePages()
                .flatMap(List::stream)
                .filter(
                        volume ->
                                Doubt.of(volume.options())
                                        .filter(doubt -> causes.contains(doubt.cause()))
                                        .isPresent())
                .map(VolumeView::name)
                .toList();
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        return calls(chosen(client));
    }

    @Override
    protected String check(AdminClient client) {
        List<String> chosen = chosen(client);
        return "accept " + (chosen.isEmpty() ? "no volume" : String.join(", ", chosen));
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) {
        List<MirachException> refusals = new ArrayList<>();
        for (String volume : chosen(client)) {
            try {
                client.calls().call(call(volume));
                out.println("volume " + volume + " is accepted");
            } catch (MirachException e) {
                // One standby, or one group that is not rebuilt yet, must not hold up the others.
                if (e.code() != ErrorCode.CONFLICT) {
                    throw e;
                }
                refusals.add(e);
            } finally {
                out.flush();
            }
        }
        if (!refusals.isEmpty()) {
            MirachException first = refusals.get(0);
            String more =
                    refusals.size() == 1 ? "" : "; " + (refusals.size() - 1) + " more were refused";
            throw new MirachException(first.code(), first.getMessage() + more)
                    .withRemedy(first.remedy());
        }
        List<String> left = all ? doubted(client, ONLY_BY_NAME) : List.of();
        if (!left.isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "these volumes are incomplete, and stay in doubt: "
                                    + String.join(", ", left))
                    .withRemedy("restore or delete them, or accept them by name");
        }
    }
}
