package io.mirach.admin.watch;

import io.mirach.admin.StatusView;
import java.util.List;

/**
 * One thing that is wrong.
 *
 * @param code a stable name such as NODE_DOWN
 * @param remedy what to do next; empty if there is only to wait
 * @param effect what happens by itself; may be empty
 * @param items some of what it is wrong with
 */
public record Problem(
        StatusView.Health severity,
        String code,
        String detail,
        String remedy,
        String effect,
        List<String> items) {}
