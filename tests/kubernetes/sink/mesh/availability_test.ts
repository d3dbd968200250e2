import { assertEquals } from "@std/assert";
import { ApiError } from "../../../../lib/kubernetes/api/errors.ts";
import { availabilitySteps } from "../../../../lib/kubernetes/sink/mesh/availability.ts";
import { MeshReader } from "../../../../lib/kubernetes/sink/mesh/reader.ts";

/** Takes the wanted and the available pods by Deployment, and returns those that get a warning. */
async function unavailable(pods: Record<string, [number, number?]>): Promise<string[]> {
  const items = Object.entries(pods).map(([name, [replicas, availableReplicas]]) => ({
    metadata: { namespace: "istio-system", name },
    spec: { replicas, template: { spec: { containers: [] } } },
    status: { availableReplicas },
  }));
  const reader = new MeshReader((path) =>
    path.endsWith("/deployments")
      ? Promise.resolve({ items })
      : Promise.reject(new ApiError(404, "not found"))
  );
  return availabilitySteps(await reader.read([]))
    .map(({ status, detail }) => `${status} ${/istio-system\/(\S+)/.exec(detail)![1]}`);
}

Deno.test("istiod's availability: warns of each Deployment that should have a pod", async () => {
  assertEquals(await unavailable({ istiod: [2] }), ["warning istiod"]);
  assertEquals(await unavailable({ istiod: [0] }), ["warning istiod"]);
  assertEquals(await unavailable({ istiod: [1, 1], "istiod-next": [1, 0] }), [
    "warning istiod-next",
  ]);
  assertEquals(await unavailable({ istiod: [0], "istiod-next": [2, 1], kiali: [1] }), []);
  assertEquals(await unavailable({}), []);
});
