/**
 * The intended differences between go-control-plane's responses and Pinnace's.
 * docs/contributing/internals.md explains each under its name.
 *
 * @module
 */
import { XDS_TYPES, type XdsTypeName } from "../../../lib/base/model/xds_type.ts";
import type { Difference } from "./differences.ts";

/** An intended difference. */
export interface Known {
  /** The heading in docs/contributing/internals.md. */
  readonly name: string;
  /** Whether a difference is of this kind. */
  readonly fits: (difference: Difference) => boolean;
}

/** A difference between the responses for one type. */
type Answers = Extract<Difference, { kind: "answers" }>;

export const KNOWN: readonly Known[] = [
  {
    name: "Type of MCP-over-xDS resources",
    fits: answers(({ ours, theirs }) =>
      same(ours.map((shown) => shown.replaceAll(" as Resource", "")), theirs)
    ),
  },
  {
    name: "Endpoints are sent before routes",
    fits: order(({ ours, theirs }) => inOrder(ours) && !inOrder(theirs)),
  },
  {
    name: "Clusters are removed last",
    fits: order(({ phase, ours }) =>
      /, (split ended|service (of gRPC )?removed)$/.test(phase) &&
      same(ours.toSorted(byAge), ours) && !inOrder(ours)
    ),
  },
  {
    name: "Clusters are removed last after a delta reconnect",
    fits: answers(({ mode, phase, type, ours, theirs }) =>
      mode === "delta" && phase === "stream 3" && type === "Cluster" && ours.length === 2 &&
      words(ours[1]!).every((word) => word.startsWith("-")) &&
      same(ours.flatMap(words), theirs.flatMap(words))
    ),
  },
  {
    name: "No removal for a rejected listener",
    fits: answers(({ phase, type, ours, theirs }) =>
      phase.endsWith(", no longer refused") && type === "Listener" &&
      ours.length === 0 && theirs.length === 1
    ),
  },
  {
    name: "Endpoints are resent after a cluster change",
    fits: answers(({ mode, phase, type, ours, theirs }) =>
      type === "ClusterLoadAssignment" &&
      (phase.endsWith(", cluster changed")
        ? ours.length === 1 && theirs.length === 0
        // A reconnecting client that requests EDS before CDS.
        : mode === "sotw" && /^stream [23]$/.test(phase) && theirs.length === 1 &&
          same(ours, [...theirs, ...theirs]))
    ),
  },
  {
    name: "Named delta subscriptions are always answered",
    fits: answers(({ mode, phase, type, ours, theirs }) =>
      mode === "delta" && /^stream [23]$/.test(phase) && isNamed(type) &&
      theirs.flatMap(words).every((word) => ours.flatMap(words).includes(word))
    ),
  },
  {
    name: "Rejected resources are not resent",
    fits: answers(({ phase, type, ours, theirs }) =>
      phase.endsWith(", refused by an Envoy") && type === "Listener" &&
      ours.length === 1 && theirs.length > 1 && same(ours, distinct(theirs))
    ),
  },
  {
    name: "Deleted clusters remain while subscribed",
    fits: answers(({ transcript, phase, type, ours, theirs }) =>
      /^(grpc|dubbo)/.test(transcript) && /, service of gRPC (removed|back)$/.test(phase) &&
      ["Cluster", "ClusterLoadAssignment"].includes(type) &&
      ours.length === 0 && distinct(theirs).length === 1
    ),
  },
  {
    name: "No EDS or RDS response for a deletion",
    fits: answers(({ mode, phase, type, ours, theirs }) =>
      mode === "sotw" && isNamed(type) && ours.length === 0 && distinct(theirs).length === 1 &&
      /, (split ended|service removed|no longer refused|service of gRPC removed)$/.test(phase)
    ),
  },
  {
    // The client unsubscribed in the previous phase, and unrequested responses arrive in any order.
    name: "An empty name list unsubscribes",
    fits: (difference) =>
      /^grpc-(java|node)-sotw$/.test(difference.transcript) &&
      difference.phase.endsWith(", service of gRPC back") &&
      (difference.kind === "order" ||
        (difference.kind === "answers" && difference.theirs.length > difference.ours.length &&
          difference.ours.every((shown) => difference.theirs.includes(shown)))),
  },
  {
    name: "No response to an unsubscribe",
    fits: answers(({ mode, phase, ours, theirs }) =>
      mode === "sotw" && /, service of gRPC (removed|back)$/.test(phase) &&
      theirs.length > ours.length &&
      same(ours, distinct(theirs).filter((shown) => shown !== "nothing"))
    ),
  },
  {
    name: "Partial subscriptions are answered",
    fits: answers(({ mode, phase, type, ours, theirs }) =>
      mode === "sotw" && phase === "stream 3" && type === "ClusterLoadAssignment" &&
      ours.length === 2 && same(ours.slice(1), theirs)
    ),
  },
  {
    name: "Dubbo routes are numbered",
    fits: answers(({ transcript, type, ours, theirs }) =>
      transcript.startsWith("dubbo") && type === "RouteConfiguration" &&
      [...ours, ...theirs].every((shown) => /^dubbo@\d+$/.test(shown))
    ),
  },
];

function answers(fits: (difference: Answers) => boolean): Known["fits"] {
  return (difference) => difference.kind === "answers" && fits(difference);
}

function order(
  fits: (difference: Extract<Difference, { kind: "order" }>) => boolean,
): Known["fits"] {
  return (difference) => difference.kind === "order" && fits(difference);
}

function same(some: readonly string[], others: readonly string[]): boolean {
  return JSON.stringify(some) === JSON.stringify(others);
}

/** Removes repeated responses. */
function distinct(shown: readonly string[]): string[] {
  return [...new Set(shown)];
}

function words(shown: string): string[] {
  return shown.split(" ");
}

/** Whether a type is always requested by name. */
function isNamed(type: string): boolean {
  return XDS_TYPES.some(({ name, wildcard }) => name === type && !wildcard);
}

/** Returns the position of a type in the order CDS, EDS, LDS, RDS. */
function rank(type: string): number {
  return XDS_TYPES.findIndex(({ name }) => name === type as XdsTypeName);
}

function inOrder(types: readonly string[]): boolean {
  return same(types.toSorted((a, b) => rank(a) - rank(b)), types);
}

/** Sorts listeners and routes before clusters and endpoints. */
function byAge(a: string, b: string): number {
  const age = (type: string) => (rank(type) + 2) % 4;
  return age(a) - age(b);
}
