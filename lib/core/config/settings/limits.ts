/** The `limits` section. The defaults for peer limits are in the model's `DEFAULT_BOUNDS`. */
import * as z from "zod";
import { BOUND_NAMES, type Bounds, DEFAULT_BOUNDS } from "../../../base/model/bounds.ts";
import type { LimitSettings } from "../../../base/model/settings.ts";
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
  file: size("Maximum size of an included file.", "1KiB", "256MiB").prefault(DEFAULT_FILE_LIMIT),
  message: size("Maximum size of a message from a peer.", "64KiB", "1GiB").prefault("16MiB"),
  connections: count("connections", "Maximum connections across all listeners and the receiver."),
  connectionsPerAddress: count(
    "connectionsPerAddress",
    "Maximum connections per IP address and port.",
  ),
  handshakes: count("handshakes", "Maximum concurrent handshakes per port."),
  handshakeTime: time(
    "handshakeTime",
    "Timeout for the TLS handshake and the HTTP/2 preface.",
    "100ms",
  ),
  firstRequest: time(
    "firstRequest",
    "Timeout for a connection's first stream, and for a stream's first message.",
    "100ms",
  ),
  streams: count("streams", "Maximum concurrent streams per connection."),
  requests: count("requests", "Maximum new streams and messages per second per connection."),
  inbound: bytes("inbound", "Maximum bytes read per second per connection.", "64KiB", "16GiB"),
  resets: count("resets", "Maximum RST_STREAM frames per second per connection."),
  settings: count("settings", "Maximum SETTINGS frames per second per connection."),
  pings: count("pings", "Maximum PING frames per second per connection."),
  emptyFrames: count("emptyFrames", "Maximum frames without payload per second per connection."),
  clientTime: duration(
    "Processing time per second for all connections of one identity or address. Beyond it, " +
      "other clients go first. 0s disables the limit.",
    "0",
    "1s",
  ).prefault(`${DEFAULT_BOUNDS.clientTime}ms`),
  continuations: count("continuations", "Maximum CONTINUATION frames per header block.", 16),
  headers: bytes("headers", "Maximum size of the headers of a request.", "1KiB", "64KiB"),
  types: count("types", "Maximum types or collections that one stream may subscribe to.", 10_000),
  names: count("names", "Maximum names per subscription.", 300_000), // the decoder accepts no more
  unacked: time("unacked", "Timeout for the ACK or NACK of a push. 0s disables it.", "0"),
  stalled: time("stalled", "Timeout for a peer that has stopped reading a response.", "1s"),
  adminConnections: count("adminConnections", "Maximum connections to the admin listener.", 4096),
}).describe("Limits on files, connections and requests.")
  .transform(toModel<Required<LimitSettings>>(...BOUND_NAMES))
  .transform((limits): LimitSettings => {
    const defaults: Partial<LimitSettings> = DEFAULT_BOUNDS;
    const changed = Object.entries(limits).filter(([name, value]) =>
      value !== defaults[name as keyof LimitSettings]
    );
    return { ...Object.fromEntries(changed), file: limits.file, message: limits.message };
  }).prefault({});
