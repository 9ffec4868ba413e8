/** Single sign-on by OpenID Connect, on the meta leader. The only user of Nimbus. */
@NullMarked
package io.mirach.server.admin.sso;

import org.jspecify.annotations.NullMarked;
