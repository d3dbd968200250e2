/**
 * Keeps the commands under test away from the developer's clusters, and from that of a CI pod.
 * Every module that starts commands imports it.
 *
 * @module
 */
import { fileURLToPath } from "node:url";

// No file can exist below this one. While the variable is set, ~/.kube/config is not read.
Deno.env.set("KUBECONFIG", `${fileURLToPath(import.meta.url)}/none`);
Deno.env.delete("KUBERNETES_SERVICE_HOST");
