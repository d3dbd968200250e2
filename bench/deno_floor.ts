/**
 * Baseline server for Deno and grpc-js. It only sends one pre-encoded response to every client, on
 * subscription and on each change.
 *
 * Usage: deno_floor.ts ADDRESS RESPONSE [IDLE_WORKERS]
 *
 * @module
 */
import { readFileSync } from "node:fs";
import * as grpc from "@grpc/grpc-js";

const ADS = "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources";

const response = readFileSync(Deno.args[1]!);
const calls = new Set<grpc.ServerDuplexStream<unknown, unknown>>();

function report(event: string): void {
  const at = Date.now();
  Deno.stdout.writeSync(new TextEncoder().encode(`${JSON.stringify({ event, at })}\n`));
}

function serve(call: grpc.ServerDuplexStream<unknown, unknown>): void {
  calls.add(call);
  call.on("data", () => {}).once("data", () => call.write(response));
  call.on("close", () => calls.delete(call));
}

const server = new grpc.Server({ "grpc.enable_channelz": 0 });
server.register(ADS, serve, () => response, (request) => request, "bidi");
server.bindAsync(Deno.args[0]!, grpc.ServerCredentials.createInsecure(), (error) => {
  if (error) throw error;
  report("ready");
});
for (let left = Number(Deno.args[2] ?? 0); left > 0; left--) {
  new Worker("data:text/javascript,onmessage=()=>{}", { type: "module" });
}
for await (const _ of Deno.stdin.readable) {
  report("published");
  for (const call of calls) call.write(response);
}
