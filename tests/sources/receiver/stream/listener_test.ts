import { assertEquals } from "@std/assert";
import { ServingState } from "../../../../lib/core/net/grpc/serving_state.ts";
import { ReceiverListener } from "../../../../lib/sources/receiver/stream/listener.ts";
import type { ReceiveSettings, Settings } from "../../../../lib/base/model/settings.ts";
import type { SourceConnector } from "../../../../lib/sources/ingest/source_connection.ts";
import { Sender } from "../../../../lib/core/net/grpc/sender.ts";
import { TempFolder } from "../../../core/config/testdata/temp_folder.ts";
import { freePorts } from "../../../interop/lib/ports.ts";
import { until } from "../../../interop/lib/wait.ts";
import { fakeValidator, RawSource } from "./receiver_bench.ts";
import { now } from "../../../core/net/sockets.ts";
import { fullTest } from "../../../scale.ts";

/** A registry that accepts every source and stores nothing. */
const acceptAll: SourceConnector = {
  connect: ({ name, namespaces = [] }) => ({
    ...{ name, namespaces, cautious: false },
    initialVersions: () => ({}),
    take: () => Promise.resolve({ ok: true }),
    refused: () => {},
    [Symbol.dispose]: () => {},
  }),
};

fullTest(
  "receiver listener: disconnects and rejects a source whose token file is removed",
  async () => {
    using folder = new TempFolder();
    folder.write("a", "alpha");
    folder.write("b", "beta");
    const problems: string[] = [];
    using sender = new Sender({ now });
    await using listener = new ReceiverListener({
      state: new ServingState(),
      hooks: {},
      folder: folder.path,
      ports: {
        ...{ tlsProblem() {}, rotated() {}, exposed() {}, dead() {}, revived() {} },
        ...{ waiting() {}, opened() {} },
      },
      connector: acceptAll,
      validate: fakeValidator,
      sender,
      observer: { opened() {}, push() {}, acked() {}, nacked() {}, closed() {}, denied() {} },
      tokenProblem: (source) => void problems.push(source),
    });
    const [port] = freePorts(1);
    const receive: ReceiveSettings = {
      ...{ address: `127.0.0.1:${port}`, insecure: false, from: [], merge: "refuse" },
      ...{ tokens: { "edge-a": "a", "edge-b": "b" }, collections: [] },
    };
    const settings = { instance: "hub", limits: { message: 1_000_000 }, receive };
    await listener.open(settings as unknown as Settings);
    const dial = (token: string) => new RawSource(port!, { authorization: `Bearer ${token}` });
    await using a = dial("alpha");
    await using b = dial("beta");
    await until("both sources are connected", () => listener.streams.length === 2);
    Deno.removeSync(folder.at("a"));
    await until("edge-a is disconnected", () => a.call.status !== undefined);
    const details = "the token of edge-a was replaced or revoked";
    assertEquals(a.call.status, { code: 16, details });
    assertEquals(
      [b.call.status, listener.streams.map(({ source }) => source)],
      [undefined, [
        "edge-b",
      ]],
    );
    await using again = dial("alpha");
    assertEquals((await again.call.ended()).code, 16);
    assertEquals(problems.includes("edge-a"), true);
  },
);
