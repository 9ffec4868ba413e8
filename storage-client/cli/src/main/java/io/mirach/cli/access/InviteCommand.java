package io.mirach.cli.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessCalls;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.CodeView;
import io.mirach.admin.access.GrantRequest;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Secrets;
import io.mirach.cli.Wording;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.JoinCode;
import java.io.PrintWriter;
import java.util.List;
import java.util.function.Supplier;

/** A command that makes a code, and prints what its holder has to run. */
abstract class InviteCommand extends ChangeCommand {
    /** May fail with IllegalArgumentException. */
    abstract GrantRequest grant();

    /** Who runs the printed command, and where. */
    abstract String where();

    /** Says what is wrong with the arguments as a wrong usage. */
    static GrantRequest checked(Supplier<GrantRequest> request) {
        try {
            return request.get();
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e);
        }
    }

    @Override
    protected final List<AdminCall> requests() {
        return List.of(AccessCalls.invite(checked(this::grant)));
    }

    @Override
    protected final String check(AdminClient client) {
        return "make a code for " + grant().role().word() + " " + grant().name();
    }

    @Override
    protected final void change(AdminClient client, PrintWriter out) {
        CodeView made = new AccessClient(client).invite(grant());
        progress()
                .tell(
                        "run this "
                                + where()
                                + "; it works once, until "
                                + Wording.moment(made.expiresAtMs()));
        JoinCode code = JoinCode.parse(grant().role().kind(), made.code());
        Secrets.printCommand(spec, command(code), List.of(code.text()));
    }

    /** The command that the token's holder runs, without the token. */
    String command(JoinCode code) {
        return code.command();
    }
}
