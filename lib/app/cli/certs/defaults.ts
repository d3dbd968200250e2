/** Defaults that both the flags and the implementation of `certs` and `init` need. */

/** The CA's folder, relative to the working directory. */
export const CA_FOLDER = "ca";

export const CA_DAYS = 3650;
export const CERTIFICATE_DAYS = 365;

/** In milliseconds. */
export const DAY = 86_400_000;
