/**
 * Runs an Envoy whose static bootstrap is the Envoy view of some services and Istio objects, and
 * sends requests to it.
 *
 * @module
 */
import { request } from "node:http";
import type { JsonObject } from "../../../lib/base/wire/proto_json.ts";
import { envoyTranslator } from "../../../lib/core/view/envoy/translator.ts";
import { NO_ADDRESSES } from "../../../lib/core/view/translator.ts";
import { createViewBuilder } from "../../../lib/core/view/view_builder.ts";
import { resourcesOf } from "../../core/view/envoy/envoy_world.ts";
import { catalogueOf, type World } from "../../core/view/world.ts";
import { Envoy } from "./envoy.ts";
import { inline } from "./static_envoy.ts";

/**
 * Starts an Envoy with the listeners, routes, clusters and endpoints of `world`, and waits until it
 * is ready.
 */
export async function viewedEnvoy(world: World): Promise<Envoy> {
  const view = createViewBuilder(envoyTranslator).build(catalogueOf(world), NO_ADDRESSES);
  const envoy = await Envoy.run(inline(resourcesOf(view)) as JsonObject);
  try {
    await envoy.ready();
    return envoy;
  } catch (error) {
    await envoy[Symbol.asyncDispose]();
    throw error;
  }
}

/** A request to an Envoy listener. */
export interface ProxyRequest {
  readonly port: number;
  readonly host: string;
  /** Defaults to `/`. */
  readonly path?: string;
  /** Defaults to GET. */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** An HTTP response. */
export interface ProxyResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: string;
  /** The latency in milliseconds. */
  readonly took: number;
}

/** Sends one request on a new connection. Rejects if the connection fails. */
export function ask(
  { port, host, path = "/", method = "GET", headers = {} }: ProxyRequest,
): Promise<ProxyResponse> {
  const began = performance.now();
  const { promise, resolve, reject } = Promise.withResolvers<ProxyResponse>();
  const options = {
    host: "127.0.0.1",
    port,
    path,
    method,
    headers: { ...headers, host },
    agent: false,
  };
  const sent = request(options, (response) => {
    let body = "";
    response.setEncoding("utf8");
    response.on("data", (part) => body += part);
    response.on("error", reject);
    response.on("end", () => {
      const { statusCode = 0, headers } = response;
      resolve({ status: statusCode, headers, body, took: performance.now() - began });
    });
  });
  sent.on("error", reject);
  sent.end();
  return promise;
}
