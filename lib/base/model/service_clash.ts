/** Istio prefers a Kubernetes Service to a ServiceEntry with its host, whatever is granted. */

export const SERVICE_CLASH_REMEDY = "give the service another name or host, or delete that Service";
