package io.mirach.ops.doctor;

import io.mirach.command.CommandProvider;
import java.util.List;

/** Contributes {@code mirach doctor}. */
public final class DoctorCommands implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(new DoctorCommand());
    }
}
