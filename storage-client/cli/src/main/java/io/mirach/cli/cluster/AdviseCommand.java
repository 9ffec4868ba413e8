package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.AdviceView;
import io.mirach.admin.Routes;
import io.mirach.cli.ReadCommand;
import java.io.PrintWriter;
import picocli.CommandLine.Command;

/** {@code mirach advise}. */
@Command(
        name = "advise",
        description = {
            "Recommend what to do next, with the commands to run.",
            "Also shows which nodes can safely be stopped now."
        },
        footer = {"", "Example:", "  mirach advise"})
public final class AdviseCommand extends ReadCommand<AdviceView> {
    @Override
    protected AdminCall request() {
        return AdminCall.get(Routes.ADVICE);
    }

    @Override
    protected AdviceView fetch(AdminClient client) {
        return client.advice();
    }

    @Override
    protected void print(AdviceView advice, PrintWriter out) {
        for (AdviceView.Item item : advice.items()) {
            out.println(item.severity() + "  " + item.finding());
            if (!item.command().isEmpty()) {
                out.println("      type: " + item.command());
            }
            if (!item.effect().isEmpty()) {
                out.println("      then: " + item.effect());
            }
        }
        if (advice.items().isEmpty()) {
            out.println("nothing to do");
        }
        out.println(
                advice.survivable().isEmpty()
                        ? "no node may be lost now"
                        : "any one of these may be lost now: "
                                + String.join(", ", advice.survivable()));
    }
}
