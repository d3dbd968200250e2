/** HTTP routes of the admin listener: health checks, metrics, status and operator actions. */
import { type Context, Hono } from "hono";
import { VERSION_HEADER } from "../../base/model/stream_headers.ts";
import { VERSION } from "../../base/util/version.ts";
import { kindByName, KINDS } from "../../base/model/kind.ts";
import { isLoopback } from "../../base/util/loopback.ts";
import type { EventQuery } from "./events.ts";
import { type AdminRules, authorize, hasCredential, rightsOf, UI_PATH } from "./authorization.ts";
import type { Health } from "./health.ts";
import { ResourceListings } from "./resource_listing.ts";
import { addRolloutRoutes, respondWithOutcome, ROLLOUT_PATHS } from "./rollout_routes.ts";
import { systemSlices } from "../../base/util/slices.ts";
import { SnapshotChanges } from "./snapshot_changes.ts";
import type { Status } from "./status_schema.ts";
import type { AdminSources } from "./sources.ts";
import type { AdminToken } from "./token.ts";
import { listBlocked, MAX_LISTED_BLOCKS } from "./blocked.ts";
import { addFleetRoutes, FLEET_PATHS } from "./fleet_routes.ts";
import { addPingRoute, PING_PATH } from "./ping_route.ts";
import { addPreviewRoute } from "./preview_route.ts";

export interface AdminOptions {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** If there is no token, requests that need one are denied with the reason. */
  readonly token: AdminToken;
  /** Absent if `admin.allow` is not set. */
  readonly rules?: AdminRules;
  readonly sources: AdminSources;
}

/** An open admin listener. */
export interface AdminServer extends AsyncDisposable {
  /** The bound `host:port`. */
  readonly address: string;
}

/** Thrown if the admin listener cannot be opened. `cause` is the system error. */
export class AdminListenError extends Error {
  override readonly name = "AdminListenError";
}

const PATHS = [
  "/healthz",
  "/readyz",
  "/metrics",
  "/api/v1/status",
  "/api/v1/sync",
  "/api/v1/peers",
  "/api/v1/findings",
  "/api/v1/blocked?name=NAMESPACE/NAME",
  "/api/v1/checks?service=NAMESPACE/NAME",
  "/api/v1/events?after=SEQ&limit=N",
  "/api/v1/resources?kind=KIND&snapshot=ID",
  "/api/v1/snapshots?changes=true",
  "POST /api/v1/snapshots/ID/confirm",
  ...ROLLOUT_PATHS,
  ...FLEET_PATHS,
  "/api/v1/sources",
  "POST /api/v1/sources/NAME/forget",
  PING_PATH,
];

