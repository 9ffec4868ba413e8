/** The admin API's part about single sign-on. */
@NullMarked
package io.mirach.admin.sso;

import org.jspecify.annotations.NullMarked;
