/** Finds out what a port speaks after HTTP/2 has failed. These attempts send no token or header. */
import { formatHostPort } from "../../../base/util/host_port.ts";
import { sendRequest } from "../../net/http/client.ts";
import type { CallOutcome, CheckedAddress } from "./endpoint.ts";
import { inspectionAdvice } from "../../net/path_advice.ts";
import { within } from "./network.ts";
import { type CheckStep, failed } from "./step.ts";
import { type ConnectCode, connectErrorOf, TimeoutError } from "../../net/connect_error.ts";

/** A method that changes nothing. Only the connection before it matters. */
const HARMLESS_PATH = "/grpc.health.v1.Health/Check";

const NEEDS_TLS = failed(
  "tls",
  "the port requires TLS, but the connection is plaintext",
  "set `tls` for this address",
);

const NO_TLS = failed(
  "tls",
  "the port does not speak TLS",
  "remove `tls` for this address, or enable TLS on the server",
);

/** Returns the failed step if the port needs TLS, has no TLS, or speaks only HTTP/1. */
export async function explainOtherProtocol(
  endpoint: CheckedAddress,
  { stages, error }: CallOutcome,
): Promise<CheckStep | undefined> {
  const code = connectErrorOf(error)?.code;
  if (endpoint.target.tls === undefined) {
    if (code === "needsTls" || await speaksTls(endpoint)) return NEEDS_TLS;
    return code === "http1" ? await explainHttp1(endpoint) : undefined;
  }
  if (code === "notHttp2") {
    return await explainHttp1(endpoint);
  }
  if (
    stages.has("tls") || !(code === "notTls" || code === "closed" || error instanceof TimeoutError)
  ) {
    return undefined;
  }
  const plain = endpoint.anonymous(false);
  const outcome = await plain.call(HARMLESS_PATH, new Uint8Array());
  if (connectErrorOf(outcome.error)?.code === "http1") {
    return { ...await explainHttp1(plain), step: "tls" };
  }
  return outcome.stages.has("http2") || code === "notTls" ? NO_TLS : undefined;
}

/** The failures that only a TLS server can cause. */
const TLS_ANSWERS: readonly (ConnectCode | undefined)[] = [
  "unknownCa",
  "wrongName",
  "invalidCertificate",
  "handshake",
  "notHttp2",
];

async function speaksTls(endpoint: CheckedAddress): Promise<boolean> {
  const { stages, error } = await endpoint.anonymous(true).call(HARMLESS_PATH);
  return stages.has("tls") ||
    TLS_ANSWERS.includes(connectErrorOf(error)?.code);
}

async function explainHttp1(endpoint: CheckedAddress): Promise<CheckStep> {
  const page = await frontPage(endpoint).catch(() => undefined);
  if (page?.includes("/api/v1/status") && page.includes("/readyz")) {
    return failed(
      "protocol",
      "this is the admin port of a Pinnace",
      "dial its `receive` address for a sink, or a `listen` address for a pull",
    );
  }
  const secure = endpoint.target.tls !== undefined;
  if (page === undefined && secure) {
    const remedy = "check the port; if it is a load balancer, enable HTTP/2 there; " +
      inspectionAdvice(endpoint.target.host);
    return failed("protocol", "the port speaks TLS, but not HTTP/2", remedy);
  }
  return failed(
    "protocol",
    `the port speaks ${secure ? "" : "plaintext "}HTTP/1, and gRPC needs HTTP/2`,
    "if it is a load balancer, enable HTTP/2 there or pass TCP through; otherwise it is a web " +
      "server, so check the port",
  );
}

/** Returns the beginning of the response to `GET /`. */
function frontPage({ target, timeout, context }: CheckedAddress): Promise<string> {
  const { host, port, tls, proxy } = target;
  const url = new URL(`${tls ? "https" : "http"}://${formatHostPort(host, port)}/`);
  // The page only refines the message, and must not be fetched past the configured proxy.
  if (proxy !== undefined) return Promise.reject(new Error("the port is behind a proxy"));
  return within(timeout, context.clock, async (signal) => {
    using response = await sendRequest({ url, ...(tls && { tls }) }, { method: "GET", signal });
    return (await response.body.next()).value ?? "";
  });
}
