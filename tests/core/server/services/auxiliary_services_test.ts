/** Tests the health and reflection services on a real port with grpc-js clients. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import http2 from "node:http2";
import protobuf from "protobufjs/light.js";
import descriptor from "protobufjs/ext/descriptor.js";
import { addCertificateService } from "../../../../lib/core/server/services/certificate_service.ts";
import { listen, type Listener } from "../../../../lib/core/net/listen/listener.ts";
import { Sender } from "../../../../lib/core/net/grpc/sender.ts";
import { PushServer } from "../../../../lib/core/net/grpc/server.ts";
import { ServingState } from "../../../../lib/core/net/grpc/serving_state.ts";
import { addAuxiliaryServices } from "../../../../lib/core/server/services/auxiliary_services.ts";
import {
  healthCheckRequestCodec,
  healthCheckResponseCodec,
  healthListResponseCodec,
  REFLECTION_VERSIONS,
  reflectionRequestCodec,
  reflectionResponseCodec,
  type ReflectionVersion,
  type ServerReflectionResponse,
} from "../../../../lib/base/wire/grpc_messages.ts";
import { messageOf } from "../serving.ts";
import { type Call, Caller } from "../serving.ts";
import { now, until } from "../../net/sockets.ts";

const ADS = "envoy.service.discovery.v3.AggregatedDiscoveryService";
const NAMES = [
  ADS,
  "grpc.health.v1.Health",
  "grpc.reflection.v1.ServerReflection",
  "grpc.reflection.v1alpha.ServerReflection",
];

/** A server with the auxiliary services and a stub ADS method. */
class AuxiliaryServer implements AsyncDisposable {
  readonly state = new ServingState();
  readonly server: PushServer;
  readonly #sender = new Sender({ now });
  readonly #listener: Listener;
  readonly caller: Caller;

