/** The `peers` section: rules that select what each peer is served. */
import * as z from "zod";
import { nearest } from "../../../base/util/nearest.ts";
import { matchesPattern } from "../../../base/util/pattern.ts";
import type { PeerMatch, PeerRule, Settings } from "../../../base/model/settings.ts";
import { type Problem, warning } from "../problem.ts";
import { shadowed } from "./checks.ts";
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
import { neverBlank, withVariables } from "./traits.ts";

function unlessEmpty(map: Record<string, string>): Record<string, string> | undefined {
  return Object.keys(map).length === 0 ? undefined : map;
}

const matchSchema = mapping({
  id: text("Node ID.").optional(),
  annotations: neverBlank(texts("Node annotations of an MCP sink.")).transform(unlessEmpty)
    .optional(),
  metadata: neverBlank(texts("String values in an xDS node's metadata, such as ISTIO_VERSION."))
    .transform(unlessEmpty).optional(),
  identity: text("SPIFFE URI or DNS name in the client certificate.").optional(),
  listener: withVariables(
    text("Address of the listener that the peer connected to, as written in `listen`."),
  )
    .optional(),
  sink: text("Name of the sink, for outbound connections.").optional(),
}).describe("Conditions that must all match, with * as a wildcard. {} matches every peer.")
  .transform(toModel<PeerMatch>());

const revisionSchema = z.string().regex(
  /^[A-Za-z0-9](?:[-\w.]*[A-Za-z0-9])?$/,
  "must be a label value: letters and digits, with -, _ or . in between",
).max(63, "must be at most 63 characters long").describe(
  "Istio revision of the peer. It does not receive objects with a different istio.io/rev label. " +
    "Default: the ISTIO_REVISION that an istiod reports.",
);

export const peersSchema = rules(
  mapping({
    match: matchSchema,
    as: z.enum(["istio", "envoy", "grpc", "dubbo"])
      .describe("Client type. Default: detected from the node information that the peer sends.")
      .optional(),
    namespaces: orEmpty(namespacePatterns("Namespaces that the peer receives. Default: all.")),
    labels: neverBlank(
      texts("Labels that a resource must have. Values must be strings, so quote numbers."),
    )
      .default({}),
    revision: revisionSchema.optional(),
    wave: wave.describe(`${wave.description} Default: that of the sink, or else 1.`).optional(),
  }).transform(toModel<PeerRule>()),
).describe("Rules that select what each peer receives. The first match applies.").prefault([]);

/** Returns a key that is equal for equivalent matches, regardless of key order. */
function keyOf(match: PeerMatch): string {
  const sorted = (texts: Readonly<Record<string, string>> = {}) => Object.entries(texts).sort();
  const { annotations, metadata, ...rest } = match;
  return JSON.stringify([Object.entries(rest).sort(), sorted(annotations), sorted(metadata)]);
}

const MATCH_ALL = keyOf({});

/** Warns of rules that never apply because an earlier rule matches the same peers. */
export function checkPeers(input: z.input<typeof peersSchema>): Problem[] {
  const firsts = new Map<string, number>();
  return peersSchema.parse(input).flatMap(({ match }, index) => {
    const key = keyOf(match);
    const matchAll = firsts.get(MATCH_ALL);
    const first = matchAll ?? firsts.get(key);
    if (first === undefined) {
      firsts.set(key, index);
      return [];
    }
    const matched = matchAll === undefined ? "the same peers" : "every peer";
    return [shadowed(["peers"], index, first, matched)];
  });
}

/** Warns of rules that name a listener or sink that does not exist. */
export function checkPeerReferences({ peers, listen, sinks }: Settings): Problem[] {
  const addresses = listen.map(({ address }) => address);
  const names = sinks.map(({ name }) => name);
  const known = new Set(names);
  return peers.flatMap(({ match: { listener, sink } }, index) => {
    const path = ["peers", index, "match"];
    const problems: Problem[] = [];
    if (listener !== undefined && !addresses.some((one) => matchesPattern(listener, one))) {
      const message = `rule never matches: ${listener} is not an address in \`listen\``;
      const at = [...path, "listener"];
      problems.push(warning("config/never", at, message, suggest(listener, addresses)));
    }
    if (sink !== undefined && !sink.includes("*") && !known.has(sink)) {
      const message = `rule never matches: no sink is named ${sink}`;
      problems.push(warning("config/never", [...path, "sink"], message, suggest(sink, names)));
    }
    return problems;
  });
}

const MAX_LISTED = 8;
const MAX_COMPARED = 100;

function suggest(word: string, names: readonly string[]): string {
  if (names.length === 0) return "none are configured";
  const closest = nearest(word, names.slice(0, MAX_COMPARED));
  if (closest !== undefined) return `did you mean ${closest}?`;
  const listed = names.slice(0, MAX_LISTED).join(", ");
  return `configured: ${listed}${names.length > MAX_LISTED ? ", …" : ""}`;
}
