import { Buffer } from "node:buffer";
import { assertEquals, assertThrows } from "@std/assert";
import * as grpc from "@grpc/grpc-js";
import { filteredCredentials } from "../../../../lib/core/net/dial/credentials.ts";
import type { Http2Filter } from "../../../../lib/core/net/http2/filter.ts";
import { goaway } from "../http2/frames.ts";
import { Serving } from "../../server/serving.ts";
import { now, until } from "../sockets.ts";

Deno.test("credentials: the next call after GOAWAY uses a new connection", async () => {
  await using serving = await Serving.start();
  serving.server.addUnary("/test.Service/Unary", (request) => Promise.resolve(request));
  const filters: Http2Filter[] = [];
  const inject = serving.server.inject.bind(serving.server);
  serving.server.inject = (filter) => {
    filters.push(filter);
    inject(filter);
  };
  const events: string[] = [];
  const credentials = filteredCredentials({
    now,
    hooks: {
      connected: () => void events.push("connected"),
      drain: ({ code, debug }) => void events.push(`drain ${code} ${debug}`),
    },
  });
  const client = new grpc.Client(`127.0.0.1:${serving.port}`, credentials);
  const call = () =>
    new Promise<void>((resolve, reject) => {
      const codec = (bytes: Buffer) => bytes;
      client.makeUnaryRequest("/test.Service/Unary", codec, codec, Buffer.from("x"), (error) => {
        if (error === null) resolve();
        else reject(error);
      });
    });
  await call();
  await call();
  filters[0]!.write(goaway(0x7fff_ffff, 0, "max_age")); // idle, so this lands on a frame boundary
  await until(() => filters[0]!.closed, "the first connection is closed");
  await call();
  await call();
  assertEquals(events, ["connected", "drain 0 max_age", "connected"]);
  assertEquals(filters.length, 2);
  client.close();
});

Deno.test("credentials: rejects call credentials over plaintext", () => {
  const credentials = filteredCredentials({ now });
  assertThrows(
    () => credentials.compose(grpc.credentials.createEmpty()),
    TypeError,
    "must not be sent in plaintext",
  );
});

Deno.test("credentials: channels do not share connections", () => {
  const [one, other] = [filteredCredentials({ now }), filteredCredentials({ now })];
  assertEquals([one._equals(one), one._equals(other)], [true, false]);
});
