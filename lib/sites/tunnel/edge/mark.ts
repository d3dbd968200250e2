/** Prepares one ServiceEntry or WorkloadEntry for a sink that has a tunnel. */
import type { Finding } from "../../../base/model/finding.ts";
import { hasPrimary } from "../../../base/model/primary.ts";
import { OUT_OF_SERVICE_ANNOTATION } from "../../../base/model/registry_annotation.ts";
import type { Resource } from "../../../base/model/resource.ts";
import {
  type Permission,
  type Permissions,
  type SinkTunnelSettings,
  TUNNEL_ANNOTATION,
  type TunnelTarget,
} from "../../../base/model/tunnel.ts";
import { decodeObject } from "../../../core/snapshot/decode_object.ts";
import { editEntry } from "../../../core/snapshot/endpoints.ts";
import { SERVICE_ENTRY, WORKLOAD_ENTRY } from "../../../core/snapshot/instances.ts";
import type { Snapshot } from "../../../core/snapshot/snapshot.ts";
import { decodeEntry } from "../../../base/wire/decode_entry.ts";
import { encodeResource } from "../../../base/wire/encode_resource.ts";
import { readEntryHead } from "../../../base/wire/entry_head.ts";
import {
  type Any,
  mcpResourceCodec,
  type WorkloadEntry,
  workloadEntryCodec,
} from "../../../base/wire/messages.ts";
import { withSelectedPorts } from "../rewrite.ts";
import {
  endpointsOf,
  splitTarget,
  targetsByPort,
  targetsOf,
  type Unsupported,
} from "../targets.ts";
import { isOwn, optsOut, ownTargetsOfEntry } from "./own_objects.ts";
import { isIP } from "node:net";
import { isLoopback } from "../../../base/util/loopback.ts";
import { isMarked } from "../marks.ts";
import { isLocalAddress } from "../transport/backend.ts";
import { REPORT_REMEDIES } from "../../../base/model/wire_phrases.ts";

export const UNSUPPORTED_RULE = "tunnel/unsupported";
export const LOCAL_ADDRESS_RULE = "tunnel/local-address";

export interface MarkedObject {
  /** The object to send. Undefined for a WorkloadEntry whose address is not allowed. */
  readonly resource: Resource | undefined;
  readonly permissions?: Permissions;
  readonly finding?: Finding;
}

export interface MarkContext extends SinkTunnelSettings {
  readonly view: Snapshot;
}

export function markEntry(resource: Resource, { view, allowLocal }: MarkContext): MarkedObject {
  if (optsOut(view, SERVICE_ENTRY, resource)) return { resource };
  const found = endpointsOf(SERVICE_ENTRY, resource);
  if ("unsupported" in found) return asUnsupported(withMark(resource), found);
  const own = new Set(ownTargetsOfEntry(view, resource.name, found));
  const permissions = new Map<TunnelTarget, Permission>();
  const primary = primaryOf(resource, found.endpoints);
  const kept: WorkloadEntry[] = [];
  let refused: TunnelTarget | undefined;
  for (const endpoint of found.endpoints) {
    const verdict = permit(targetsByPort(endpoint, found.ports).values(), own, allowLocal);
    refused ??= verdict.refused;
    if (verdict.refused !== undefined) continue;
    kept.push(endpoint);
    for (const [target, permission] of verdict.permissions) {
      permissions.set(target, { ...permission, ...primary });
    }
  }
  if (refused === undefined) return { resource: withMark(resource), permissions };
  const finding = localAddressFinding(resource.name, refused);
  return { resource: withMark(withOnly(resource, kept)), permissions, finding };
}

/** An edit of the service's ports changes the targets, but the primary stays the same. */
function primaryOf(
  entry: Resource,
  endpoints: readonly WorkloadEntry[],
): Pick<Permission, "primary" | "hosts"> {
  if (endpoints.length !== 1) return {};
  if (!hasPrimary(decodeObject(SERVICE_ENTRY, entry).annotations)) return {};
  const { address, ports } = endpoints[0]!;
  const numbers = [...new Set(Object.values(ports))].sort();
  const { hosts } = readEntryHead(entry.bytes);
  return { primary: `${address.toLowerCase()} ${numbers}`, hosts };
}

