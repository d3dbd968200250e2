/**
 * The schema of `limits`.
 *
 * @module
 */
import * as z from "zod";
import { type Bounds, DEFAULT_BOUNDS } from "../../model/bounds.ts";
import { DEFAULTS } from "./defaults.ts";
import { duration, mapping, size } from "./fields.ts";
import { formatSize } from "./units.ts";

function count(name: keyof Bounds, description: string, max = 1_000_000) {
  const range = `must be from 1 to ${max}`;
  return z.int().min(1, range).max(max, range)
    .meta({ description, default: DEFAULT_BOUNDS[name] }).optional();
}

function time(name: keyof Bounds, description: string, min: string) {
  return duration(description, `${DEFAULT_BOUNDS[name] / 1000}s`, { min, max: "24h" }).optional();
}

function bytes(name: keyof Bounds, description: string, min: string, max: string) {
  const initial = formatSize(DEFAULT_BOUNDS[name]).replace(" ", "");
  return size(description, initial, { min, max }).optional();
}

/** `limits`. */
export const limitsSchema = mapping({
  file: size("Largest included file.", DEFAULTS.file, { min: "1KiB", max: "256MiB" }).optional(),
  message: size(
    "Largest message taken from a peer.",
    DEFAULTS.message,
    { min: "64KiB", max: "1GiB" },
  ).optional(),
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
  names: count("names", "Names of one subscription.", 300_000), // more would not be decoded
  unacked: time("unacked", "Time for the ACK or NACK of a push; 0s: no limit.", "0"),
  stalled: time("stalled", "Time that a peer may take nothing of a response.", "1s"),
  adminConnections: count("adminConnections", "Connections of the admin listener.", 4096),
}).describe("Bounds on what is read and taken.");
