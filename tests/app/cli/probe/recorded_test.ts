/** Compares the probe's subscriptions with those of recorded clients as the services change. */
import { assertEquals } from "@std/assert";
import { probeUntil } from "../../../../lib/app/cli/probe/probe.ts";
import { readProbeOptions } from "../../../../lib/app/cli/probe/options.ts";
import type { ProbeFlags, ProbeProtocol } from "../../../../lib/app/cli/probe/flags.ts";
import { XDS_TYPES, xdsTypeByUrl } from "../../../../lib/base/model/xds_type.ts";
import { until } from "../../../interop/lib/wait.ts";
import type { Transcript } from "../../../interop/replay/transcript.ts";
import { GRPC_TARGET, WORLDS } from "../../../interop/replay/worlds.ts";
import { RecordingScreen } from "./probed_server.ts";
import { ViewServer } from "./view_server.ts";

const RECORDED = new URL("../../../testdata/recorded/", import.meta.url);

/** The last world to compare. After it the recorded clients send NACKs, and the probe does not. */
const LAST_WORLD = "service removed";

/** Sorted subscribed names by short type name. `*` is a wildcard subscription. */
type SubscribedNames = Readonly<Record<string, readonly string[]>>;

const CLIENTS: readonly [file: string, protocol: ProbeProtocol, flags: Partial<ProbeFlags>][] = [
  ["envoy-sotw", "ads", { as: "envoy" }],
  ["envoy-delta", "ads-delta", { as: "envoy" }],
  ["grpc-java-sotw", "ads", { as: "grpc", resource: [GRPC_TARGET] }],
  ["grpc-python-sotw", "ads", { as: "grpc", resource: [GRPC_TARGET] }],
  ["grpc-go-sotw", "ads", { as: "grpc", resource: [GRPC_TARGET] }],
  ["grpc-node-sotw", "ads", { as: "grpc", resource: [GRPC_TARGET] }],
];

for (const [file, protocol, flags] of CLIENTS) {
  Deno.test(`probe: subscribes like the client recorded in ${file}`, async () => {
    const transcript: Transcript = JSON.parse(
      await Deno.readTextFile(new URL(`${file}.json`, RECORDED)),
    );
    const recorded = recordedSubscriptions(transcript);
    await using server = await ViewServer.start(config("first"));
    const options = readProbeOptions(server.address, {
      protocol,
      follow: true,
      timeout: "30s",
      format: "names",
      maxMessage: "64MiB",
      ...flags,
    });
    if (typeof options === "string") throw new Error(options);
    const [out, err] = [new RecordingScreen(), new RecordingScreen()];
    const controller = new AbortController();
    const code = probeUntil(options, { out, err }, controller.signal);
    for (const world of Object.keys(WORLDS)) {
      await server.configure(config(world));
      await until(`subscriptions match the recording in world "${world}"`, () => {
        assertEquals(probeSubscriptions(server), recorded.get(world));
        return true;
      }, { deadline: 20_000 });
      if (world === LAST_WORLD) break;
    }
    controller.abort();
    assertEquals([await code, err.text], [0, ""]);
  });
}

function config(world: string): string {
  return JSON.stringify({ services: WORLDS[world] });
}

/** Returns the probe's subscriptions as the server sees them. */
function probeSubscriptions({ sessions }: ViewServer): SubscribedNames {
  const [session] = sessions.list();
  const subscribed = new Map(session?.subscriptions().map((one) => [one.type, one]));
  return Object.fromEntries(XDS_TYPES.map(({ shortName, typeUrl }) => {
    const subscription = subscribed.get(typeUrl);
    if (subscription === undefined) return [shortName, []];
    if (subscription.names === undefined) return [shortName, ["*"]];
    return [shortName, [...session!.names?.(typeUrl) ?? []].sort()];
  }));
}

/** Returns the recorded subscriptions at the end of each world. */
function recordedSubscriptions({ mode, steps }: Transcript): ReadonlyMap<string, SubscribedNames> {
  const names = new Map<string, Set<string>>(XDS_TYPES.map(({ shortName }) => [
    shortName,
    new Set(),
  ]));
  const worlds = new Map<string, SubscribedNames>();
  let world = "first";
  const note = () =>
    worlds.set(
      world,
      Object.fromEntries(Array.from(names, ([type, of]) => [type, [...of].sort()])),
    );
  for (const step of steps) {
    if (step.do === "lost") break; // the client reconnects and repeats its subscriptions
    if (step.do === "world") {
      note();
      world = step.world;
    }
    if (step.do !== "ask") continue;
    const { shortName, wildcard } = xdsTypeByUrl(step.type)!;
    const of = names.get(shortName)!;
    if (mode === "sotw") {
      of.clear();
      for (const name of step.names ?? (wildcard ? ["*"] : [])) of.add(name);
    } else {
      if (of.size === 0 && wildcard && step.subscribe === undefined) of.add("*");
      for (const name of step.subscribe ?? []) of.add(name);
      for (const name of step.unsubscribe ?? []) of.delete(name);
    }
  }
  note();
  return worlds;
}
