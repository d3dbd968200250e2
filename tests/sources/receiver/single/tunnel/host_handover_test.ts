/** A host passes between two sites whose endpoints are behind their tunnels. */
import { assertEquals } from "@std/assert";
import { fullTest } from "../../../../scale.ts";
import { eventually, greeting, Mesh, shows } from "./mesh.ts";

const HOST = { hosts: ["pay.test"] };

fullTest(
  "tunnel: a host has an entry with an endpoint while it passes to another site",
  async () => {
    await using mesh = new Mesh();
    await mesh.start();
    await mesh.edge("fra", [mesh.service("pay", ["a"], HOST)]);
    const [oldPort] = await mesh.reaches("pay", ["a"]);
    const start = mesh.history.length;

    // The first move keeps the name of the service, and the second changes it.
    const ams = await mesh.edge("ams", [mesh.service("pay", ["b"], HOST)]);
    await shows(ams, "status", '"conflict"');
    const fra = await mesh.edge("fra", []);
    await mesh.reaches("pay", ["b"]);
    await eventually(async () =>
      assertEquals(await greeting(mesh.address, oldPort!) === "a", false)
    );

    await mesh.edge("fra", [mesh.service("till", ["c"], HOST)]);
    await shows(fra, "status", '"conflict"');
    await mesh.edge("ams", []);
    await mesh.reaches("till", ["c"]);

    const counts = mesh.history.slice(start).map((served) => [...served.values()].flat().length);
    assertEquals(counts.filter((count) => count !== 1), []);
  },
);
