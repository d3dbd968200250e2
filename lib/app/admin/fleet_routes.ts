/** The routes below `/api/v1/fleet`. */
import type { Hono } from "hono";
import {
  explainMissingSite,
  findSite,
  type FleetFilter,
  listFleet,
} from "../../sites/fleet/query.ts";
import { SITE_STATES } from "../../base/model/fleet.ts";
import type { AdminSources } from "./sources.ts";

export const FLEET_PATHS: readonly string[] = [
  "/api/v1/fleet?state=STATE&version=VERSION&search=TEXT&problems=true",
  "/api/v1/fleet/NAME",
];

const NOT_A_RECEIVER = {
  error:
    "this instance is not a receiver, so it has no sites; ask the receiver that the edges dial, " +
    "with its --config or --kubeconfig",
};

export function addFleetRoutes(app: Hono, sources: Pick<AdminSources, "fleet">): void {
  app.get("/api/v1/fleet", (context) => {
    const filter = parseFilter(context.req.queries());
    if (typeof filter === "string") return context.json({ error: filter }, 400);
    const fleet = sources.fleet?.();
    return fleet ? context.json(listFleet(fleet, filter)) : context.json(NOT_A_RECEIVER, 409);
  });
  app.get("/api/v1/fleet/:name", (context) => {
    const fleet = sources.fleet?.();
    if (fleet === undefined) return context.json(NOT_A_RECEIVER, 409);
    const name = context.req.param("name");
    const site = findSite(fleet, name);
    return site
      ? context.json(site)
      : context.json({ error: explainMissingSite(fleet, name) }, 404);
  });
}

/** Returns an error message if the query is invalid. */
function parseFilter(
  query: Readonly<Record<string, readonly string[] | undefined>>,
): FleetFilter | string {
  const { state = [], version, search, problems = [], ...others } = query;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    return `unknown parameter ${unknown}; expected state, version, search or problems`;
  }
  const states = SITE_STATES.filter((one) => state.includes(one));
  if (states.length < new Set(state).size) return `state must be one of ${SITE_STATES.join(", ")}`;
  if (problems.some((value) => value !== "true")) return "write problems=true, or omit it";
  return {
    states,
    version: version?.at(-1),
    search: search?.at(-1),
    problems: problems.length > 0,
  };
}
