/**
 * Authorization for the admin listener. It is based on the HTTP method so that no route can be
 * missed: GET and HEAD are reads, and every other method is an action.
 */
import type { Context, Next } from "hono";
import { type AccessScope, type Denial, type Grant, isLimited } from "../model/access.ts";
import { isLoopback } from "../base/loopback.ts";
import { type AdminToken, hasBearerToken, TOKEN_FILE } from "./token.ts";

/** The access rules from `admin.allow`. */
export interface AdminRules {
  /** Authenticates and authorizes the caller. Resolves to undefined if `allow` is not set. */
  decide(request: Request): Promise<Grant | Denial | undefined>;
  /** Called for each request that these rules deny. Must not throw. */
  refused(request: Request, message: string): void;
}

/** The only route that filters its response by the caller's permissions. */
const FILTERED_PATH = "/api/v1/resources";

/** Returns the caller's read permissions, or undefined if they are unrestricted. */
export function rightsOf(context: Context): AccessScope | undefined {
  return context.get("rights");
}

/**
 * Returns the authorization middleware. The admin token grants full access, and other callers are
 * checked against `allow`. Without `allow`, a loopback listener permits unauthenticated reads if
 * the Host header also names a loopback host.
 */
export function authorize(onLoopback: boolean, token: AdminToken, rules?: AdminRules) {
  return async (context: Context, next: Next): Promise<Response | void> => {
    const { req } = context;
    if (token.kind === "token" && hasBearerToken(req.header("authorization"), token.text)) {
      return await next();
    }
    const decision = await rules?.decide(req.raw);
    if (decision === undefined) {
      return checkDefaultAccess(context, onLoopback, token) ?? await next();
    }
    const error = "code" in decision ? decision.message : permissionError(decision, context);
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

/** Returns an error message if the request exceeds the caller's permissions. */
function permissionError({ rule, bearer }: Grant, { req }: Context): string | undefined {
  if (isRead(req.method)) {
    if (!isLimited(rule) || req.path === FILTERED_PATH) return undefined;
    return `this route needs read access to all namespaces and kinds; use ${FILTERED_PATH}`;
  }
  if (rule?.act !== true) {
    return "your access is read-only; actions require `act: true` in `admin.allow`";
  }
  // Prevent CSRF: a browser presents its client certificate for requests from any page.
  const origin = req.header("origin");
  if (bearer !== undefined || origin === undefined || origin === new URL(req.url).origin) {
    return undefined;
  }
  return "cross-origin actions are not allowed";
}

function checkDefaultAccess(
  context: Context,
  onLoopback: boolean,
  token: AdminToken,
): Response | undefined {
  const reads = isRead(context.req.method);
  const requestHost = hostOf(context.req.header("host") ?? new URL(context.req.url).host);
  // A web page can reach loopback through its own host name (DNS rebinding).
  const isForeignHost = onLoopback && !isLoopback(requestHost);
  if (onLoopback && reads && !isForeignHost) return undefined;
  if (token.kind === "none") {
    return context.json(
      { error: `the admin token is required but unavailable: ${token.reason}` },
      403,
    );
  }
  const hostHint = isForeignHost && reads
    ? ", or use localhost or a loopback address as the Host"
    : "";
  const error =
    `unauthorized; send \`authorization: Bearer\` with the token in <store>/${TOKEN_FILE}${hostHint}`;
  return context.json({ error }, 401);
}

function isRead(method: string): boolean {
  return method === "GET" || method === "HEAD";
}

function hostOf(header: string): string {
  return header.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
}
