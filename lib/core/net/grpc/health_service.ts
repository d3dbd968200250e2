/** Implements `grpc.health.v1.Health` for load balancers and Kubernetes probes. */
import {
  healthCheckRequestCodec,
  healthCheckResponseCodec,
  healthListResponseCodec,
  type ServingStatus,
} from "../../../base/wire/grpc_messages.ts";
import { respond } from "./one_request.ts";
import type { PushStream } from "./push_stream.ts";
import type { PushServer } from "./server.ts";
import type { ServingState } from "./serving_state.ts";
import { readRequest, serviceNames } from "./service_helpers.ts";

const SERVICE = "/grpc.health.v1.Health";

/** Maximum request size in bytes. A request holds only a service name. */
const MAX_REQUEST_SIZE = 10_000;

/** The service name that stands for the whole server. */
const WHOLE_SERVER = "";

/**
 * Adds the health service, which reports on the whole server and on each service by name. `Check`
 * and `List` are still served while the server drains.
 */
export function addHealth(server: PushServer, state: ServingState): void {
  const statusOf = (service: string): ServingStatus => {
    const known = service === WHOLE_SERVER || serviceNames(server).includes(service);
    if (!known) return "SERVICE_UNKNOWN";
    return state.serving ? "SERVING" : "NOT_SERVING";
  };
  server.addCall(`${SERVICE}/Check`, (stream, bytes) => {
    const request = readRequest(bytes, healthCheckRequestCodec);
    if ("refused" in request) return stream.end(request.refused);
    check(stream, request.read.service, statusOf(request.read.service));
  }, { whileDraining: true, maxRequestBytes: MAX_REQUEST_SIZE });
  server.addCall(`${SERVICE}/List`, (stream) => {
    const names = [WHOLE_SERVER, ...serviceNames(server)];
    const statuses = Object.fromEntries(names.map((name) => [name, { status: statusOf(name) }]));
    respond(stream, healthListResponseCodec.encode({ statuses }));
  }, { whileDraining: true, maxRequestBytes: MAX_REQUEST_SIZE });
  server.addCall(`${SERVICE}/Watch`, (stream, bytes) => {
    const request = readRequest(bytes, healthCheckRequestCodec);
    if ("refused" in request) return stream.end(request.refused);
    watch(stream, state, () => statusOf(request.read.service));
  }, { maxRequestBytes: MAX_REQUEST_SIZE });
}

function check(stream: PushStream, service: string, status: ServingStatus): void {
  if (status !== "SERVICE_UNKNOWN") {
    return respond(stream, healthCheckResponseCodec.encode({ status }));
  }
  const shown = service.slice(0, 200);
  stream.end({
    code: "NOT_FOUND",
    message: `unknown service ${shown}; Health/List returns the available services`,
  });
}

/** Sends the current status and then each change. Changes during a write are coalesced. */
function watch(stream: PushStream, state: ServingState, statusOf: () => ServingStatus): void {
  let sent: ServingStatus | undefined;
  let writing = false;
  const send = async () => {
    if (writing) return;
    writing = true;
    while (!stream.signal.aborted && sent !== statusOf()) {
      sent = statusOf();
      const bytes = healthCheckResponseCodec.encode({ status: sent });
      await stream.write({ pieces: [bytes], length: bytes.length }).catch(() => {}); // stream ended
    }
    writing = false;
  };
  const watching = state.watch(() => void send());
  stream.signal.addEventListener("abort", () => watching[Symbol.dispose](), { once: true });
  void send();
}
