/**
 * Keys, certificates, tokens and TLS, for both ends of a connection: {@link
 * io.mirach.tls.Credentials} for who calls, {@link io.mirach.tls.Authenticator} for who is called.
 */
package io.mirach.tls;
