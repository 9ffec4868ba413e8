package io.mirach.cli;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.CommandSpec;

/** Reads times as people write them in options. A time without a zone is UTC. */
public final class Moment {
    private static final DateTimeFormatter FORM =
            new DateTimeFormatterBuilder()
                    .parseCaseInsensitive()
                    .appendPattern("uuuu-MM-dd['T'HH:mm[:ss")
                    .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
                    .appendPattern("][ ][XXX][X]]")
                    .toFormatter(Locale.ROOT);

    private static final Pattern DATE_AND_TIME = Pattern.compile("([0-9-]{10}) +([0-9].*)");

    private final Supplier<CliClock> clock;
    private final Consumer<String> notes;
    private final Set<String> noted = new HashSet<>();

    Moment(Supplier<CliClock> clock, Consumer<String> notes) {
        this.clock = clock;
        this.notes = notes;
    }

    /** For one command, which prints each note once. */
    public static Moment of(Supplier<CommandSpec> command) {
        return new Moment(
                () -> MirachCommand.contextOf(command.get()).clock(),
                note -> {
                    PrintWriter err = command.get().commandLine().getErr();
                    err.println(note);
                    err.flush();
                });
    }

    /**
     * {@code 15m}: so long ago; else as {@link #dateMs} reads it. Refuses a time without a zone
     * that has passed locally, but not in UTC: it would select the newest data.
     */
    public long pastMs(String option, String text) {
        Instant now = Instant.ofEpochMilli(clock.get().currentTimeMs());
        if (!isDate(text)) {
            try {
                return now.toEpochMilli() - TimeSpan.parse(option, text).toMillis();
            } catch (MirachException neither) {
                throw neither.withRemedy(
                        "write e.g. 15m for 15 minutes ago, or 2027-01-31T18:00+01:00");
            }
        }
        OffsetDateTime utc = parse(option, text, ZoneOffset.UTC);
        OffsetDateTime local = parse(option, text, clock.get().zone());
        if (utc.toInstant().isAfter(now) && !local.toInstant().isAfter(now)) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "%s: '%s' has no time zone, so it means %s, which is in the future"
                                    .formatted(option, text, utc))
                    .withRemedy("for local time, write " + option + " " + local);
        }
        return dateMs(option, text);
    }

    /**
     * Reads {@code 2027-01-31}, which is when that day begins, {@code 2027-01-31T18:00} or {@code
     * 2027-01-31T18:00+01:00}, with a T or a space.
     */
    public long dateMs(String option, String text) {
        OffsetDateTime utc = parse(option, text, ZoneOffset.UTC);
        OffsetDateTime local = parse(option, text, clock.get().zone());
        if (!utc.isEqual(local) && noted.add(option)) {
            notes.accept(
                    "note: %s has no time zone, so it means %s (UTC). For local time, write %s."
                            .formatted(option, utc, local));
        }
        return utc.toInstant().toEpochMilli();
    }

    /** Whether {@link #pastMs} reads it as the same time in every command. */
    public static boolean isDate(String text) {
        return text.strip().matches("[0-9]{4}-.*");
    }

    private static OffsetDateTime parse(String option, String text, ZoneId unlessGiven) {
        try {
            TemporalAccessor parts =
                    FORM.parseBest(
                            DATE_AND_TIME
                                    .matcher(text.strip())
                                    .replaceFirst("$1T$2")
                                    .replace("UTC", "Z"),
                            OffsetDateTime::from,
                            LocalDateTime::from,
                            LocalDate::from);
            if (parts instanceof OffsetDateTime moment) {
                return moment;
            }
            return (parts instanceof LocalDateTime moment
                            ? moment
                            : LocalDate.from(parts).atStartOfDay())
                    .atZone(unlessGiven)
                    .toOffsetDateTime();
        } catch (DateTimeParseException e) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, option + ": not a date: '" + text + "'", e)
                    .withRemedy("write e.g. 2027-01-31, or 2027-01-31T18:00+01:00");
        }
    }
}
