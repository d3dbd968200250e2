/**
 * The `peers` section: rules that select what each peer is served.
 *
 * @module
 */
import * as z from "zod";
import { nearest } from "../../base/nearest.ts";
import { matchesPattern } from "../../base/pattern.ts";
import type { PeerMatch, PeerRule, Settings } from "../../model/settings.ts";
import type { Problem } from "../problem.ts";
import { shadowed, warning } from "./checks.ts";
import {
  mapping,
  namespacePatterns,
  orEmpty,
  rules,
  text,
  texts,
  toModel,
  wave,
} from "./fields.ts";

function unlessEmpty(map: Record<string, string>): Record<string, string> | undefined {
  return Object.keys(map).length === 0 ? undefined : map;
}

const matchSchema = mapping({
  id: text("Node id.").optional(),
  annotations: texts("Annotations of an MCP sink's node.").transform(unlessEmpty).optional(),
  metadata: texts("Texts of an xDS node's metadata, for example ISTIO_VERSION.")
    .transform(unlessEmpty).optional(),
  identity: text("SPIFFE URI or DNS name of the client's certificate.").optional(),
  listener: text("Address of `listen` that it dialled, as written there.").optional(),
  sink: text("Name of the sink, where we dialled.").optional(),
}).describe("All that is given must match; * stands for any text. {}: every peer.")
  .transform(toModel<PeerMatch>());

const revisionText = z.string().regex(
  /^[A-Za-z0-9](?:[-\w.]*[A-Za-z0-9])?$/,
  "must be a label's value: letters, digits, and -_. in between",
).max(63, "must be at most 63 characters long").describe(
  "Its revision of Istio: objects labelled istio.io/rev with another are not for it. " +
    "Default: what an istiod says of itself (ISTIO_REVISION).",
);

/** The `peers` section. */
export const peersSchema = rules(
  mapping({
    match: matchSchema,
    as: z.enum(["istio", "envoy", "grpc", "dubbo"])
      .describe("What kind of client it is. Default: told by what it says of itself.").optional(),
    namespaces: orEmpty(namespacePatterns("Namespaces that it gets. Default: all.")),
    labels: texts("Labels that a resource must have. Values are text: put numbers in quotes.")
      .default({}),
    revision: revisionText.optional(),
    // Stays absent if omitted, so that a sink's own wave applies.
    wave: wave.meta({ default: 1 }).optional(),
  }).transform(toModel<PeerRule>()),
).describe("Rules for peers; the first that matches counts.").prefault([]);

/** Returns a key that is equal for equivalent matches, regardless of key order. */
function keyOf(match: PeerMatch): string {
  const sorted = (texts: Readonly<Record<string, string>> = {}) => Object.entries(texts).sort();
  const { annotations, metadata, ...rest } = match;
  return JSON.stringify([Object.entries(rest).sort(), sorted(annotations), sorted(metadata)]);
}

const EVERYBODY = keyOf({});

/** Warns of rules that never apply because an earlier rule matches the same peers. */
export function checkPeers(input: z.input<typeof peersSchema>): Problem[] {
  const firsts = new Map<string, number>();
  return peersSchema.parse(input).flatMap(({ match }, index) => {
    const key = keyOf(match);
    const everybody = firsts.get(EVERYBODY);
    const first = everybody ?? firsts.get(key);
    if (first === undefined) {
      firsts.set(key, index);
      return [];
    }
    const whom = everybody === undefined ? "the same peers" : "every peer";
    return [shadowed(["peers"], index, first, whom)];
  });
}

/** Warns of rules that name a listener or sink that does not exist. */
export function checkPeerPlaces({ peers, listen, sinks }: Settings): Problem[] {
  const addresses = listen.map(({ address }) => address);
  const names = sinks.map(({ name }) => name);
  const known = new Set(names);
  return peers.flatMap(({ match: { listener, sink } }, index) => {
    const path = ["peers", index, "match"];
    const problems: Problem[] = [];
    if (listener !== undefined && !addresses.some((one) => matchesPattern(listener, one))) {
      const message = `${listener} is no address of \`listen\`, so nobody matches`;
      const at = [...path, "listener"];
      problems.push(warning("config/never", at, message, suggest(listener, addresses)));
    }
    if (sink !== undefined && !sink.includes("*") && !known.has(sink)) {
      const message = `no sink is named ${sink}, so nobody matches`;
      problems.push(warning("config/never", [...path, "sink"], message, suggest(sink, names)));
    }
    return problems;
  });
}

const MAX_LISTED = 8;
const MAX_COMPARED = 100;

function suggest(word: string, names: readonly string[]): string {
  if (names.length === 0) return "there are none";
  const meant = nearest(word, names.slice(0, MAX_COMPARED));
  if (meant !== undefined) return `did you mean ${meant}?`;
  const listed = names.slice(0, MAX_LISTED).join(", ");
  return `there is ${listed}${names.length > MAX_LISTED ? ", …" : ""}`;
}
