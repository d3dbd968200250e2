/** Reads a client's namespace and labels from its node, in the format that Istio proxies use. */
import type { PeerFacts } from "../../base/model/peer_rules.ts";

/** The namespace and labels that a client reports. */
export interface ClientWorkload {
  /** Absent if the client reports no namespace. */
  readonly namespace?: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Returns undefined if the peer reports neither a namespace nor labels. */
export function workloadOf({ id, metadata, labels = {} }: PeerFacts): ClientWorkload | undefined {
  const reported = Object.hasOwn(metadata, "NAMESPACE")
    ? metadata["NAMESPACE"]!
    : namespaceFromNodeId(id);
  if (reported !== "") return { namespace: reported, labels };
  return Object.keys(labels).length === 0 ? undefined : { labels };
}

/** Whether the client has all the wanted labels. */
export function hasLabels(
  { labels }: ClientWorkload,
  wanted: Readonly<Record<string, string>>,
): boolean {
  return Object.entries(wanted).every(([key, value]) =>
    Object.hasOwn(labels, key) && labels[key] === value
  );
}

/**
 * Extracts the namespace from a node id such as
 * `sidecar~192.0.2.1~web-1.shop~shop.svc.cluster.local`. Returns "" for any other format.
 */
function namespaceFromNodeId(id: string): string {
  const parts = id.split("~");
  const workload = parts.length === 4 ? parts[2]! : "";
  return workload.includes(".") ? workload.slice(workload.lastIndexOf(".") + 1) : "";
}
