import { assertEquals, assertStrictEquals } from "@std/assert";
import { KINDS, MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import type { Resource } from "../../../../lib/base/model/resource.ts";
import type { PeerRule } from "../../../../lib/base/model/settings.ts";
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import type { Publication } from "../../../../lib/core/snapshot/cache.ts";
import {
  makeSnapshot,
  SERVICES_ANY_TYPE,
  type Snapshot,
} from "../../../../lib/core/snapshot/snapshot.ts";
import { Assignments } from "../../../../lib/core/server/session/assignments.ts";
import type { PeerFacts } from "../../../../lib/base/model/peer_rules.ts";
import { SETTINGS } from "../../snapshot/snapshots.ts";
import { encodeResource } from "../../../../lib/base/wire/encode_resource.ts";

const BODY = {
  typeUrl: "type.googleapis.com/istio.networking.v1alpha3.Gateway",
  value: new Uint8Array(0),
};

function gateway(name: string, revision?: string): Resource {
  const labels = revision === undefined ? {} : { "istio.io/rev": revision };
  return encodeResource({ namespace: "shop", name, labels, annotations: {} }, BODY);
}

function snapshotOf(gateways: readonly Resource[], peers: readonly PeerRule[] = []): Snapshot {
  const none = Collection.empty(MCP_RESOURCE_TYPE_URL);
  return makeSnapshot({
    collections: new Map(
      KINDS.map(({ kind }) => [kind, kind === "Gateway" ? none.patch(gateways, []) : none]),
    ),
    services: Collection.empty(SERVICES_ANY_TYPE),
    settings: { ...SETTINGS, peers },
  });
}

function publicationOf(snapshot: Snapshot): Publication {
  return {
    snapshot,
    changedAt: 0,
    publishedAt: 0,
    causes: [],
    saved: true,
  } as unknown as Publication;
}

const PEER: PeerFacts = {
  protocol: "xds",
  id: "istiod",
  annotations: {},
  metadata: { GENERATOR: "api" },
  identities: [],
};

const istiod = (revision: string): PeerFacts => ({
  ...PEER,
  metadata: { GENERATOR: "api", ISTIO_REVISION: revision },
});

const ALL = [gateway("all"), gateway("canary", "canary"), gateway("stable", "stable")];

function namesFor(assignments: Assignments, peer: PeerFacts): string[] {
  const snapshot = assignments.snapshotOf(assignments.assign(peer))!;
  return [...snapshot.collections.get("Gateway")!].map(({ name }) => name.slice("shop/".length));
}

Deno.test("assignments: sends a resource with a revision label only to that revision", () => {
  const assignments = new Assignments();
  assignments.update(publicationOf(snapshotOf(ALL)));
  assertEquals(namesFor(assignments, istiod("canary")), ["all", "canary"]);
  assertEquals(namesFor(assignments, istiod("stable")), ["all", "stable"]);
  assertEquals(namesFor(assignments, istiod("other")), ["all"]);
});

Deno.test("assignments: sends everything to a sink without a revision, which may be a relay", () => {
  const assignments = new Assignments();
  assignments.update(publicationOf(snapshotOf(ALL)));
  assertEquals(namesFor(assignments, PEER), ["all", "canary", "stable"]);
  const sink: PeerFacts = { ...PEER, protocol: "mcp", metadata: {}, sink: "mesh-a" };
  assertEquals(namesFor(assignments, sink), ["all", "canary", "stable"]);
});

Deno.test("assignments: withholds resources with a revision label from direct xDS clients", () => {
  const assignments = new Assignments();
  assignments.update(publicationOf(snapshotOf(ALL)));
  const envoy: PeerFacts = { ...PEER, userAgent: "envoy", metadata: {} };
  assertEquals(namesFor(assignments, envoy), ["all"]);
});

Deno.test("assignments: a rule can set the revision of its peers", () => {
  const rule: PeerRule = {
    match: { sink: "mesh-a" },
    namespaces: [],
    labels: {},
    revision: "stable",
  };
  const assignments = new Assignments();
  assignments.update(publicationOf(snapshotOf(ALL, [rule])));
  const sink: PeerFacts = { ...PEER, protocol: "mcp", metadata: {}, sink: "mesh-a" };
  assertEquals(namesFor(assignments, sink), ["all", "stable"]);
});

Deno.test("assignments: neither filters nor reassigns peers without revision labels", () => {
  const assignments = new Assignments();
  const snapshot = snapshotOf([gateway("all")]);
  assignments.update(publicationOf(snapshot));
  const { rules } = assignments;
  assertStrictEquals(assignments.snapshotOf(assignments.assign(istiod("canary"))), snapshot);
  assignments.update(publicationOf(snapshotOf([gateway("all"), gateway("more")])));
  assertStrictEquals(assignments.rules, rules);
});

Deno.test("assignments: reassigns peers when a revision appears or disappears", () => {
  const assignments = new Assignments();
  assignments.update(publicationOf(snapshotOf([gateway("all")])));
  const before = assignments.rules;
  assignments.update(publicationOf(snapshotOf(ALL)));
  const used = assignments.rules;
  assertEquals(before === used, false);
  assertEquals(namesFor(assignments, istiod("canary")), ["all", "canary"]);
  assignments.update(publicationOf(snapshotOf([gateway("all"), gateway("canary", "canary")])));
  assertEquals(assignments.rules === used, false);
  assertEquals(namesFor(assignments, istiod("stable")), ["all"]);
});

Deno.test("assignments: shares one snapshot per revision, and one among unused revisions", () => {
  const assignments = new Assignments();
  assignments.update(publicationOf(snapshotOf(ALL)));
  const of = (revision: string) => assignments.snapshotOf(assignments.assign(istiod(revision)));
  assertStrictEquals(of("canary"), of("canary"));
  assertStrictEquals(of("one"), of("two"));
});
