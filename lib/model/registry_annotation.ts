/** Marks a ServiceEntry that mirrors a service of a registry, on the edge and on every receiver. */
export const REGISTRY_ANNOTATION = "pinnace-registry";
