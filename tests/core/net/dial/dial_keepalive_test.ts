import { assert, assertEquals } from "@std/assert";
import { dialStream, type Ping } from "../../../../lib/core/net/dial/dial.ts";
import type { PushStream } from "../../../../lib/core/net/grpc/push_stream.ts";
import { Relay } from "./relay.ts";
import { messageOf, PATH, Serving } from "../../server/serving.ts";
import { now, until } from "../sockets.ts";

function dial(port: number, ping: Ping): Promise<PushStream> {
  return dialStream({ host: "127.0.0.1", port }, PATH, {
    metadata: {},
    signal: new AbortController().signal,
    now,
    ping,
  });
}

Deno.test("dial: keepalives detect a black-holed idle connection", async () => {
  await using serving = await Serving.start((stream) =>
    stream.onRequest((request) => void stream.write(messageOf(request)))
  );
  await using relay = await Relay.start(serving.port);
  const stream = await dial(relay.port, { every: 100, within: 2000 });
  await stream.write(messageOf(new Uint8Array(3)));
  await until(() => relay.pings >= 3, "three keepalives are sent");
  assertEquals(stream.signal.aborted, false);
  relay.black = true;
  await until(() => stream.signal.aborted, "the stream fails");
  assertEquals(stream.failure, "the server did not answer a keepalive within 2 s");
});

Deno.test("dial: keeps an idle connection whose server answers keepalives", async () => {
  await using serving = await Serving.start((stream) => stream.onRequest(() => {}));
  await using relay = await Relay.start(serving.port);
  const stream = await dial(relay.port, { every: 50, within: 2000 });
  await until(() => relay.pings >= 10, "ten keepalives are sent");
  assert(!stream.signal.aborted);
  stream.end({ code: "CANCELLED", message: "enough" });
});
