/**
 * Sends requests through the sidecar at a fixed rate. Only the sidecar retries. Times are in seconds.
 *
 * @module
 */
import { errorMessage } from "../../../lib/base/util/error_message.ts";
import { pause } from "../lib/wait.ts";
import { PORTS } from "../tunnel/backends.ts";
import { hostOf } from "../tunnel/site.ts";
import { type HostName, HOSTS, SITES } from "./events.ts";
import type { Request } from "./verdict.ts";

interface Kind {
  readonly hosts: readonly HostName[];
  readonly every: number;
  readonly takes: number;
  readonly timeout: number;
}

const KINDS: readonly Kind[] = [
  { hosts: HOSTS, every: 0.2, takes: 0, timeout: 5 },
  // The timeout outlasts a stalled link and TCP's backoff after it.
  { hosts: SITES, every: 1, takes: 10, timeout: 75 },
];

const ANSWERS: Readonly<Record<HostName, readonly string[]>> = {
  fra: ["fra"],
  ams: ["ams"],
  shared: SITES,
  failover: ["primary", "fra"],
};

export function now(): number {
  return performance.now() / 1000;
}

export function sleep(seconds: number): Promise<void> {
  return pause(Math.max(seconds, 0) * 1000);
}

/** Sends requests until the process exits. The result grows with each, in the order of sending. */
export function startTraffic(): readonly Request[] {
  // The client would repeat a request that fails on a connection from its pool.
  const client = Deno.createHttpClient({ allowHost: true, poolMaxIdlePerHost: 0 });
  const requests: Request[] = [];
  for (const { hosts, every, takes, timeout } of KINDS) {
    for (const host of hosts) {
      setInterval(() => {
        const request = { host, takes, sent: now() };
        requests.push(request);
        send(client, request, timeout);
      }, every * 1000);
    }
  }
  return requests;
}

async function send(client: Deno.HttpClient, request: Request, timeout: number): Promise<void> {
  try {
    const response = await fetch(`http://127.0.0.1:${PORTS.web}/${request.takes}`, {
      client,
      headers: { host: hostOf(request.host) },
      signal: AbortSignal.timeout(timeout * 1000),
    });
    const text = await response.text();
    if (response.ok && ANSWERS[request.host].includes(text)) request.answer = text;
    else {
      request.error = `${response.status} ${
        text.replace(/^upstream connect error.*reset reason: /, "")
      }`;
    }
  } catch (error) {
    request.error = now() - request.sent >= timeout ? "timeout" : errorMessage(error);
  }
  request.ended = now();
}