  private constructor(server: PushServer, listener: Listener) {
    this.server = server;
    this.#listener = listener;
    this.caller = new Caller(listener.address.port);
    addAuxiliaryServices(server, { state: this.state, sender: this.#sender });
    server.addStream(`/${ADS}/StreamAggregatedResources`, (stream) => stream.end());
    addCertificateService(server); // Only returns UNIMPLEMENTED, with an explanation.
  }

  static async start(): Promise<AuxiliaryServer> {
    const server = new PushServer({ now });
    return new AuxiliaryServer(
      server,
      await listen({ host: "127.0.0.1", port: 0 }, server, { now }),
    );
  }

  /** Returns the health status of a service. */
  async check(service: string): Promise<string> {
    const bytes = await this.caller.unary(
      "/grpc.health.v1.Health/Check",
      healthCheckRequestCodec.encode({ service }),
    );
    return healthCheckResponseCodec.decode(bytes).status;
  }

  watch(service: string): Call {
    const call = this.caller.call("/grpc.health.v1.Health/Watch");
    call.send(healthCheckRequestCodec.encode({ service })).raw.end();
    return call;
  }

  /** Opens a stream whose client never reads. It blocks a drain until it is disposed. */
  async stall(): Promise<Disposable> {
    const path = "/test.Stalled/Read";
    const opened = Promise.withResolvers<void>();
    this.server.addStream(path, (stream) => {
      stream.write(messageOf(new Uint8Array(1_000_000))).catch(() => {});
      opened.resolve();
    });
    const session = http2.connect(`http://127.0.0.1:${this.#listener.address.port}`);
    session.on("error", () => {})
      .request({ ":method": "POST", ":path": path, "content-type": "application/grpc" })
      .on("error", () => {}).pause();
    await opened.promise;
    return { [Symbol.dispose]: () => session.destroy() };
  }

  reflection(version: ReflectionVersion): Reflection {
    return new Reflection(this.caller, version);
  }

  async [Symbol.asyncDispose]() {
    await this.caller[Symbol.asyncDispose]();
    await this.#listener[Symbol.asyncDispose]();
    await this.server[Symbol.asyncDispose]();
    await until(() => this.server.connections === 0, "every connection is closed");
    this.#sender[Symbol.dispose]();
  }
}

/** A client stream of the reflection service. */
class Reflection {
  readonly call: Call;
  readonly #version: ReflectionVersion;

  constructor(caller: Caller, version: ReflectionVersion) {
    this.#version = version;
    this.call = caller.call(`/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`);
  }

  send(request: Parameters<ReturnType<typeof reflectionRequestCodec>["encode"]>[0]): void {
    this.call.send(reflectionRequestCodec(this.#version).encode(request));
  }

  get answers(): ServerReflectionResponse[] {
    return this.call.received.map((bytes) => reflectionResponseCodec(this.#version).decode(bytes));
  }

  async ask(request: Parameters<Reflection["send"]>[0]): Promise<ServerReflectionResponse> {
    const before = this.call.received.length;
    this.send(request);
    await until(() => this.call.received.length > before, "a response arrives");
    return this.answers[before]!;
  }

  /** Returns the paths of the files that describe a symbol, in response order. */
  async files(fileContainingSymbol: string): Promise<string[]> {
    const { fileDescriptorResponse } = await this.ask({ fileContainingSymbol });
    return fileDescriptorResponse!.fileDescriptorProto.map((bytes) => fileOf(bytes).name as string);
  }
}

const FILE = (descriptor as unknown as protobuf.Namespace).lookupType("FileDescriptorProto");

function fileOf(bytes: Uint8Array): Record<string, unknown> {
  return FILE.toObject(FILE.decode(bytes), { defaults: true });
}

function statuses(call: Call): string[] {
  return call.received.map((bytes) => healthCheckResponseCodec.decode(bytes).status);
}

Deno.test("health: reports NOT_SERVING until the server is ready, then SERVING", async () => {
  await using auxiliary = await AuxiliaryServer.start();
  for (const service of ["", ...NAMES]) assertEquals(await auxiliary.check(service), "NOT_SERVING");
  auxiliary.state.set(true);
  for (const service of ["", ...NAMES]) assertEquals(await auxiliary.check(service), "SERVING");
});

Deno.test("health: Check returns NOT_FOUND for an unknown service", async () => {
  await using auxiliary = await AuxiliaryServer.start();
  const error = await assertRejects(
    () => auxiliary.check("no.such.Service"),
    Error,
    "no.such.Service",
  );
  assertEquals((error as Error & { code: number }).code, 5);
});

Deno.test("health: List includes every service and the server itself", async () => {
  await using auxiliary = await AuxiliaryServer.start();
  auxiliary.state.set(true);
  const bytes = await auxiliary.caller.unary("/grpc.health.v1.Health/List", new Uint8Array(0));
  const { statuses } = healthListResponseCodec.decode(bytes);
  assertEquals(
    Object.entries(statuses).map(([name, { status }]) => [name, status]).sort(),
    ["", ...NAMES].map((name) => [name, "SERVING"]).sort(),
  );
});

Deno.test("health: Watch sends the current status, then every change", async () => {
  await using auxiliary = await AuxiliaryServer.start();
  const calls = [auxiliary.watch(""), auxiliary.watch(ADS)];
  for (const call of calls) {
    await until(() => call.received.length === 1, "the first status arrives");
  }
  auxiliary.state.set(true);
  for (const call of calls) {
    await until(() => call.received.length === 2, "the second status arrives");
  }
  auxiliary.state.set(true); // no change
  auxiliary.state.set(false);
  for (const call of calls) {
    await until(() => call.received.length === 3, "the third status arrives");
    assertEquals(statuses(call), ["NOT_SERVING", "SERVING", "NOT_SERVING"]);
    assertEquals(call.status, undefined);
  }
});

Deno.test("health: Watch of an unknown service stays open with SERVICE_UNKNOWN", async () => {
  await using auxiliary = await AuxiliaryServer.start();
  const call = auxiliary.watch("no.such.Service");
  await until(() => call.received.length === 1, "the status arrives");
  auxiliary.state.set(true);
  await auxiliary.check("");
  assertEquals([statuses(call), call.status], [["SERVICE_UNKNOWN"], undefined]);
});

Deno.test("health: a drain sends NOT_SERVING to watches and still answers checks", async () => {
  await using auxiliary = await AuxiliaryServer.start();
  auxiliary.state.set(true);
  const call = auxiliary.watch("");
  await until(() => call.received.length === 1, "the first status arrives");
  let drained: Promise<void>;
  {
    using _ = await auxiliary.stall();
    auxiliary.state.set(false);
    drained = auxiliary.server.drain(60_000);
    assertEquals((await call.ended()).code, 14);
    assertEquals(statuses(call), ["SERVING", "NOT_SERVING"]);
    assertEquals(await auxiliary.check(""), "NOT_SERVING");
  }
  await drained;
});

Deno.test("health: rejects malformed, missing, repeated and oversized requests", async () => {
  await using auxiliary = await AuxiliaryServer.start();
  const refused = await assertRejects(() =>
    auxiliary.caller.unary("/grpc.health.v1.Health/Check", Uint8Array.of(10, 200))
  );
  assertEquals((refused as Error & { code: number }).code, 3);
  const none = auxiliary.caller.call("/grpc.health.v1.Health/Watch");
  none.raw.end();
  assertEquals((await none.ended()).code, 12);
  const two = auxiliary.caller.call("/grpc.health.v1.Health/Watch");
  two.send(new Uint8Array(0)).send(new Uint8Array(0));
  assertEquals((await two.ended()).code, 12);
  const large = await assertRejects(
    () => auxiliary.check("x".repeat(20_000)),
    Error,
    "limit of 10000",
  );
  assertEquals((large as Error & { code: number }).code, 8);
});

for (const version of REFLECTION_VERSIONS) {
  Deno.test(`reflection ${version}: lists services added before and after it`, async () => {
    await using auxiliary = await AuxiliaryServer.start();
    const answer = await auxiliary.reflection(version).ask({ host: "h", listServices: "" });
    assertEquals(answer.validHost, "h");
    assertEquals(answer.listServicesResponse!.service.map(({ name }) => name), NAMES);
  });

  Deno.test(`reflection ${version}: returns a symbol's file, and each import once per stream`, async () => {
    await using auxiliary = await AuxiliaryServer.start();
    const stream = auxiliary.reflection(version);
    const files = await stream.files(ADS);
    assertEquals(files[0], "envoy/service/discovery/v3/ads.proto");
    assert(files.includes("envoy/config/core/v3/base.proto"));
    assert(files.includes("google/protobuf/any.proto"));
    assertEquals(files.length, new Set(files).size);
    const again = await stream.files("envoy.service.discovery.v3.DiscoveryRequest.type_url");
    assertEquals(again, ["envoy/service/discovery/v3/discovery.proto"]);
    assertEquals(await stream.files("grpc.health.v1.Health.Watch"), [
      "grpc/health/v1/health.proto",
    ]);
  });
}

Deno.test("reflection: returns a descriptor that matches the .proto file", async () => {
  await using auxiliary = await AuxiliaryServer.start();
  const { fileDescriptorResponse } = await auxiliary.reflection("v1").ask({
    fileByFilename: "envoy/service/discovery/v3/discovery.proto",
  });
  const file = fileOf(fileDescriptorResponse!.fileDescriptorProto[0]!) as Record<string, [Named]>;
  assertEquals([file.package, file.syntax] as unknown[], ["envoy.service.discovery.v3", "proto3"]);
  const request = file.messageType!.find(({ name }) => name === "DeltaDiscoveryRequest")!;
  const field = request.field!.find(({ name }) => name === "initial_resource_versions")!;
  assertEquals(
    [field.number, field.label, field.type, field.jsonName, field.typeName] as unknown[],
    [
      5,
      3,
      11,
      "initialResourceVersions",
      ".envoy.service.discovery.v3.DeltaDiscoveryRequest.InitialResourceVersionsEntry",
    ],
  );
  const entry = request.nestedType!.find(({ name }) => name === "InitialResourceVersionsEntry")!;
  assertEquals((entry.options as { mapEntry: boolean }).mapEntry, true);
});

interface Named {
  readonly name: string;
  readonly [key: string]: [Named] | unknown;
  readonly field: [Named];
  readonly nestedType: [Named];
}

Deno.test("reflection: reports unknown names and keeps the stream open", async () => {
  await using auxiliary = await AuxiliaryServer.start();
  const stream = auxiliary.reflection("v1");
  const wrong = [
    { fileContainingSymbol: "no.such.Symbol" },
    { fileContainingSymbol: "envoy.service.discovery.v3.DiscoveryRequest.no_such_field" },
    { fileByFilename: "no/such.proto" },
    { allExtensionNumbersOfType: "no.such.Message" },
    { fileContainingExtension: { containingType: "no.such.Message", extensionNumber: 1 } },
  ];
  for (const request of wrong) {
    assertEquals((await stream.ask(request)).errorResponse?.errorCode, 5, JSON.stringify(request));
  }
  assertEquals((await stream.ask({})).errorResponse?.errorCode, 3);
  const type = "google.protobuf.Any";
  assertEquals(
    (await stream.ask({ allExtensionNumbersOfType: type })).allExtensionNumbersResponse,
    {
      baseTypeName: type,
      extensionNumber: [],
    },
  );
});

Deno.test("reflection: answers pending requests after a half-close, then ends with OK", async () => {
  await using auxiliary = await AuxiliaryServer.start();
  const stream = auxiliary.reflection("v1");
  for (let i = 0; i < 20; i++) stream.send({ host: String(i), listServices: "*" });
  stream.call.raw.end();
  assertEquals((await stream.call.ended()).code, 0);
  assertEquals(stream.answers.map(({ validHost }) => Number(validHost)), [...Array(20).keys()]);
});

Deno.test("reflection: ends the stream on an oversized request", async () => {
  await using auxiliary = await AuxiliaryServer.start();
  const large = auxiliary.reflection("v1");
  large.send({ fileContainingSymbol: "x".repeat(20_000) });
  assertEquals((await large.call.ended()).code, 8);
});
