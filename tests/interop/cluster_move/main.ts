/**
 * The steps of `cluster_move_test.ts`, which starts this script in a network namespace of its own.
 *
 * @module
 */
import { Process } from "../lib/process.ts";
import { hostOf } from "../providers/mesh.ts";
import { moveWithoutWaypoint, startAmbient } from "./ambient.ts";
import { MACHINES, startBackend } from "./backends.ts";
import { Move, type MoveOptions } from "./move.ts";
import { startWithSidecar } from "./sidecar.ts";
import { followTlsRecipe } from "./tls_recipe.ts";
import type { World } from "./world.ts";

const MOVES: readonly MoveOptions[] = [
  { site: "fra", name: "orders", portNames: { http: "http", grpc: "grpc", tcp: "tcp" } },
  // On ports with names such as `web`, Istio detects the protocol.
  { site: "fra", name: "stock", portNames: { http: "web", grpc: "api", tcp: "tcp-data" } },
  {
    site: "lis",
    name: "billing",
    portNames: { http: "http-80", grpc: "grpc-9090", tcp: "tcp-7000" },
    keys: {
      healthCheck: { tcp: true },
      timeout: "30s",
      retries: 0,
      trafficPolicy: { loadBalancer: { simple: "ROUND_ROBIN" } },
    },
  },
];

/** Grants the host of each of {@link MOVES}, and those of further services at `fra`. */
async function prepare({ machine }: World, ...further: string[]): Promise<void> {
  for (const address of MACHINES) await startBackend("machine", address);
  const bySite = Map.groupBy(
    [...MOVES, ...further.map((name) => ({ site: "fra", name }))],
    ({ site }) => site,
  );
  await Promise.all(Array.from(bySite, ([site, services]) => {
    const hosts = services.map(({ name }) => `--host ${hostOf(name)}`).join(" ");
    return machine.run(`pinnace grant ${site} ${hosts} --kubeconfig $KUBECONFIG`);
  }));
}

function moveAll(world: World): Promise<void>[] {
  return MOVES.map((options) => new Move(world, options).run());
}

async function main(mesh: string | undefined): Promise<void> {
  await using stack = new AsyncDisposableStack();
  if (mesh === "ambient") {
    const world = await startAmbient(stack);
    await prepare(world, "ledger");
    await moveWithoutWaypoint(world, "ledger");
    await world.mesh.addWaypoint("shop");
    await settle(moveAll(world));
  } else if (mesh === "old receiver") {
    const world = await startWithSidecar(stack, true);
    await prepare(world);
    await settle(moveAll(world));
  } else {
    const world = await startWithSidecar(stack, false);
    await prepare(world, "pay");
    await settle([...moveAll(world), followTlsRecipe(world)]);
  }
}

/** Lets every move end, so that one failure does not hide the others. */
async function settle(moves: readonly Promise<void>[]): Promise<void> {
  const failures = (await Promise.allSettled(moves))
    .flatMap((result) => result.status === "rejected" ? [String(result.reason)] : []);
  if (failures.length > 0) throw new Error(failures.join("\n\n"));
}

addEventListener("unhandledrejection", () => Process.killAll());
await main(Deno.args[0]);
Deno.exit();
