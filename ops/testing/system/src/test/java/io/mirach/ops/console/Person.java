package io.mirach.ops.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.options.AriaRole;
import java.util.List;
import java.util.Locale;

/** Uses the console in one way, and finds things by their roles and labels. */
final class Person {
    enum Way {
        CLICKS,
        KEYBOARD,
        /** Fills each form in, but runs the command that it shows instead of sending it. */
        COMMAND,
        /** The same with its curl call. */
        CURL
    }

    private static final int MAX_TAB_STOPS = 100;
    private static final String KEY_TOWARDS =
            """
            target => target === document.activeElement ? ""
                : document.activeElement.compareDocumentPosition(target) & Node.DOCUMENT_POSITION_FOLLOWING
                ? "Tab" : "Shift+Tab"
            """;

    private final Tab tab;
    private final ConsoleCluster cluster;
    private final Way way;
    private final Locator form;
    private String confirmed = "";

    Person(Tab tab, ConsoleCluster cluster, Way way) {
        this.tab = tab;
        this.cluster = cluster;
        this.way = way;
        this.form = tab.page.getByRole(AriaRole.DIALOG);
    }

    /** A name that nobody of another way uses. */
    String own(String name) {
        return name + "-" + way.name().toLowerCase(Locale.ROOT);
    }

    Person follow(String link) {
        return activate(tab.named(AriaRole.LINK, link), "Enter");
    }

    Person press(String button) {
        return activate(tab.named(AriaRole.BUTTON, button), "Enter");
    }

    /** From the menu of a volume, snapshot or the like. */
    Person choose(String subject, String action) {
        press("Actions for " + subject);
        return activate(
                Tab.named(tab.page.locator(":popover-open"), AriaRole.BUTTON, action), "Enter");
    }

    Person tick(String box) {
        return activate(tab.named(AriaRole.CHECKBOX, box), "Space");
    }

    Person type(String label, String text) {
        Locator field = Tab.named(form, AriaRole.TEXTBOX, label);
        if (way == Way.KEYBOARD) {
            activate(field, "Control+A");
            tab.page.keyboard().type(text);
        } else {
            field.fill(text);
        }
        return this;
    }

    /** The form must say what is lost, and be of no use without the name. */
    Person confirm(String loss, String name) {
        assertThat(form).containsText(loss);
        assertThat(form.locator("[type=submit]")).isDisabled();
        confirmed = name;
        return type("Type “" + name + "” to confirm", name);
    }

    void send(String button) {
        if (way == Way.CLICKS || way == Way.KEYBOARD) {
            activate(Tab.named(form, AriaRole.BUTTON, button), "Enter");
            // Unlike a wait for its end, this shows a refusal's text when it fails.
            assertThat(form).hasText(new String[0]);
            return;
        }
        Locator shown = form.getByRole(AriaRole.CODE);
        assertThat(shown).containsText(new String[] {"mirach ", "curl "});
        List<String> texts = shown.allTextContents();
        tab.page.keyboard().press("Escape");
        if (way == Way.COMMAND) {
            texts.get(0).lines().forEach(line -> cluster.paste(line, confirmed));
        } else {
            cluster.pasteCurl(texts.get(1));
        }
        tab.lookAgain();
    }

    private Person activate(Locator control, String key) {
        if (way != Way.KEYBOARD) {
            control.click();
            return this;
        }
        for (int stops = 0; ; stops++) {
            String towards = (String) control.evaluate(KEY_TOWARDS);
            if (towards.isEmpty()) {
                tab.page.keyboard().press(key);
                return this;
            }
            assertThat(stops).as("Tab reaches %s", control).isLessThan(MAX_TAB_STOPS);
            tab.page.keyboard().press(towards);
        }
    }
}
