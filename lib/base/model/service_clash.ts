/** Istio prefers a Kubernetes Service to a ServiceEntry with its host, whatever is granted. */

export const SERVICE_CLASH_REMEDY = "give the service another name or host, or delete that Service";

/** The rule of the warning about an entry that is served although a Service has its host. */
export const SERVICE_HOST_RULE = "kubernetes/service-host";
