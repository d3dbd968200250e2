/**
 * How we say who we are to those whom we dial.
 *
 * @module
 */

/** Metadata of a stream by which a source, or a client, says what it is called. */
export const INSTANCE_HEADER = "x-pinnace-instance";

/**
 * The header in which a Pinnace that dials out says (`1`) that it heeds `initial_resource_versions`. Any
 * source can have a name; only who heeds these may be asked for a difference from what is held.
 */
export const RESUMES_HEADER = "x-pinnace-resumes";

/** The longest time that a source leaves its stream idle. Milliseconds, as a decimal number. */
export const HEARTBEAT_HEADER = "x-pinnace-heartbeat";

/** Response header that tells a client why it gets no response yet. Printable ASCII. */
export const WITHHELD_HEADER = "x-pinnace-withheld";
