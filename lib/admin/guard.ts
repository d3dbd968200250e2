/**
 * Who may do what on the admin listener. It goes by the method, so that no route can be forgotten:
 * GET and HEAD read, every other method acts.
 *
 * @module
 */
import type { Context, Next } from "hono";
import { type Denial, type Grant, isLimited, type Rights } from "../model/access.ts";
import { isLoopback } from "../base/loopback.ts";
import { type AdminToken, bears, TOKEN_FILE } from "./token.ts";

/** What `admin.allow` says. */
export interface AdminRules {
  /** Decides on whoever sent a request; undefined where there is no `allow`. */
  decide(request: Request): Promise<Grant | Denial | undefined>;
  /** Told of each request that is refused by these rules. Must not throw. */
  refused(request: Request, message: string): void;
}

/** The one route that leaves out what a caller may not read. All others tell of everything. */
const LIMITED_PATH = "/api/v1/resources";

/** What the caller may read; undefined: everything. */
export function rightsOf(context: Context): Rights | undefined {
  return context.get("rights");
}

/**
 * The token in the store may do everything. Others may what `allow` says; where there is none, reads
 * on loopback are free to whoever speaks to loopback by its name.
 */
export function guard(onLoopback: boolean, token: AdminToken, rules?: AdminRules) {
  return async (context: Context, next: Next): Promise<Response | void> => {
    const { req } = context;
    if (token.kind === "token" && bears(req.header("authorization"), token.text)) {
      return await next();
    }
    const decision = await rules?.decide(req.raw);
    if (decision === undefined) return withoutRules(context, onLoopback, token) ?? await next();
    const error = "code" in decision ? decision.message : beyond(decision, context);
    if (error === undefined) {
      context.set("rights", (decision as Grant).rule);
      return await next();
    }
    rules!.refused(req.raw, error);
    return "code" in decision && decision.code === "UNAUTHENTICATED"
      ? context.json({ error }, 401, { "www-authenticate": "Bearer" })
      : context.json({ error }, 403);
  };
}

/** Why a request goes beyond what is granted, if it does. */
function beyond({ rule, bearer }: Grant, { req }: Context): string | undefined {
  if (isRead(req.method)) {
    if (!isLimited(rule) || req.path === LIMITED_PATH) return undefined;
    return `this tells of all namespaces and kinds, and you may read only some: ask ${LIMITED_PATH}`;
  }
  if (rule?.act !== true) return "you may read, but actions need `act: true` in `admin.allow`";
  // A browser shows its certificate whichever page makes it ask.
  const origin = req.header("origin");
  if (bearer !== undefined || origin === undefined || origin === new URL(req.url).origin) {
    return undefined;
  }
  return "a page of another origin may take no action";
}

function withoutRules(
  context: Context,
  onLoopback: boolean,
  token: AdminToken,
): Response | undefined {
  const reads = isRead(context.req.method);
  const named = hostOf(context.req.header("host") ?? new URL(context.req.url).host);
  // A page in somebody's browser can reach loopback under a name of its own (DNS rebinding).
  const isForeign = onLoopback && !isLoopback(named);
  if (onLoopback && reads && !isForeign) return undefined;
  if (token.kind === "none") {
    return context.json({ error: `this needs the admin token: ${token.reason}` }, 403);
  }
  const way = isForeign && reads ? ", or a loopback address or localhost as the host asked" : "";
  const error =
    `this needs \`authorization: Bearer\` with the token in <store>/${TOKEN_FILE}${way}`;
  return context.json({ error }, 401);
}

function isRead(method: string): boolean {
  return method === "GET" || method === "HEAD";
}

function hostOf(header: string): string {
  return header.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
}