/** `selecting` has the ServiceEntries that select the workload. It opts out if all of them do. */
export function markWorkload(
  resource: Resource,
  selecting: readonly Resource[],
  { view, allowLocal }: MarkContext,
): MarkedObject {
  const isUnneeded = selecting.length > 0 && !isMarked(WORKLOAD_ENTRY, resource) &&
    selecting.every((entry) => optsOut(view, SERVICE_ENTRY, entry));
  if (isUnneeded || optsOut(view, WORKLOAD_ENTRY, resource)) return { resource };
  const found = withTargets(resource, selecting);
  if ("unsupported" in found) {
    // The receiver blocks a workload without ports. With only some, it would serve it.
    const spec = decodeObject(WORKLOAD_ENTRY, resource).spec as WorkloadEntry;
    return asUnsupported(
      withMark(resource, workloadEntryCodec.pack({ ...spec, ports: {} })),
      found,
    );
  }
  const own = new Set(ownTargetsOfWorkload(view, resource, selecting));
  const { permissions, refused } = permit(found.targets, own, allowLocal);
  if (refused === undefined) return { resource: withMark(found.resource), permissions };
  return {
    resource: permissions.size > 0 ? withMark(found.resource) : undefined,
    permissions,
    finding: localAddressFinding(resource.name, refused),
  };
}

/** Another source must not open further ports of a local workload by selecting it. */
function ownTargetsOfWorkload(
  view: Snapshot,
  workload: Resource,
  selecting: readonly Resource[],
): readonly TunnelTarget[] {
  if (!isOwn(view, WORKLOAD_ENTRY, workload.name)) return [];
  const found = withTargets(
    workload,
    selecting.filter(({ name }) => isOwn(view, SERVICE_ENTRY, name)),
  );
  return "unsupported" in found ? [] : found.targets;
}

function withTargets(
  workload: Resource,
  selecting: readonly Resource[],
): { readonly resource: Resource; readonly targets: readonly TunnelTarget[] } | Unsupported {
  const resource = withSelectedPorts(workload, selecting);
  if ("unsupported" in resource) return resource;
  const found = targetsOf(WORKLOAD_ENTRY, resource);
  return "unsupported" in found ? found : { resource, targets: found.targets };
}

/** A name that resolves to a local address is refused later, when a connection needs it. */
function permit(
  targets: Iterable<TunnelTarget>,
  own: ReadonlySet<TunnelTarget>,
  allowLocal: boolean,
): { readonly permissions: Permissions; readonly refused: TunnelTarget | undefined } {
  const permissions = new Map<TunnelTarget, Permission>();
  let refused: TunnelTarget | undefined;
  for (const target of targets) {
    const mayBeLocal = allowLocal || own.has(target);
    if (mayBeLocal || !isLocalHost(splitTarget(target).host)) {
      permissions.set(target, { mayBeLocal });
    } else refused ??= target;
  }
  return { permissions, refused };
}

function isLocalHost(host: string): boolean {
  return isIP(host) === 0 ? isLoopback(host) : isLocalAddress(host);
}

/** The object is still sent, so that the receiver blocks it and keeps the version that it serves. */
function asUnsupported(resource: Resource, { unsupported }: Unsupported): MarkedObject {
  const finding: Finding = {
    severity: "error",
    rule: UNSUPPORTED_RULE,
    subject: resource.name,
    message: unsupported.reason,
    hint: unsupported.remedy,
  };
  return { resource, finding };
}

function localAddressFinding(subject: string, target: TunnelTarget): Finding {
  return {
    severity: "error",
    rule: LOCAL_ADDRESS_RULE,
    subject,
    message: `the tunnel leaves out ${target}, a loopback or link-local endpoint that is not ` +
      "from the edge's files",
    hint: REPORT_REMEDIES.localAddress,
  };
}

function withOnly(entry: Resource, endpoints: readonly WorkloadEntry[]): Resource {
  const decoded = decodeEntry(entry)!;
  if (endpoints.length > 0) return editEntry(entry, decoded, { endpoints });
  // With resolution DNS, an entry without endpoints would lead to its own host.
  const annotations = { ...decoded.annotations, [OUT_OF_SERVICE_ANNOTATION]: "true" };
  return editEntry(entry, { ...decoded, annotations }, { endpoints, resolution: "STATIC" });
}

function withMark(resource: Resource, newBody?: Any): Resource {
  const { metadata, body } = mcpResourceCodec.decode(resource.bytes);
  const { labels, createTime } = metadata!;
  const annotations = { ...metadata!.annotations, [TUNNEL_ANNOTATION]: "true" };
  const [namespace, name] = resource.name.split("/") as [string, string];
  const options = { timeCounts: true };
  return encodeResource(
    { namespace, name, labels, annotations },
    newBody ?? body!,
    createTime,
    options,
  );
}
