/**
 * Which kind of object a manifest is.
 *
 * @module
 */
import { describe } from "../../model/describe.ts";
import { type Kind, kindByName, KINDS } from "../../model/kind.ts";
import { nearest } from "../../base/nearest.ts";
import { quote } from "../rules/names.ts";
import type { Problem } from "../rules/rule.ts";

/** The kind, or why it is none that is served. */
export type Identified =
  | { readonly kind: Kind }
  | { readonly problem: Problem };

/** Kinds of others that people have in the same folders, and what stands for them here. */
const ELSEWHERE: ReadonlyMap<string, string> = new Map([
  ["Service", "write it as an item of `services:`, with its endpoints"],
  ["Endpoints", "write them as `endpoints` of an item of `services:`"],
  ["EndpointSlice", "write them as `endpoints` of an item of `services:`"],
  ["Pod", "write it as a WorkloadEntry"],
  ["IstioOperator", "it installs Istio; apply it with istioctl"],
  ["MeshConfig", "mesh settings are istiod's own; give them to istiod"],
  ["HTTPRoute", "of the Gateway API; write a VirtualService"],
  ["GRPCRoute", "of the Gateway API; write a VirtualService"],
  ["TCPRoute", "of the Gateway API; write a VirtualService with `tcp`"],
  ["TLSRoute", "of the Gateway API; write a VirtualService with `tls`"],
  ["GatewayClass", "of the Gateway API; write a Gateway of networking.istio.io"],
]);

/** The kind that `apiVersion` and `kind` of a manifest say. */
export function identify(apiVersion: unknown, kind: unknown): Identified {
  if (apiVersion === undefined && kind === undefined) {
    const hint = "for example apiVersion: networking.istio.io/v1, kind: VirtualService";
    return wrong("kind", "`apiVersion` and `kind` are missing", hint);
  }
  if (typeof kind !== "string" || kind === "") {
    return wrong(
      "kind",
      `\`kind\` must be the name of a kind, not ${describe(kind)}`,
      servedKinds(),
    );
  }
  if (typeof apiVersion !== "string" || apiVersion === "") {
    const known = kindByName(kind);
    const message = `\`apiVersion\` must be text, not ${describe(apiVersion)}`;
    return wrong("apiVersion", message, known && `write ${newest(known)}`);
  }
  const slash = apiVersion.indexOf("/");
  const group = slash < 0 ? "" : apiVersion.slice(0, slash);
  const known = kindByName(kind);
  if (known === undefined) return unknownKind(kind, group);
  if (group !== known.group) return otherGroup(apiVersion, group, known);
  const version = apiVersion.slice(slash + 1);
  if (known.versions.includes(version)) return { kind: known };
  const message = `${kind} has no version ${quote(version)}`;
  const versions = known.versions.map((one) => `${known.group}/${one}`);
  return wrong("apiVersion", message, `write ${versions.join(" or ")}`);
}

function unknownKind(kind: string, group: string): Identified {
  const name = group === "" ? kind : `${kind} of ${group}`;
  const message = `${quote(name)} is no kind of object that is carried here`;
  // A kind of that name in a group of somebody else's is another thing.
  const isKubernetes = !group.includes(".") || /\.(?:k8s|istio)\.io$/.test(group);
  if (!isKubernetes) return wrong("kind", message, servedKinds());
  const meant = nearest(kind, KINDS.map((one) => one.kind));
  const hint = ELSEWHERE.get(kind) ??
    (meant === undefined ? servedKinds() : `did you mean ${meant}?`);
  return wrong("kind", message, hint);
}

function otherGroup(apiVersion: string, group: string, known: Kind): Identified {
  const { kind } = known;
  if (group === "gateway.networking.k8s.io") {
    const message = `a ${kind} of ${group} is of the Gateway API, which is not carried here`;
    return wrong("apiVersion", message, `write it as ${newest(known)}`);
  }
  if (apiVersion === known.group) {
    const message = `${quote(apiVersion)} names no version`;
    return wrong("apiVersion", message, `write ${newest(known)}`);
  }
  const message = `${kind} is of the group ${known.group}, not ${quote(apiVersion)}`;
  return wrong("apiVersion", message, `write ${newest(known)}`);
}

function newest({ group, versions }: Kind): string {
  return `${group}/${versions[0]}`;
}

function servedKinds(): string {
  return `carried are ${KINDS.map(({ kind }) => kind).join(", ")}`;
}

function wrong(key: string, message: string, hint: string | undefined): Identified {
  return { problem: { path: [key], message, ...(hint === undefined ? {} : { hint }) } };
}
