/**
 * Runs scenarios on a route. `route_tests.ts` starts this script in a network namespace of its own.
 *
 * Usage: main.ts providers|moves ROUTE TITLE…
 *
 * @module
 */
import { assert } from "@std/assert";
import { Authority } from "../../core/net/tls/certificates.ts";
import { Machine } from "../recipes/machine.ts";
import { prepareCalls } from "./caller.ts";
import { PORTS } from "./cases.ts";
import type { Mesh } from "./mesh.ts";
import { SECOND_PORT } from "./new_entries.ts";
import { HARMLESS_RULES } from "./other_rules.ts";
import { KEEPALIVE_PORT } from "./policies.ts";
import { LEDGER_PORT } from "./recipes.ts";
import { MOVE_ROUTES, PROVIDER_ROUTES, type Route } from "./routes.ts";
import { type Authorities, Fixtures, type Scenarios } from "./scenario.ts";

/** Runs scenarios at the same time. Returns a message for each that fails. */
async function runTogether(
  scenarios: Scenarios,
  mesh: Mesh,
  authorities: Authorities,
): Promise<string[]> {
  const results = Object.entries(scenarios).map(async ([title, scenario]) => {
    await using fixtures = new Fixtures(mesh.caller, authorities);
    try {
      await scenario.run(mesh, fixtures);
      fixtures.assertNoPlaintext();
      return [];
    } catch (error) {
      return [`${title}: ${error}`];
    }
  });
  return (await Promise.all(results)).flat();
}

async function runRoute(route: Route, titles: readonly string[]): Promise<string[]> {
  const phases = route.phases.map((all) =>
    Object.fromEntries(Object.entries(all).filter(([title]) => titles.includes(title)))
  );
  await using machine = await Machine.create();
  await using stack = new AsyncDisposableStack();
  const ports = [...PORTS, KEEPALIVE_PORT, LEDGER_PORT, SECOND_PORT];
  const trusted = await prepareCalls(machine.folder, ports);
  const untrusted = await Authority.create("private");
  const scenarios = phases.flatMap((phase) => Object.values(phase));
  const existing = [...HARMLESS_RULES, ...scenarios.flatMap((one) => one.existing ?? [])];
  const mesh = await route.start({ machine, stack, existing });
  const failures: string[] = [];
  for (const phase of phases) {
    failures.push(...await runTogether(phase, mesh, { trusted, untrusted }));
  }
  return failures;
}

const [suite, route, ...titles] = Deno.args;
const routes = suite === "moves" ? MOVE_ROUTES : PROVIDER_ROUTES;
const failures = await runRoute(routes[route!]!, titles);
assert(failures.length === 0, failures.join("\n\n"));
Deno.exit();
