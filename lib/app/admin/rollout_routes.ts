/** Admin routes that control a rollout. */
import type { Context, Hono } from "hono";
import type { ActionOutcome } from "../../core/publish/types.ts";
import type { Promotion } from "../../core/rollout/plan.ts";
import type { Rollout } from "../../core/rollout/rollout.ts";

/** The rollout operations that the admin routes use. */
export type RolloutControl = Pick<Rollout, "find" | "pin" | "unpin" | "promote">;

/** The rollout entries of the route index. */
export const ROLLOUT_PATHS = [
  "POST /api/v1/snapshots/ID/pin",
  "POST /api/v1/rollout/unpin",
  "POST /api/v1/rollout/promote?wave=N&id=ID&force=true",
];

/** Registers the routes. Each responds with `{ok, message}`, or with 409 and `{error}`. */
export function addRolloutRoutes(app: Hono, rollout: RolloutControl): void {
  app.post(
    "/api/v1/snapshots/:id/pin",
    async (context) => respondWithOutcome(context, await rollout.pin(context.req.param("id"))),
  );
  app.post(
    "/api/v1/rollout/unpin",
    async (context) => respondWithOutcome(context, await rollout.unpin()),
  );
  app.post("/api/v1/rollout/promote", async (context) => {
    const promotion = parsePromotion(context.req.query());
    if (typeof promotion === "string") return context.json({ error: promotion }, 400);
    return respondWithOutcome(context, await rollout.promote(promotion));
  });
}

/** Responds with `{ok, message}`, or with 409 and `{error}`. */
export function respondWithOutcome(context: Context, outcome: ActionOutcome): Response {
  return outcome.ok ? context.json(outcome) : context.json({ error: outcome.message }, 409);
}

/** Parses the query of a promote request. Returns an error message if it is invalid. */
function parsePromotion(
  { wave, id, force = "false", ...others }: Readonly<Record<string, string | undefined>>,
): Promotion | string {
  const [other] = Object.keys(others);
  if (other !== undefined) return `unknown parameter ${other}; expected wave, id or force`;
  if (wave !== undefined && !/^[1-9]\d{0,3}$/.test(wave)) {
    return "wave must be an integer from 1 to 9999";
  }
  if (force !== "true" && force !== "false") return "force must be true or false";
  return { id, force: force === "true", wave: wave === undefined ? undefined : Number(wave) };
}
