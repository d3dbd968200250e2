/**
 * The actions of the admin listener that steer a rollout.
 *
 * @module
 */
import type { Context, Hono } from "hono";
import type { Outcome } from "../publish/publishing.ts";
import type { Promotion } from "../rollout/plan.ts";
import type { Rollout } from "../rollout/rollout.ts";

/** What the listener asks of the rollout. */
export type Steering = Pick<Rollout, "find" | "pin" | "unpin" | "promote">;

/** The routes, for the list of what there is. */
export const ROLLOUT_PATHS = [
  "POST /api/v1/snapshots/ID/pin",
  "POST /api/v1/rollout/unpin",
  "POST /api/v1/rollout/promote?wave=N&id=ID&force=true",
];

/** Adds the routes; each answers `{ok, message}`, or 409 with `{error}`. */
export function addRolloutRoutes(app: Hono, rollout: Steering): void {
  app.post(
    "/api/v1/snapshots/:id/pin",
    async (context) => answer(context, await rollout.pin(context.req.param("id"))),
  );
  app.post("/api/v1/rollout/unpin", async (context) => answer(context, await rollout.unpin()));
  app.post("/api/v1/rollout/promote", async (context) => {
    const promotion = readPromotion(context.req.query());
    if (typeof promotion === "string") return context.json({ error: promotion }, 400);
    return answer(context, await rollout.promote(promotion));
  });
}

/** Responds with `{ok, message}`, or with 409 and `{error}`. */
export function answer(context: Context, outcome: Outcome): Response {
  return outcome.ok ? context.json(outcome) : context.json({ error: outcome.message }, 409);
}

/** What is asked for, or what is wrong with the question. */
function readPromotion(
  { wave, id, force = "false", ...others }: Readonly<Record<string, string>>,
): Promotion | string {
  const [other] = Object.keys(others);
  if (other !== undefined) return `there is no ${other}; there are wave, id and force`;
  if (wave !== undefined && !/^[1-9]\d{0,3}$/.test(wave)) return "wave is a number from 1 on";
  if (force !== "true" && force !== "false") return "force is true or false";
  return { id, force: force === "true", wave: wave === undefined ? undefined : Number(wave) };
}
