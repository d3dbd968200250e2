/** The route that dials a service's endpoints. It is an action, so it always needs credentials. */
import type { Hono } from "hono";

export interface PingRequest {
  /** A name, `namespace/name` or host. */
  readonly service: string;
  /** The number or name of one of its ports. Default: all. */
  readonly port?: string | undefined;
  /** The path of an HTTP request. Without it, nothing is sent. */
  readonly path?: string | undefined;
  /** For all steps together, in milliseconds. */
  readonly timeout: number;
  /** Asks for what is served to the callers in this namespace too, which `--from` compares. */
  readonly callerNamespace?: string | undefined;
}

export const PING_PATH = "POST /api/v1/ping?service=NAME&port=PORT&path=PATH&timeout=MS";

/** In milliseconds. The admin listener allows a response 70 s. */
export const PING_TIMEOUT = { default: 15_000, max: 60_000 } as const;

/** Each ping has its own limit of open connections. */
const MAX_CONCURRENT = 4;

export function addPingRoute(app: Hono, ping: (request: PingRequest) => Promise<object>): void {
  let running = 0;
  app.post("/api/v1/ping", async (context) => {
    const query = context.req.query();
    const { service = "", port, path, timeout = PING_TIMEOUT.default, caller, ...others } = query;
    const request = { service, port, path, timeout: Number(timeout), callerNamespace: caller };
    const [unknown] = Object.keys(others);
    const error = unknown === undefined
      ? pingRequestError(request)
      : `unknown parameter ${unknown}; expected service, port, path, timeout or caller`;
    if (error !== undefined) return context.json({ error }, 400);
    if (running >= MAX_CONCURRENT) {
      return context.json({ error: "too many concurrent pings; try again later" }, 503);
    }
    running++;
    try {
      return context.json(await ping(request));
    } finally {
      running--;
    }
  });
}

export function pingRequestError(
  { service, port, path, timeout }: PingRequest,
): string | undefined {
  if (!/^[^\p{Cc}-]\P{Cc}{0,511}$/u.test(service)) {
    return "the service must be a name, namespace/name or a host, such as shop/orders";
  }
  if (port !== undefined && !/^\w[\w.-]{0,62}$/.test(port)) {
    return "the port must be a number or a port's name, such as 80 or http";
  }
  // The path becomes part of a request line.
  if (path !== undefined && !/^\/[!-~]{0,2047}$/.test(path)) {
    return "the path must start with /, as /healthz does; percent-encode spaces and non-ASCII text";
  }
  if (!(timeout >= 1 && timeout <= PING_TIMEOUT.max)) {
    return `the timeout must be from 1 ms to ${PING_TIMEOUT.max / 1000} s`;
  }
  return undefined;
}
