package io.mirach.ops.console;

import com.microsoft.playwright.options.ColorScheme;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** The console of an open cluster, in Chromium. */
@Tag("slow")
class OpenConsoleIT extends ConsoleCases {
    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        form(folder, false);
        chromium = new Chromium(folder, List.of());
    }

    @Override
    ColorScheme colours() {
        return ColorScheme.LIGHT;
    }

    @Test
    void aVolumeLivesByKeyboardAlone() {
        live(Person.Way.KEYBOARD);
    }

    @Test
    void aVolumeLivesByTheCommandsThatFormsShow() {
        live(Person.Way.COMMAND);
    }

    @Test
    @EnabledIfSystemProperty(named = THOROUGH, matches = "true")
    void aVolumeLivesByTheCurlCallsThatFormsShow() {
        live(Person.Way.CURL);
    }
}
