// timing: none
/** Tests up to 100,000 services in one file: too much time and memory for the unit tests. */
import { assert, assertEquals } from "@std/assert";
import { Peer, PEER_PROTOCOLS } from "../app/daemon/peer.ts";
import { Running } from "../app/daemon/running.ts";
import { processLaunch } from "../program.ts";
import { scaled } from "../scale.ts";

const COUNT = scaled(100_000, 10_000);
const EDITED = "default/service-7";

/** Limit on peak memory, in bytes. An idle machine needs about half of it, or 14 KB per service. */
const MAX_MEMORY = scaled(3e9, 1e9);

/** Timeout of each step in milliseconds, allowing for a busy machine. */
const STEP_TIMEOUT = 120_000;

function services(address: string): string {
  const list = Array.from({ length: COUNT }, (_, i) => {
    const first = i === 7 ? address : `192.0.2.${i % 250}`;
    return `  - name: service-${i}\n    ports: ["443:8443/GRPC"]\n` +
      `    endpoints: [${first}, 198.51.100.${i % 250}]\n`;
  });
  return `services:\n${list.join("")}`;
}

async function peakOf(pid: number): Promise<number> {
  const status = await Deno.readTextFile(`/proc/${pid}/status`);
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1]) * 1024;
}

Deno.test(`many services: serves ${COUNT} across an edit, a broken edit and a restart`, async () => {
  await using pinnace = await Running.prepare(processLaunch());
  await pinnace.write(services("192.0.2.7"));
  await pinnace.run(STEP_TIMEOUT);
  const wait = (what: string, when: () => boolean) =>
    pinnace.process.expect(what, when, { deadline: STEP_TIMEOUT });

  using sotw = await Peer.open(pinnace.address, PEER_PROTOCOLS.sotw);
  using delta = await Peer.open(pinnace.address, PEER_PROTOCOLS.delta);
  const peers = [sotw, delta];
  await wait("both peers have every service", () => peers.every(({ held }) => held.size === COUNT));

  await pinnace.write(services("203.0.113.1"));
  await wait(
    "both peers have the edit",
    () => peers.every(({ held }) => held.get(EDITED)?.[0] === "203.0.113.1"),
  );
  await pinnace.write("services: [\n");
  await wait(
    "the syntax error is logged",
    () => pinnace.process.text.some((line) => line.includes("config/syntax")),
  );
  assert(peers.every(({ held, endReason: over }) => held.size === COUNT && over === undefined));
  if (Deno.build.os === "linux") {
    const peak = await peakOf(pinnace.process.pid);
    assert(peak < MAX_MEMORY, `peak memory was ${(peak / 1e9).toFixed(1)} GB`);
  }

  const { code } = await pinnace.end("SIGTERM");
  assertEquals(code, 0);
  await pinnace.run(STEP_TIMEOUT); // from the store, since the configuration is broken
  using late = await Peer.open(pinnace.address, PEER_PROTOCOLS.delta);
  await wait("a new peer has every service", () => late.held.size === COUNT);
  assertEquals(late.held.get(EDITED)?.[0], "203.0.113.1");
});
