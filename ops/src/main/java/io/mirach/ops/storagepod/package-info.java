/** What runs beside a storage node in a pod of the Helm chart; see docs/internals/helm.md. */
@NullMarked
package io.mirach.ops.storagepod;

import org.jspecify.annotations.NullMarked;
