/**
 * Baseline server for Deno and grpc-js. It only sends one pre-encoded response to every client, on
 * subscription and on each change.
 *
 * Usage: deno_floor.ts ADDRESS RESPONSE [--worker] [--named] [--tls=FOLDER]
 *
 * @module
 */
import { readFileSync } from "node:fs";
import * as grpc from "@grpc/grpc-js";
import type { Buffer } from "node:buffer";

const ADS = "/envoy.service.discovery.v3.AggregatedDiscoveryService";

const tlsFolder = Deno.args.find((arg) => arg.startsWith("--tls="))?.slice("--tls=".length);

const response = readFileSync(Deno.args[1]!);
const extras = () => import("./deno_floor_extras.ts");
const answer = Deno.args.includes("--named")
  ? (await extras()).selectByName(response)
  : () => response;
const calls = new Set<grpc.ServerDuplexStream<Buffer, Buffer>>();

function report(event: string): void {
  const at = Date.now();
  Deno.stdout.writeSync(new TextEncoder().encode(`${JSON.stringify({ event, at })}\n`));
}

function serve(call: grpc.ServerDuplexStream<Buffer, Buffer>): void {
  calls.add(call);
  call.on("data", () => {}).once("data", (request) => call.write(answer(request)));
  call.on("close", () => calls.delete(call));
}

const server = new grpc.Server({ "grpc.enable_channelz": 0 });
for (const method of ["StreamAggregatedResources", "DeltaAggregatedResources"]) {
  server.register(`${ADS}/${method}`, serve, (bytes) => bytes, (request) => request, "bidi");
}
if (tlsFolder) {
  await (await extras()).listenWithTls(server, Deno.args[0]!, tlsFolder);
  report("ready");
} else {
  server.bindAsync(Deno.args[0]!, grpc.ServerCredentials.createInsecure(), (error) => {
    if (error) throw error;
    report("ready");
  });
}
if (Deno.args.includes("--worker")) {
  new Worker("data:text/javascript,onmessage=()=>{}", { type: "module" });
}
for await (const _ of Deno.stdin.readable) {
  report("published");
  for (const call of calls) call.write(response);
}
