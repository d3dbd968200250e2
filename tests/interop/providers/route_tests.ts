/** Defines a test for each route that has scenarios to run. */
import { scenariosByRoute } from "../../scale.ts";
import { interopTest } from "../lib/binaries.ts";
import { runInOwnNetwork } from "../lib/own_network.ts";
import type { Routes } from "./routes.ts";

const MAIN = new URL("main.ts", import.meta.url);

export function testRoutes(name: string, routes: Routes, hosts: Record<string, string>): void {
  const all = Object.entries(routes)
    .map(([route, { phases }]) => [route, phases.flatMap(Object.keys)] as const);
  for (const [route, titles] of scenariosByRoute(name, new Map(all))) {
    interopTest(
      `${name}: ${route}`,
      routes[route]!.peers,
      () => runInOwnNetwork(MAIN, hosts, [name, route, ...titles]),
    );
  }
}
