/** The NVMe/TCP target: NVMe 1.4 over Fabrics 1.1, as much as Linux needs. */
@NullMarked
package io.mirach.nvme;

import org.jspecify.annotations.NullMarked;
