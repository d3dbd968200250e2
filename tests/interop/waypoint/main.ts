/**
 * The steps of `waypoint_test.ts`, which starts this script in a network namespace of its own.
 *
 * @module
 */
import { variantsOf } from "../../scale.ts";
import { Process } from "../lib/process.ts";
import { Changes } from "./changes.ts";
import { followGuide } from "./guide.ts";
import { Keys, startProviders } from "./keys.ts";
import { followRemedy, waitsAtReceiver, waitsForRightBindings } from "./warnings.ts";
import { startWorld } from "./world.ts";

async function main(): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const world = await startWorld(stack);
  const { mesh, edge, fra, lis } = world;
  const publishers = [edge, fra, lis];
  const pod = await mesh.pod("shop", "web");
  await startProviders(world);

  const keys = publishers.map((publisher) => new Keys(world, publisher, pod));
  await Promise.all(keys.map((one) => one.publish()));
  const names = variantsOf("waypoint", publishers.map(({ name }) => name));
  const chosen = publishers.filter(({ name }) => names.includes(name));
  const changes: Changes[] = [];
  for (const publisher of chosen) {
    changes.push(stack.use(await Changes.publish(publisher, pod)));
  }

  const [inDepot, inShop] = await Promise.all([
    followRemedy(world, pod),
    waitsAtReceiver(world).then(() => followGuide(world)),
  ]);
  await Promise.all(publishers.map((publisher) => publisher.wait()));
  await Promise.all([
    waitsForRightBindings(world, pod),
    ...keys.filter(({ publisher }) => chosen.includes(publisher)).map((one) =>
      one.check(one.publisher === edge ? inDepot : inShop)
    ),
  ]);

  await Promise.all(changes.map((one) => one.awaitTraffic()));
  await Promise.all(changes.map((one) => one.connect()));
  await Promise.all(changes.map((one) => one.apply()));
}

addEventListener("unhandledrejection", () => Process.killAll());
await main();
Deno.exit();
