/**
 * Reads write requests from the audit log of kube-apiserver.
 *
 * @module
 */

/** A request to create, change or delete an object. */
export interface KubeWrite {
  readonly user: string;
  readonly verb: string;
  /** The plural name, such as `serviceentries`. */
  readonly resource: string;
  readonly subresource?: string;
  readonly namespace?: string;
  /** A POST has no name until it is complete. */
  readonly name?: string;
  /** The path and query. */
  readonly uri: string;
  /** The HTTP status, once the request is complete. */
  readonly code: number | undefined;
}

interface AuditEvent {
  readonly auditID: string;
  readonly verb: string;
  readonly requestURI: string;
  readonly user: { readonly username: string };
  readonly objectRef?: Pick<KubeWrite, "resource" | "subresource" | "namespace" | "name">;
  readonly responseStatus?: { readonly code: number };
}

/** Logs each write when it is received and when it is complete, except the server's own. */
export const AUDIT_POLICY = {
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  rules: [
    { level: "None", users: ["system:apiserver"] },
    { level: "Metadata", verbs: ["create", "update", "patch", "delete", "deletecollection"] },
  ],
};

/** Returns the writes in the order of their arrival. */
export async function readWrites(file: string): Promise<KubeWrite[]> {
  const writes = new Map<string, KubeWrite>();
  // The last line is empty, or still being written.
  for (const line of (await Deno.readTextFile(file)).split("\n").slice(0, -1)) {
    const { auditID, verb, requestURI, user, objectRef, responseStatus }: AuditEvent = JSON.parse(
      line,
    );
    if (objectRef === undefined || requestURI.includes("dryRun=")) continue;
    const code = responseStatus?.code;
    writes.set(auditID, { ...objectRef, user: user.username, verb, uri: requestURI, code });
  }
  return [...writes.values()];
}
