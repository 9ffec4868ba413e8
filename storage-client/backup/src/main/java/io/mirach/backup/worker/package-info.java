/** The backup worker: it asks the meta leader for jobs, and runs them. It keeps no state. */
@NullMarked
package io.mirach.backup.worker;

import org.jspecify.annotations.NullMarked;
