/**
 * The `limits` section. The defaults of the limits on peers are in the model's `DEFAULT_BOUNDS`.
 *
 * @module
 */
import * as z from "zod";
import { BOUND_NAMES, type Bounds, DEFAULT_BOUNDS } from "../../model/bounds.ts";
import type { LimitSettings } from "../../model/settings.ts";
import { duration, mapping, size, toModel } from "./fields.ts";
import { formatSize } from "./units.ts";

/** The default of `limits.file`. */
export const DEFAULT_FILE_LIMIT = "32MiB";

function count(name: keyof Bounds, description: string, max = 1_000_000) {
  const range = `must be from 1 to ${max}`;
  return z.int().min(1, range).max(max, range).describe(description).default(DEFAULT_BOUNDS[name]);
}

function time(name: keyof Bounds, description: string, min: string) {
  return duration(description, min, "24h").prefault(`${DEFAULT_BOUNDS[name] / 1000}s`);
}

function bytes(name: keyof Bounds, description: string, min: string, max: string) {
  return size(description, min, max).prefault(formatSize(DEFAULT_BOUNDS[name]).replace(" ", ""));
}

/** The `limits` section. Limits on peers are kept only if they differ from their defaults. */
export const limitsSchema = mapping({
  file: size("Largest included file.", "1KiB", "256MiB").prefault(DEFAULT_FILE_LIMIT),
  message: size("Largest message taken from a peer.", "64KiB", "1GiB").prefault("16MiB"),
  connections: count("connections", "Connections of all listeners and the receiver together."),
  connectionsPerAddress: count("connectionsPerAddress", "Connections of one address to one port."),
  handshakes: count("handshakes", "Connections of one port that are still in their handshake."),
  handshakeTime: time("handshakeTime", "Time for TLS and the HTTP/2 preface.", "100ms"),
  firstRequest: time(
    "firstRequest",
    "Time to the first stream, and to its first message.",
    "100ms",
  ),
  streams: count("streams", "Streams of one connection."),
  requests: count("requests", "New streams and messages a second, of one connection."),
  inbound: bytes("inbound", "What is read of one connection in a second.", "64KiB", "16GiB"),
  resets: count("resets", "RST_STREAM frames a second, of one connection."),
  settings: count("settings", "SETTINGS frames a second, of one connection."),
  pings: count("pings", "PING frames a second, of one connection."),
  emptyFrames: count("emptyFrames", "Frames that carry nothing, a second, of one connection."),
  continuations: count("continuations", "CONTINUATION frames of one header block.", 16),
  headers: bytes("headers", "Headers of one request.", "1KiB", "64KiB"),
  types: count("types", "Types or collections that one stream subscribes to.", 10_000),
  names: count("names", "Names of one subscription.", 300_000), // the decoder accepts no more
  unacked: time("unacked", "Time for the ACK or NACK of a push; 0s: no limit.", "0"),
  stalled: time("stalled", "Time that a peer may take nothing of a response.", "1s"),
  adminConnections: count("adminConnections", "Connections of the admin listener.", 4096),
}).describe("Bounds on what is read and taken.")
  .transform(toModel<Required<LimitSettings>>(...BOUND_NAMES))
  .transform((limits): LimitSettings => {
    const defaults: Partial<LimitSettings> = DEFAULT_BOUNDS;
    const changed = Object.entries(limits).filter(([name, value]) =>
      value !== defaults[name as keyof LimitSettings]
    );
    return { ...Object.fromEntries(changed), file: limits.file, message: limits.message };
  }).prefault({});
