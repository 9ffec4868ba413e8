/** The host's side of NVMe/TCP: Linux's client, driven through /dev/nvme-fabrics and sysfs. */
@NullMarked
package io.mirach.host;

import org.jspecify.annotations.NullMarked;
