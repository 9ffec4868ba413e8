package io.mirach.ops.doctor;

import io.mirach.ops.doctor.Finding.Check;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that systemd runs a service, and that the service's user can use its files.
 *
 * @param properties of the unit; empty if none reads that configuration
 */
record UnitChecks(String unit, Path config, Map<String, String> properties) {
    // Each prints the first paths that its user cannot use. A missing directory would be created.
    private static final String DIRECTORY =
            """
            d=$1; until [ -e "$d" ]; do d=$(dirname "$d"); done
            [ -w "$d" ] && [ -x "$d" ] || { echo "$d"; exit; }
            cd "$1" 2>/dev/null || exit 0
            """;
    private static final String STATE =
            DIRECTORY + "find \"$1/\" -maxdepth 1 -type f ! -readable 2>/dev/null | head -n 20";
    private static final String DATA =
            DIRECTORY
                    + "find \"$1/lock\" \"$1\"/*.json \"$1/raft\" \"$1/store\" -xdev ! -type l"
                    + " ! \\( -readable -writable \\) 2>/dev/null | head -n 20";
    private static final String FILE = "[ -r \"$1\" ] || echo \"$1\"";

    static UnitChecks of(Path config, Programs systemd) {
        String unit = "mirach-" + String.valueOf(config.getFileName()).replaceFirst("\\.yaml$", "");
        return new UnitChecks(
                unit,
                config,
                Path.of("/etc/mirach").equals(config.toAbsolutePath().normalize().getParent())
                        ? systemd.properties(
                                unit + ".service",
                                "LoadState,UnitFileState,ActiveState,SubState,Result,NRestarts,User")
                        : Map.of());
    }

    /**
     * @param runs whether the service has got as far as to answer
     */
    List<Finding> check(boolean runs, Optional<Path> stateDir, List<Path> dataDirs) {
        if (get("LoadState").matches("|not-found")) {
            return List.of();
        }
        List<Finding> findings = new ArrayList<>(List.of(state(runs)));
        access(FILE, config).ifPresent(findings::add);
        stateDir.flatMap(dir -> access(STATE, dir)).ifPresent(findings::add);
        Probes.each(dataDirs, dir -> access(DATA, dir))
                .forEach(found -> found.ifPresent(findings::add));
        return findings;
    }

    private String get(String property) {
        return properties.getOrDefault(property, "");
    }

    private Finding state(boolean runs) {
        String log = "read 'journalctl -u " + unit + "'";
        if (!get("LoadState").equals("loaded")) {
            // An operator may mask it to run the service another way.
            return Check.SERVICE
                    .warn(
                            unit,
                            "systemd cannot start the unit: it is " + get("LoadState"),
                            "see 'systemctl status " + unit + "'")
                    .errorIf(!runs);
        }
        boolean stopped = get("ActiveState").equals("inactive");
        // Between two failures, a service that is restarted without end counts as active.
        if (!runs
                && !stopped
                && (!get("Result").equals("success")
                        || !get("NRestarts").matches("|0")
                        || get("SubState").startsWith("auto-restart"))) {
            return Check.SERVICE.error(
                    unit, "the service has exited, and has not come up again", log);
        }
        if (stopped) {
            return Check.SERVICE.warn(
                    unit, "the unit is stopped", "run 'systemctl enable --now " + unit + "'");
        }
        if (!runs) {
            return Check.SERVICE.warn(
                    unit, "the service does not answer yet", "if that lasts, " + log);
        }
        return get("UnitFileState").equals("disabled")
                ? Check.SERVICE.warn(
                        unit,
                        "the service runs, but will not start after a reboot",
                        "run 'systemctl enable " + unit + "'")
                : Check.SERVICE.ok(unit, "the service runs");
    }

    /** Root may use any file, so the service's user looks. Only root can have it do that. */
    private Optional<Finding> access(String script, Path path) {
        String user = get("User");
        if (user.isEmpty()) {
            return Optional.empty();
        }
        String group = Programs.run("id", "-g", "--", user).orElse("").strip();
        if (group.isEmpty()) {
            return Optional.of(
                    Check.SERVICE.error(
                            unit,
                            "its user " + user + " does not exist",
                            "create it: see docs/install.md"));
        }
        return Programs.run(
                        "setpriv",
                        "--reuid=" + user,
                        "--regid=" + group,
                        "--init-groups",
                        "sh",
                        "-c",
                        script,
                        "sh",
                        path.toAbsolutePath().toString())
                .orElse("")
                .lines()
                .map(Path::of)
                // A running node deletes files at any time.
                .filter(found -> Files.exists(found, LinkOption.NOFOLLOW_LINKS))
                .findFirst()
                .map(
                        found ->
                                Check.SERVICE.error(
                                        path,
                                        "the user "
                                                + user
                                                + ", which runs "
                                                + unit
                                                + ", has no access to "
                                                + found,
                                        "check its owner and mode, and that its disk is mounted and writable. 'chown -hR "
                                                + user
                                                + ": "
                                                + path
                                                + "' corrects the owner, but never run that on a bare mount point"));
    }
}
