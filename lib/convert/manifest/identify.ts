/** Determines the kind of a manifest. */
import { describe, didYouMean } from "../../model/describe.ts";
import { type Kind, kindByName, KINDS } from "../../model/kind.ts";
import { quote } from "../rules/names.ts";
import type { Problem } from "../rules/rule.ts";

/** A supported kind, or the reason why the manifest is not supported. */
export type KindResult =
  | { readonly kind: Kind }
  | { readonly problem: Problem };

/** Hints for unsupported kinds that are often kept in the same directories as Istio manifests. */
const UNSUPPORTED_KIND_HINTS: ReadonlyMap<string, string> = new Map([
  ["Service", "define it under `services:`, with its endpoints"],
  ["Endpoints", "define them as the `endpoints` of an item under `services:`"],
  ["EndpointSlice", "define them as the `endpoints` of an item under `services:`"],
  ["Pod", "use a WorkloadEntry"],
  ["IstioOperator", "it installs Istio; apply it with istioctl"],
  ["MeshConfig", "configure mesh settings in istiod"],
  ["HTTPRoute", "the Gateway API is not supported; use a VirtualService"],
  ["GRPCRoute", "the Gateway API is not supported; use a VirtualService"],
  ["TCPRoute", "the Gateway API is not supported; use a VirtualService with `tcp`"],
  ["TLSRoute", "the Gateway API is not supported; use a VirtualService with `tls`"],
  ["GatewayClass", "the Gateway API is not supported; use a networking.istio.io Gateway"],
]);

/** Resolves a manifest's `apiVersion` and `kind` to a supported kind. */
export function identifyKind(apiVersion: unknown, kind: unknown): KindResult {
  if (apiVersion === undefined && kind === undefined) {
    const hint = "for example apiVersion: networking.istio.io/v1, kind: VirtualService";
    return failure("kind", "`apiVersion` and `kind` are missing", hint);
  }
  if (typeof kind !== "string" || kind === "") {
    return failure(
      "kind",
      `\`kind\` must be the name of a kind, not ${describe(kind)}`,
      supportedKindsHint(),
    );
  }
  if (typeof apiVersion !== "string" || apiVersion === "") {
    const known = kindByName(kind);
    const message = apiVersion === undefined || apiVersion === null
      ? "`apiVersion` is required"
      : `\`apiVersion\` must be a string, not ${describe(apiVersion)}`;
    return failure("apiVersion", message, known && `use ${newestApiVersion(known)}`);
  }
  const slash = apiVersion.indexOf("/");
  const group = slash < 0 ? "" : apiVersion.slice(0, slash);
  const known = kindByName(kind);
  if (known === undefined) return unknownKind(kind, group);
  if (group !== known.group) return wrongGroup(apiVersion, group, known);
  const version = apiVersion.slice(slash + 1);
  if (known.versions.includes(version)) return { kind: known };
  const message = `${kind} has no version ${quote(version)}`;
  const versions = known.versions.map((one) => `${known.group}/${one}`);
  return failure("apiVersion", message, `use ${versions.join(" or ")}`);
}

function unknownKind(kind: string, group: string): KindResult {
  const name = group === "" ? kind : `${kind}.${group}`;
  const message = `unsupported kind ${quote(name)}`;
  // Skip name-based hints for third-party groups, where a similar name means something else.
  const isKubernetes = !group.includes(".") || /\.(?:k8s|istio)\.io$/.test(group);
  if (!isKubernetes) return failure("kind", message, supportedKindsHint());
  const hint = UNSUPPORTED_KIND_HINTS.get(kind) ?? didYouMean(kind, KINDS.map((one) => one.kind)) ??
    supportedKindsHint();
  return failure("kind", message, hint);
}

function wrongGroup(apiVersion: string, group: string, known: Kind): KindResult {
  const { kind } = known;
  if (group === "gateway.networking.k8s.io") {
    const message = `this ${kind} belongs to the Gateway API (${group}), which is not supported`;
    return failure("apiVersion", message, `rewrite it for ${newestApiVersion(known)}`);
  }
  if (apiVersion === known.group) {
    const message = `${quote(apiVersion)} has no version`;
    return failure("apiVersion", message, `use ${newestApiVersion(known)}`);
  }
  const message = `${kind} belongs to the API group ${known.group}, not ${quote(apiVersion)}`;
  return failure("apiVersion", message, `use ${newestApiVersion(known)}`);
}

function newestApiVersion({ group, versions }: Kind): string {
  return `${group}/${versions[0]}`;
}

function supportedKindsHint(): string {
  return `supported kinds: ${KINDS.map(({ kind }) => kind).join(", ")}`;
}

function failure(key: string, message: string, hint: string | undefined): KindResult {
  return { problem: { path: [key], message, ...(hint === undefined ? {} : { hint }) } };
}
