/** Marks a ServiceEntry that mirrors a service of a registry, on the edge and on every receiver. */
export const REGISTRY_ANNOTATION = "pinnace-registry";

/**
 * Marks an entry without endpoints whose service is still registered, but has no instance that can
 * take its traffic. Guards do not count it as lost, because a hold would serve dead endpoints.
 */
export const OUT_OF_SERVICE_ANNOTATION = "pinnace-out-of-service";

/**
 * Marks a generated ServiceEntry with several instances on one address, healthy or not. Ambient
 * mode keeps one inline endpoint per address, so the Kubernetes writer uses WorkloadEntries.
 */
export const SHARED_ADDRESS_ANNOTATION = "pinnace-shared-address";
