package io.mirach.admin;

import java.util.Optional;

/**
 * What a node answers to an {@link AdminCall}.
 *
 * @param link the header of that name
 */
record Answer(int status, Optional<String> link, String body) {}
