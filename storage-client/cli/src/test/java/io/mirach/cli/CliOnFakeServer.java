package io.mirach.cli;

import io.mirach.admin.FakeAdminServer;
import io.mirach.command.CommandProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Commands run against a {@link FakeAdminServer}, in a time of their own. */
public abstract class CliOnFakeServer {
    protected final FakeClock clock = new FakeClock();
    protected FakeAdminServer server;

    @BeforeEach
    public void start() throws IOException {
        server = new FakeAdminServer();
    }

    @AfterEach
    public void stop() {
        server.close();
    }

    protected List<CommandProvider> commands() {
        return CliRun.COMMANDS;
    }

    protected CliRun run(String... args) {
        return CliRun.of(
                CliRun.context(
                        Map.of("MIRACH_ENDPOINT", server.endpoint().toString()),
                        Path.of("/nonexistent"),
                        clock),
                commands(),
                args);
    }
}
