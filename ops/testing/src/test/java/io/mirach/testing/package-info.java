/**
 * What holds for all tests. The root pom compiles this package into the tests of every module, and
 * JUnit finds the checks as services.
 */
@NullMarked
package io.mirach.testing;

import org.jspecify.annotations.NullMarked;
