package io.mirach.nvme;

/** A host has broken NVMe/TCP's rules: it is told so, and its connection ends. */
public final class TransportError extends Exception {
    private static final long serialVersionUID = 1L;

    /** The specification's Fatal Error Status. */
    enum Kind {
        INVALID_HEADER_FIELD(1),
        SEQUENCE(2),
        HEADER_DIGEST(3),
        DATA_OUT_OF_RANGE(4),
        DATA_LIMIT_EXCEEDED(5),
        UNSUPPORTED_PARAMETER(6);

        final int number;

        Kind(int number) {
            this.number = number;
        }
    }

    final Kind kind;

    /** Where the field is, or the digest that came; else 0. */
    final int information;

    TransportError(Kind kind, int information, String message) {
        super(message, null, false, false);
        this.kind = kind;
        this.information = information;
    }

    @Override
    public String toString() {
        return kind + ": " + getMessage();
    }

    static TransportError inField(int offset, String message) {
        return new TransportError(Kind.INVALID_HEADER_FIELD, offset, message);
    }
}
