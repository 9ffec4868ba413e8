/** The cipher of encrypted volumes. */
@NullMarked
package io.mirach.client.cipher;

import org.jspecify.annotations.NullMarked;
