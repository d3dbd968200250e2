/**
 * Runs every case on the route that the argument names. `providers_test.ts` starts this script in a
 * network namespace of its own.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { dump } from "js-yaml";
import { Authority } from "../../core/net/tls/certificates.ts";
import { until } from "../lib/wait.ts";
import { Machine } from "../recipes/machine.ts";
import { prepareCalls } from "./caller.ts";
import { type Case, PORTS } from "./cases.ts";
import { Provider } from "./provider.ts";
import { type RouteName, ROUTES } from "./routes.ts";

function fileOf(cases: readonly Case[]): string {
  const services = cases.flatMap((one) => one.services);
  const manifests = cases.flatMap((one) => one.manifests ?? []);
  return [{ services }, ...manifests].map((one) => dump(one, { noRefs: true })).join("---\n");
}

/** Returns a message for each case that fails. */
async function runCases(route: RouteName): Promise<string[]> {
  const { cases, start } = ROUTES[route];
  await using machine = await Machine.create();
  await using stack = new AsyncDisposableStack();
  const trusted = await prepareCalls(machine.folder, PORTS);
  const untrusted = await Authority.create("private");
  const providers = new Map<Case, Provider[]>();
  for (const one of Object.values(cases)) {
    const starting = one.providers.map(async (options) =>
      stack.use(await Provider.start(options.isUntrusted ? untrusted : trusted, options))
    );
    providers.set(one, await Promise.all(starting));
  }
  const caller = stack.use(await start(fileOf(Object.values(cases)), machine, stack));
  const failures: string[] = [];
  await Promise.all(
    Object.entries(cases).map(async ([title, one]) => {
      const own = providers.get(one)!;
      try {
        await until("the check passes", () => one.check(caller, own).then(() => true), {
          every: 500,
        });
        await one.afterwards?.(caller, own);
      } catch (error) {
        failures.push(`${title}: ${error}`);
      }
    }),
  );
  return failures;
}

assertEquals(await runCases(Deno.args[0] as RouteName), []);
Deno.exit();