/** Creates the Hono app without binding a port. A route that reads a body limits its size. */
export function adminApp({ host, token, rules, sources }: AdminOptions): Hono {
  const app = new Hono();
  const report = (context: Context, health: Health) =>
    health.ok
      ? context.text(health.note ? `ok: ${health.note}\n` : "ok\n")
      : context.text(`${health.reason}\n`, 503);
  app.get("/healthz", (context) => report(context, sources.health()));
  app.get("/readyz", (context) => report(context, sources.ready()));
  app.get("/", (context) => {
    context.header("vary", "accept");
    return isBrowser(context)
      ? context.redirect(`.${UI_PATH}/`)
      : context.text(`${PATHS.join("\n")}\n`);
  });
  app.get(UI_PATH, (context) => context.redirect(`.${UI_PATH}/`));
  app.use(authorize(isLoopback(host), token, rules));
  app.use("/api/*", (context, next) => {
    context.header(VERSION_HEADER, VERSION);
    return next();
  });
  let ui: Promise<Hono> | undefined;
  app.get(UI_PATH + "/*", async (context) => {
    ui ??= import("./ui/routes.ts").then(({ uiApp }) => uiApp(sources));
    return (await ui).fetch(context.req.raw);
  });
  app.get(
    "/metrics",
    async (context) =>
      context.text(await sources.metrics(), 200, { "content-type": "text/plain; version=0.0.4" }),
  );
  app.get("/api/v1/status", async (context) => context.json(await statusWithServices(sources)));
  const { sync } = sources;
  if (sync) app.get("/api/v1/sync", async (context) => context.json(await sync()));
  app.get("/api/v1/peers", (context) => context.json({ peers: sources.status().peers }));
  app.get("/api/v1/findings", (context) => context.json({ findings: sources.status().findings }));
  app.get(
    "/api/v1/blocked",
    (context) =>
      context.json(
        listBlocked(sources.blocked?.() ?? [], MAX_LISTED_BLOCKS, context.req.query("name")),
      ),
  );
  app.get(
    "/api/v1/checks",
    (context) => context.json({ endpoints: sources.checks?.(context.req.query("service")) ?? [] }),
  );
  app.get("/api/v1/events", (context) => {
    const query = parseEventQuery(context.req.query());
    if (typeof query === "string") return context.json({ error: query }, 400);
    return context.json({ events: sources.events(query) });
  });
  const listings = new ResourceListings();
  app.get("/api/v1/resources", (context) => listResources(context, sources, listings));
  const changes = new SnapshotChanges({
    now: () => performance.now(),
    find: (id) => sources.rollout.find(id),
  });
  app.get("/api/v1/snapshots", async (context) => {
    const { held, rollout, sources: all } = sources.status();
    const heldSources = all.flatMap(({ name, held }) => held ? [{ source: name, ...held }] : []);
    const waiting = { ...(held && { held }), heldSources };
    const stored = await sources.snapshots();
    const snapshots = context.req.query("changes") === "true"
      ? await changes.describe(stored, sources.events({}))
      : stored;
    return context.json({ snapshots, rollout, ...waiting });
  });
  app.post("/api/v1/snapshots/:id/confirm", (context) => {
    const confirmed = sources.confirm(context.req.param("id"));
    return confirmed.ok
      ? context.json({ ok: true })
      : context.json({ error: confirmed.message }, 409);
  });
  addRolloutRoutes(app, sources.rollout);
  addFleetRoutes(app, sources);
  addPreviewRoute(app, sources);
  if (sources.ping) addPingRoute(app, sources.ping);
  app.get("/api/v1/sources", (context) => context.json({ sources: sources.status().sources }));
  app.post(
    "/api/v1/sources/:name/forget",
    async (context) => respondWithOutcome(context, await sources.forget(context.req.param("name"))),
  );
  app.notFound((context) =>
    context.json({ error: `not found; available routes: ${PATHS.join(", ")}` }, 404)
  );
  app.onError((error, context) => context.json({ error: error.message }, 500));
  return app;
}

async function statusWithServices(sources: AdminSources): Promise<Status> {
  if (sources.published() === undefined) return sources.status();
  const { inputWithServices } = await import("./status_services.ts");
  return (await inputWithServices(sources, {}, systemSlices())).status;
}

/** Whether HTML is the first choice. Java's default `Accept` also starts with it, then has GIF. */
function isBrowser({ req }: Context): boolean {
  return /^text\/html\s*(?:$|,(?!\s*image\/gif))/i.test(req.header("accept") ?? "");
}

/** Streams the resources of the published or the requested snapshot as NDJSON. */
async function listResources(
  context: Context,
  { published, rollout }: AdminSources,
  listings: ResourceListings,
): Promise<Response> {
  const kind = context.req.query("kind");
  if (kind !== undefined && kindByName(kind) === undefined) {
    const known = KINDS.map((one) => one.kind).join(", ");
    return context.json({ error: `unknown kind; expected one of ${known}` }, 400);
  }
  const current = published();
  if (current === undefined) return context.json({ error: "no snapshot to serve yet" }, 503);
  const id = context.req.query("snapshot");
  const snapshot = id === undefined ? current.snapshot : await rollout.find(id);
  if (typeof snapshot === "string") return context.json({ error: snapshot }, 404);
  const rights = rightsOf(context);
  const body = listings.open({
    ...current,
    snapshot,
    ...(rights && { rights }),
    ...(kind !== undefined && { kind }),
    hasChecks: context.req.query("checks") === "true",
    hasKeys: context.req.query("keys") === "true",
    showsSecrets: hasCredential(context),
  });
  if (body === undefined) {
    return context.json({ error: "too many concurrent resource listings; try again later" }, 503);
  }
  return context.body(body, 200, { "content-type": "application/x-ndjson" });
}

/** Parses the query of `/api/v1/events`. Returns an error message if it is invalid. */
function parseEventQuery(
  params: Readonly<Record<string, string | undefined>>,
): EventQuery | string {
  const query: { after?: number; limit?: number } = {};
  for (const [key, text = ""] of Object.entries(params)) {
    if (key !== "after" && key !== "limit") {
      return `unknown parameter ${key}; expected after or limit`;
    }
    if (!/^\d{1,15}$/.test(text)) {
      return `${key} must be a non-negative integer, for example ${key}=10`;
    }
    query[key] = Number(text);
  }
  return query;
}
