/**
 * Names the Kubernetes resources that tests read and write.
 *
 * @module
 */

/** A resource of the Kubernetes API. The core group is the empty string. */
export interface Resource {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
}

export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly generation?: number;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: Readonly<Record<string, unknown>>;
  readonly status?: Readonly<Record<string, unknown>>;
}

const v1 = (group: string, plural: string): Resource => ({ group, version: "v1", plural });

export const SERVICE_ENTRIES = v1("networking.istio.io", "serviceentries");
export const WORKLOAD_ENTRIES = v1("networking.istio.io", "workloadentries");
export const AUTHORIZATION_POLICIES = v1("security.istio.io", "authorizationpolicies");
export const LEASES = v1("coordination.k8s.io", "leases");

/** Returns the API path of a collection, or with `name` of one object. */
export function pathOf(resource: Resource, namespace?: string, name?: string): string {
  const { group, version, plural } = resource;
  return [
    group === "" ? `/api/${version}` : `/apis/${group}/${version}`,
    ...(namespace === undefined ? [] : ["namespaces", namespace]),
    plural,
    ...(name === undefined ? [] : [name]),
  ].join("/");
}
