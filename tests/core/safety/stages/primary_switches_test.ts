import { assert, assertEquals } from "@std/assert";
import type { StagedObject } from "../../../../lib/core/safety/stages/objects.ts";
import { HOST, primaryEntry, resourceOf, switchRoute } from "../../../primary_objects.ts";
import { Destination, endpointsIn, object, objectsOf, specsOf } from "./releases.ts";

/** One VirtualService leads to a database, and splits the requests for a web service. */
function release(primary: string, weight: number, version: string): StagedObject[] {
  const at = version === "blue" ? 1 : 2;
  const web = objectsOf({ endpoints: { [at]: version }, split: { [version]: 100 } });
  const [{ hosts, http }] = specsOf(web, "VirtualService");
  const { tcp } = switchRoute(weight).spec;
  return [
    ...web.filter(({ kind }) => kind !== "VirtualService"),
    { kind: "ServiceEntry", resource: resourceOf(primaryEntry(primary)) },
    object("VirtualService", "orders", { hosts: [...hosts, HOST], http, tcp }),
  ];
}

function databaseIn(objects: readonly StagedObject[]): string {
  const addresses = endpointsIn(objects).map(({ address }) => address)
    .filter((address) => address.startsWith("10.5."));
  return `${addresses} at ${specsOf(objects, "VirtualService")[0].tcp[0].route[0].weight}`;
}

Deno.test("primary switches: a switch is served at once in every stage, and the stages go on", () => {
  const undisturbed = new Destination(release("10.5.0.1", 1, "blue"))
    .edit(release("10.5.0.1", 1, "green")).wait();
  const end = undisturbed.history.at(-1)!.at;
  assert(end > 0);
  for (let at = 0; at < end; at += 500) {
    const wanted = release("10.5.0.2", 2, "green");
    const destination = new Destination(release("10.5.0.1", 1, "blue"))
      .edit(release("10.5.0.1", 1, "green")).wait(at);
    const before = destination.history.length;
    assertEquals(databaseIn(destination.edit(wanted).served), "10.5.0.2 at 2");

    const { history, served } = destination.wait();
    const states = new Set(history.slice(before).map(({ objects }) => databaseIn(objects)));
    assertEquals([...states], ["10.5.0.2 at 2"]);
    assertEquals([served, history.at(-1)!.at], [wanted, end]);
  }
});
