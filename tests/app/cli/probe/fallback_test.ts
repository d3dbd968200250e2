import { assertEquals, assertStringIncludes } from "@std/assert";
import type { ProbeFlags } from "../../../../lib/app/cli/probe/flags.ts";
import { readProbeOptions } from "../../../../lib/app/cli/probe/options.ts";
import { probeUntil } from "../../../../lib/app/cli/probe/probe.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import type { StatusName } from "../../../../lib/core/net/grpc/push_stream.ts";
import {
  discoveryRequestCodec,
  discoveryResponseCodec,
} from "../../../../lib/base/wire/messages.ts";
import { HeldTimers } from "../../../held_timers.ts";
import { badServer, entry, RecordingScreen } from "./probed_server.ts";

/** A server's reaction to a request for one API version. */
type Reaction = "serve" | "empty" | "ignore" | StatusName;

/** Probes a server whose first `brokenStreams` fail with UNKNOWN. Returns the versions shown. */
async function run(
  reactions: Readonly<Record<string, Reaction>>,
  flags: Partial<ProbeFlags> = {},
  brokenStreams = 0,
) {
  await using server = await badServer((stream) => {
    if (brokenStreams-- > 0) return stream.end({ code: "UNKNOWN", message: "broken" });
    stream.onRequest((bytes) => {
      const { typeUrl, responseNonce } = discoveryRequestCodec.decode(bytes);
      const reaction = reactions[typeUrl.split("/")[1]!] ?? "empty";
      if (responseNonce !== "" || reaction === "ignore" || stream.signal.aborted) return;
      if (reaction !== "serve" && reaction !== "empty") {
        return stream.end({ code: reaction, message: "no" });
      }
      const resource = { typeUrl: MCP_RESOURCE_TYPE_URL, value: entry("a/b", "b.test").bytes };
      const resources = reaction === "serve" ? [resource] : [];
      const response = discoveryResponseCodec.encode({ typeUrl, nonce: "1", resources });
      stream.write({ pieces: [response], length: response.length }).catch(() => {});
    });
  });
  const options = readProbeOptions(server.address, {
    ...{ protocol: "ads", collection: ["ServiceEntry"], format: "json" },
    ...{ timeout: "60s", node: "probe", maxMessage: "1MiB", ...flags },
  } as ProbeFlags);
  if (typeof options === "string") throw new Error(options);
  const [out, err] = [new RecordingScreen(), new RecordingScreen()];
  const code = await probeUntil(options, { out, err }, new AbortController().signal);
  const shown = out.text.split("\n").filter(Boolean).map((line) => JSON.parse(line))
    .map(({ type, resources }) => `${type.split("/")[1]}: ${resources.length}`);
  return { code, shown, err: err.text };
}

Deno.test("probe: tries older API versions of an empty kind, and shows only one", async () => {
  const shown = async (...args: Parameters<typeof run>) => (await run(...args)).shown;
  assertEquals(await shown({}), ["v1: 0"]);
  using _ = new HeldTimers(2000, 2000);
  assertEquals(await shown({ v1alpha3: "serve", v1beta1: "serve" }), ["v1: 0", "v1alpha3: 1"]);
  assertEquals(await shown({ v1: "serve", v1alpha3: "serve" }), ["v1: 1"]);
  const exact = { collection: ["networking.istio.io/v1/ServiceEntry"] };
  assertEquals(await shown({ v1alpha3: "serve" }, exact), ["v1: 0"]);
});

Deno.test("probe: succeeds if the server rejects an older API version", async () => {
  using _ = new HeldTimers(2000, 2000);
  const { code, shown, err } = await run({ v1alpha3: "INVALID_ARGUMENT" });
  assertEquals([code, shown], [0, ["v1: 0"]]);
  assertStringIncludes(err, "cannot check older API versions");
});

Deno.test("probe: tries older API versions if the server rejects or ignores the newest", async () => {
  for (const newer of ["INVALID_ARGUMENT", "ignore"] as const) {
    const { code, shown } = await run({ v1: newer, v1beta1: newer, v1alpha3: "serve" });
    assertEquals([code, shown], [0, ["v1alpha3: 1"]]);
  }
});

Deno.test("probe: falls back from delta after UNKNOWN", async () => {
  const { code, shown, err } = await run({ v1: "serve" }, { protocol: "ads-delta" }, 1);
  assertEquals([code, shown], [0, ["v1: 1"]]);
  assertStringIncludes(err, "falling back to --protocol ads");
  assertEquals((await run({}, { protocol: "ads-delta" }, Infinity)).code, 1);
});
