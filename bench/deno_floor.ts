/**
 * Baseline server for Deno and grpc-js. It only sends one pre-encoded response to every client, on
 * subscription and on each change.
 *
 * Usage: deno_floor.ts ADDRESS RESPONSE [--worker] [--tls=FOLDER]
 *
 * @module
 */
import { readFileSync } from "node:fs";
import * as grpc from "@grpc/grpc-js";

const ADS = "/envoy.service.discovery.v3.AggregatedDiscoveryService";

const tlsFolder = Deno.args.find((arg) => arg.startsWith("--tls="))?.slice("--tls=".length);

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

/** Mutual TLS relies on the runtime's verdict alone, which Pinnace cannot (see `verify_chain.ts`). */
function credentials(): grpc.ServerCredentials {
  if (!tlsFolder) return grpc.ServerCredentials.createInsecure();
  const read = (name: string) => readFileSync(`${tlsFolder}/${name}`);
  const pair = { cert_chain: read("tls.crt"), private_key: read("tls.key") };
  return grpc.ServerCredentials.createSsl(read("ca.crt"), [pair], true);
}

const server = new grpc.Server({ "grpc.enable_channelz": 0 });
for (const method of ["StreamAggregatedResources", "DeltaAggregatedResources"]) {
  server.register(`${ADS}/${method}`, serve, () => response, (request) => request, "bidi");
}
server.bindAsync(Deno.args[0]!, credentials(), (error) => {
  if (error) throw error;
  report("ready");
});
if (Deno.args.includes("--worker")) {
  new Worker("data:text/javascript,onmessage=()=>{}", { type: "module" });
}
for await (const _ of Deno.stdin.readable) {
  report("published");
  for (const call of calls) call.write(response);
}
