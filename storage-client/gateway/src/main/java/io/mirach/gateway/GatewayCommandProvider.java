package io.mirach.gateway;

import io.mirach.command.CommandProvider;
import java.util.List;

/** Contributes {@code mirach gateway start}. */
public final class GatewayCommandProvider implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(new GatewayCommand());
    }
}
