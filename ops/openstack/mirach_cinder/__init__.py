"""The driver that lets OpenStack's Cinder keep its volumes in a Mirach cluster."""

# Of the driver, which works with every release of Mirach from 0.6.0 on.
__version__ = "1.0.0"
