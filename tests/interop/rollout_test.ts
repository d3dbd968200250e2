// timing: light
/** Tests waves, pins, rollbacks and verification with grpc-go clients and istiod. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { statusSchema } from "../../lib/app/admin/status_schema.ts";
import { interopTest } from "./lib/binaries.ts";
import { Istiod } from "./lib/istiod.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { XdsClient } from "./lib/xds_client.ts";

const TYPE = "networking.istio.io/v1/ServiceEntry";
const peers = [1, 2, 3].map((wave) => ({ match: { id: `wave${wave}-*` }, wave }));

const servicesOf = (...names: string[]) =>
  names.map((name) => ({ name, ports: ["80/HTTP"], endpoints: ["192.0.2.1"] }));

function join(pinnace: Pinnace, wave: number, at: number, refuse?: string): XdsClient {
  const options = { types: [TYPE], node: `wave${wave}-${at}`, ...(refuse && { refuse }) };
  return new XdsClient(pinnace.address, { ...options, mode: at % 2 === 0 ? "sotw" : "delta" });
}

async function hold(clients: readonly XdsClient[], ...names: string[]): Promise<void> {
  for (const one of clients) await one.holds(TYPE, names.map((name) => `default/${name}`));
}

function wasSent(client: XdsClient, name: string): boolean {
  return client.responses().some((one) => one.resources.some((r) => r.name === `default/${name}`));
}

/** Waits until the waves are in these phases, and returns the status. */
function reaches(pinnace: Pinnace, phases: string) {
  return pinnace.process.expect(`the waves are ${phases}`, async () => {
    const status = statusSchema.parse(await pinnace.status());
    assertEquals(status.rollout.waves.map(({ phase }) => phase).join(" "), phases);
    return status;
  });
}

async function crash(pinnace: Pinnace): Promise<void> {
  await pinnace.kill();
  await pinnace.run();
}

interopTest(
  "rollout: a NACK stops the second of three waves, with a crash at each step",
  ["xds-client"],
  async () => {
    const config = { peers, push: { waves: { hold: "2s" } } };
    await using pinnace = await Pinnace.start({ ...config, services: servicesOf("a") });
    await using all = new AsyncDisposableStack();
    const waveOf = (wave: number, size: number) =>
      Array.from({ length: size }, (_, at) => all.use(join(pinnace, wave, at)));
    const [first, second, third] = [waveOf(1, 5), waveOf(2, 4), waveOf(3, 5)];
    const strict = all.use(join(pinnace, 2, 4, "bad"));
    await hold([...first, ...second, strict, ...third], "a");

    await pinnace.write({ ...config, services: servicesOf("a", "bad") });
    await reaches(pinnace, "holding settled settled");
    await crash(pinnace);
    first.push(all.use(join(pinnace, 1, 5)));
    third.push(all.use(join(pinnace, 3, 5)));
    await hold(first, "a", "bad");
    await hold(third, "a");
    const { alerts } = await reaches(pinnace, "settled stopped settled");
    assertMatch(
      alerts[0]!.message,
      /^wave2-4 in wave 2 rejected.*parked: ServiceEntry default\/bad;/,
    );
    await crash(pinnace);
    await reaches(pinnace, "settled stopped settled");
    assertEquals((await pinnace.metrics()).sum("pinnace_wave_parked_resources"), 1);

    await pinnace.write({ ...config, services: servicesOf("a", "b", "bad") });
    await hold(second, "a", "b", "bad");
    await crash(pinnace);
    await hold([...third, strict], "a", "b");
    await crash(pinnace);

    await pinnace.write({ ...config, services: servicesOf("a", "b", "good") });
    await hold([...first, ...second, strict, ...third], "a", "b", "good");
    assertEquals((await reaches(pinnace, "settled settled settled")).alerts, []);
    assert(!third.some((one) => wasSent(one, "bad")));
  },
);

