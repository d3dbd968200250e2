/** Reports what depends on a mesh's gateways. The files do not show those, so these are notes. */
import type { Problem } from "../../../../core/config/problem.ts";
import { factsOf } from "../../../../core/convert/analysis/read_facts.ts";
import { MESH, RouteIndex } from "../../../../core/convert/analysis/route_index.ts";
import { shortHostDomain } from "../../../../base/model/full_host.ts";
import { Multimap } from "../../../../base/util/indexes/multimap.ts";
import type { Finding } from "../../../../base/model/finding.ts";
import type { Endpoint } from "../../../../base/model/service.ts";
import { decodeObject } from "../../../../core/snapshot/decode_object.ts";
import { WORKLOAD_ENTRY } from "../../../../core/snapshot/instances.ts";
import type { WorkloadEntry } from "../../../../base/wire/messages.ts";
import type { ReadConfig } from "../../read_config.ts";
import { isTunnelled, place, type ValidatedEntry } from "./entries.ts";

export function* gatewayFindings(
  read: ReadConfig,
  entries: readonly ValidatedEntry[],
): Iterable<Finding> {
  // A tunnel moves an endpoint to the receiver's network.
  const keepsNetwork = (owner: ValidatedEntry["owner"]): boolean => !isTunnelled(read, owner);
  const routed = gatewayDestinations(read);
  for (const { owner, endpoints, hosts, split } of entries) {
    const subsets = hosts.flatMap((host) => [...routed.get(host.toLowerCase())]);
    // Without a known route, the cluster may have one.
    const mayIgnore = subsets.length === 0 || subsets.includes("");
    if (split !== undefined && mayIgnore) yield place(read, owner, IGNORED_SPLIT);
    if (!keepsNetwork(owner)) continue;
    for (const network of new Set(endpoints.flatMap((one) => networkOf(one) || []))) {
      yield place(read, owner, needsGateway(network, "endpoints"));
    }
  }
  for (const manifest of read.manifests) {
    if (manifest.kind !== WORKLOAD_ENTRY || !keepsNetwork(manifest)) continue;
    const network = networkOf(
      decodeObject(WORKLOAD_ENTRY, manifest.resource).spec as WorkloadEntry,
    );
    if (network) yield place(read, manifest, needsGateway(network, "network"));
  }
}

/** Returns the subsets of each host that gateways route to. Routes that follow `split` have some. */
function gatewayDestinations(read: ReadConfig): Multimap {
  const context = { domain: shortHostDomain(read.result.settings!.defaults) };
  const members = read.manifests.filter(({ kind }) => kind === "VirtualService")
    .map(({ kind, resource }, index) => ({ index, facts: factsOf(kind, resource, context) }));
  const subsets = new Multimap();
  for (const { gateway, target } of new RouteIndex(members).flows) {
    if (gateway !== MESH) subsets.add(target.host, target.subset);
  }
  return subsets;
}

const IGNORED_SPLIT: Problem = {
  severity: "note",
  rule: "mesh/gateway-split",
  path: ["split"],
  message: "a gateway's route ignores `split` and uses all endpoints, unless it is in this file " +
    "and has no other destination",
  hint: "move the gateway's VirtualService into this file, or repeat the subsets and weights in it",
};

function needsGateway(network: string, key: string): Problem {
  return {
    severity: "note",
    rule: "mesh/network-gateway",
    path: [key],
    message: `the network ${network} needs a gateway, or ambient clients in other networks ` +
      "cannot connect, and sidecars dial the endpoint directly",
    hint: "remove `network` if clients have a route to the endpoint; `locality` can name the site",
  };
}

function networkOf({ network, labels }: Pick<Endpoint, "network" | "labels">): string | undefined {
  return network || labels["topology.istio.io/network"];
}
