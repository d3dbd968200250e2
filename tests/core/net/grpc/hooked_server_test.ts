import { assertEquals, assertThrows } from "@std/assert";
import http2, { type Http2Session } from "node:http2";
import * as grpc from "@grpc/grpc-js";
import type { Http2Filter } from "../../../../lib/core/net/http2/filter.ts";
import { rawMethod } from "../../../../lib/core/net/grpc/grpc_bytes.ts";
import { GrpcInternalsError, HookedServer } from "../../../../lib/core/net/grpc/hooked_server.ts";
import { unframedClient } from "../../../../lib/core/net/dial/unframed_client.ts";
import { PATH, Serving } from "../../server/serving.ts";
import { until } from "../sockets.ts";

// The server and dial tests cover the hooks themselves. These tests check that an incompatible
// grpc-js is detected early instead of failing on the wire.

Deno.test("grpc-js internals: throws if createHttp2Server is missing or not called", () => {
  const prototype = grpc.Server.prototype as unknown as Record<string, unknown>;
  const original = prototype["createHttp2Server"];
  const originalInjector = prototype["experimentalCreateConnectionInjectorWithChannelzRef"];
  try {
    delete prototype["createHttp2Server"];
    assertThrows(() => new HookedServer({}), GrpcInternalsError, "no createHttp2Server");
    prototype["createHttp2Server"] = original;
    prototype["experimentalCreateConnectionInjectorWithChannelzRef"] = () => ({});
    assertThrows(
      () => new HookedServer({}),
      GrpcInternalsError,
      "does not call createHttp2Server as expected",
    );
  } finally {
    prototype["createHttp2Server"] = original;
    prototype["experimentalCreateConnectionInjectorWithChannelzRef"] = originalInjector;
  }
});

Deno.test("grpc-js internals: throws if a call opens outside its stream event", () => {
  const hooked = new HookedServer({ "grpc.enable_channelz": 0 });
  assertThrows(() => hooked.transport(), GrpcInternalsError, "does not open calls as expected");
  hooked.close();
});

Deno.test("grpc-js internals: destroys a session when its connection closes", async () => {
  await using serving = await Serving.start();
  const hooked = new HookedServer({ "grpc.enable_channelz": 0 });
  const filters: Http2Filter[] = [];
  serving.server.inject = (filter) => {
    filters.push(filter);
    hooked.inject(filter);
  };
  let session: Http2Session | undefined;
  hooked.server.addService(
    { [PATH]: rawMethod(PATH, true) },
    {
      [PATH]: () => {
        const { stream } = hooked.transport();
        session = stream.session;
        stream.respond({ ":status": 200 });
        stream.write(new Uint8Array(30_000));
      },
    },
  );
  const client = http2.connect(`http://127.0.0.1:${serving.port}`);
  client.on("error", () => {});
  const request = client.request({
    ":method": "POST",
    ":path": PATH,
    "content-type": "application/grpc",
  });
  request.on("error", () => {}).resume();
  request.write(new Uint8Array(6)); // never read
  await until(() => session !== undefined, "the call is open");
  client.destroy(); // without the hook, the runtime would leak this client's session
  await until(() => filters[0]!.closed, "the connection is closed");
  await until(() => session!.destroyed, "the session is destroyed");
  hooked.close();
});

Deno.test("grpc-js internals: throws if the channel has an unexpected structure", () => {
  const prototype = grpc.Client.prototype as unknown as Record<string, unknown>;
  const original = prototype["getChannel"];
  const dial = () =>
    unframedClient("127.0.0.1:1", grpc.credentials.createInsecure(), () => never, {});
  try {
    prototype["getChannel"] = () => ({ internalChannel: {} });
    assertThrows(dial, GrpcInternalsError, "does not frame messages as expected");
    const filterStackFactory = { factories: [{ createFilter: () => ({}) }] };
    prototype["getChannel"] = () => ({ internalChannel: { filterStackFactory } });
    assertThrows(dial, GrpcInternalsError, "does not create subchannels as expected");
  } finally {
    prototype["getChannel"] = original;
  }
});

Deno.test("grpc-js internals: a client connects through the supplied connector", async () => {
  const addresses: unknown[] = [];
  const connect = (address: unknown) => {
    addresses.push(address);
    return never;
  };
  const credentials = grpc.credentials.createInsecure();
  const client = unframedClient("127.0.0.1:9901", credentials, connect, {});
  client.getChannel().getConnectivityState(true);
  await until(() => addresses.length === 1, "the connector is called");
  assertEquals(addresses, [{ host: "127.0.0.1", port: 9901 }]);
  client.close();
});

const never = new Promise<never>(() => {});