interopTest(
  "rollout: manual promotion and pinning work, even with a broken config",
  ["xds-client"],
  async () => {
    const config = { peers: peers.slice(0, 2), push: { waves: { advance: "manual" } } };
    await using pinnace = await Pinnace.start({ ...config, services: servicesOf("a") });
    await using first = join(pinnace, 1, 0);
    await using second = join(pinnace, 2, 1);
    await hold([first, second], "a");
    const { id } = (await reaches(pinnace, "settled settled")).snapshot!;
    await pinnace.write({ ...config, services: servicesOf("a", "b") });
    await reaches(pinnace, "manual settled");
    assertMatch(
      (await pinnace.snapshots("list")).out,
      /published {2}wave 1 \(manual\) {2}added default\/b \(by pinnace\.yaml\)\n.*wave 2/,
    );
    assertEquals(
      (await pinnace.snapshots("show", id, "--format=names")).out,
      "ServiceEntry/default/a\n",
    );
    const { code, out } = await pinnace.snapshots("diff", id);
    assertEquals([code, out.includes("default/b"), wasSent(second, "b")], [1, true, false]);
    assertStringIncludes((await pinnace.snapshots("promote")).out, "advances to wave 2");
    await hold([second], "a", "b");

    await Deno.writeTextFile(`${pinnace.folder}/pinnace.yaml`, "services: [\n");
    assertEquals((await pinnace.snapshots("pin", id.slice(0, 8))).err, "");
    await hold([first, second], "a");
    await crash(pinnace);
    await using late = join(pinnace, 1, 2);
    await hold([late], "a");
    await pinnace.write({ ...config, services: servicesOf("a", "c") });
    await pinnace.process.expect(
      "the change is published",
      async () => (await pinnace.snapshots("diff", id)).out.includes("default/c"),
    );
    assert(!wasSent(late, "b") && !wasSent(late, "c"));
    await pinnace.snapshots("unpin");
    await hold([first, late], "a", "c");
  },
);

interopTest(
  "rollout: rolls back on a NACK and retries the webhook",
  ["xds-client"],
  async () => {
    const notices: Record<string, string>[] = [];
    await using hook = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      async (request) => {
        const notice = await request.json();
        // A saveSlow alert depends on the machine's load, so it is ignored.
        const isTaken = notice.kind === "saveSlow" || notices.push(notice) > 1;
        return new Response(null, { status: isTaken ? 204 : 503 });
      },
    );
    const config = { push: { rollback: "auto" }, alerts: { webhook: "${HOOK}" } };
    const env = { HOOK: `http://127.0.0.1:${hook.addr.port}/hush` };
    await using pinnace = await Pinnace.start({ ...config, services: servicesOf("a") }, { env });
    await using lax = join(pinnace, 1, 0);
    await using strict = join(pinnace, 1, 1, "bad");
    await hold([lax, strict], "a");
    await pinnace.write({ ...config, services: servicesOf("a", "bad") });
    await pinnace.process.expect("the webhook is called twice", () => notices.length === 2);
    assert(wasSent(lax, "bad"));
    await hold([lax], "a");
    await pinnace.write({ ...config, services: servicesOf("a") });
    await pinnace.process.expect("the webhook gets the resolution", () => notices.length === 3);
    assertEquals(notices[0], notices[1]);
    assertEquals(notices.slice(1).map(({ kind, status }) => `${kind} ${status}`), [
      "waveStopped firing",
      "waveStopped resolved",
    ]);
    assert(!pinnace.process.text.some((line) => line.includes("hush")));
  },
);

interopTest("rollout: verification stops a wave when istiod ACKs but drops an object", [
  "istiod",
  "xds-client",
], async () => {
  // istiod is sent objects of another revision, which it drops silently.
  const rules = [peers[1], { match: {}, revision: "canary" }];
  const base = { peers: rules, push: { waves: { hold: "0s" } } };
  await using pinnace = await Pinnace.start({ ...base, services: servicesOf("a") });
  // Without its own revision, istiod would accept every object.
  await using istiod = await Istiod.start(pinnace.address, {}, { REVISION: "stable" });
  await using second = join(pinnace, 2, 0);
  const config = { ...base, verify: { istiod: istiod.monitoring, within: "2s" } };
  // With a shared address, the version in istiod differs from that in the snapshot.
  const endpoints = ["192.0.2.2:8001", "192.0.2.2:8002"];
  const changed = [{ ...servicesOf("a")[0], endpoints }, ...servicesOf("b")];

  await pinnace.write({ ...base, verify: { istiod: "http://127.0.0.1:2" }, services: changed });
  await pinnace.process.expect(
    "the verifyFailed alert is logged",
    () => pinnace.process.text.some((line) => line.includes("verifyFailed")),
  );
  await reaches(pinnace, "pushing settled");
  await pinnace.write({ ...config, services: changed });
  await hold([second], "a", "b");

  const dropped = { ...servicesOf("dropped")[0], labels: { "istio.io/rev": "canary" } };
  await pinnace.write({ ...config, services: [...changed, dropped] });
  const { alerts } = await reaches(pinnace, "stopped settled");
  assertStringIncludes(alerts[0]!.message, "it ACKed, but lacks ServiceEntry default/dropped;");
  await pinnace.write({ ...config, services: [...servicesOf("b", "c"), dropped] });
  await hold([second], "b", "c");
  assert(!wasSent(second, "dropped"));
  await pinnace.process.expect(
    "the dropped object is logged",
    () =>
      pinnace.process.text.some((line) => /\(verification failed\).*default\/dropped/.test(line)),
  );
});
