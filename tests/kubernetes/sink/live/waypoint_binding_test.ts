import { assertEquals } from "@std/assert";
import { ObjectIndex } from "../../../../lib/kubernetes/sink/live/object_index.ts";
import { waypointBindingOf } from "../../../../lib/kubernetes/sink/live/waypoint_binding.ts";
import { entry, planOf, stored } from "../objects.ts";

function statusWith(status: string, message: unknown, reason = "WaypointAccepted") {
  const other = { type: "istio.io/WaypointMissing", status: "True", message: "other" };
  return { conditions: [other, { type: "istio.io/WaypointBound", status, reason, message }] };
}

const ATTACHED = "Successfully attached to waypoint egress/gate.v2";

Deno.test("waypoint binding: names the waypoint, whatever sentence follows", () => {
  for (const rest of ["", ". Ingress traffic will traverse the waypoint", "."]) {
    assertEquals(waypointBindingOf(statusWith("True", ATTACHED + rest)), {
      isBound: true,
      name: "egress/gate.v2",
    });
  }
  assertEquals(waypointBindingOf(statusWith("True", 7)), { isBound: true, name: undefined });
});

Deno.test("waypoint binding: a refusal keeps istiod's reason", () => {
  const message = 'waypoint "shop/typo" is not ready';
  assertEquals(waypointBindingOf(statusWith("False", message, "WaypointIsNotReady")), {
    isBound: false,
    reason: "WaypointIsNotReady",
    message,
  });
});

Deno.test("waypoint binding: a status without the condition has none", () => {
  for (
    const status of [undefined, null, "x", {}, { conditions: "x" }, { conditions: [null, {}] }]
  ) {
    assertEquals(waypointBindingOf(status), undefined);
  }
});

Deno.test("waypoint binding: a change wakes listeners, and causes no write", () => {
  const resource = entry("shop/a");
  const bound = stored(resource, "edge", { resourceVersion: "11" }, statusWith("True", ATTACHED));
  const seen: unknown[] = [];
  const index = new ObjectIndex(({ waypoint }) => seen.push(waypoint?.isBound));
  index.written(stored(resource));
  index.observe(bound);
  assertEquals(seen, [undefined, undefined, true]);
  assertEquals(planOf([resource], [bound]).writes, []);
});
