package io.mirach.ops.doctor;

import io.mirach.model.Printable;
import java.io.PrintWriter;

/**
 * The result of one check.
 *
 * @param subject the service, directory or node that was checked
 * @param remedy empty if there is nothing to fix
 */
public record Finding(
        Check check, Severity severity, String subject, String detail, String remedy) {
    /** ERROR is only for what cannot work, because it stops the setup of a machine. */
    public enum Severity {
        OK,
        WARN,
        ERROR
    }

    /** Scripts read these names in the JSON output, so they never change. */
    public enum Check {
        CONFIGURATION,
        MEMORY,
        DESCRIPTORS,
        FILE_SYSTEM,
        DISK_SIZE,
        FSYNC,
        LISTEN,
        PORTS,
        MTU,
        CLOCK,
        ASYNC_IO,
        SERVICE,
        DEVICE,
        DISK_KEYS;

        Finding ok(Object subject, String detail) {
            return new Finding(this, Severity.OK, subject.toString(), detail, "");
        }

        Finding warn(Object subject, String detail, String remedy) {
            return new Finding(this, Severity.WARN, subject.toString(), detail, remedy);
        }

        Finding error(Object subject, String detail, String remedy) {
            return new Finding(this, Severity.ERROR, subject.toString(), detail, remedy);
        }
    }

    Finding errorIf(boolean cannotWork) {
        return cannotWork ? check.error(subject, detail, remedy) : this;
    }

    void print(PrintWriter out) {
        out.println(
                Printable.line("%-5s  %-13s  %s: %s".formatted(severity, check, subject, detail)));
        if (!remedy.isEmpty()) {
            out.println(Printable.line("       remedy: " + remedy));
        }
    }
}
