/**
 * Measures how the CPU time for one changed WorkloadEntry grows from 1,000 to 10,000 entries. Each
 * service selects two entries, by a label of its own and one that all entries have.
 *
 * @module
 */
import { dialStream } from "../lib/core/net/dial/dial.ts";
import {
  clusterLoadAssignmentCodec,
  deltaDiscoveryRequestCodec,
  deltaDiscoveryResponseCodec,
} from "../lib/base/wire/messages.ts";
import { PEER_PROTOCOLS, send } from "../tests/app/daemon/peer.ts";
import { type CpuTime, cpuTimeOf } from "./cpu_time.ts";
import type { Figures } from "./figures.ts";
import { type BenchContext, NAMESPACE, PinnaceServer } from "./pinnace_server.ts";
import { LONG_WAIT, pause, waitUntilIdle } from "./programs.ts";

const ENDPOINTS = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment";

/** Each round changes an entry's address, changes its labels, removes it and adds it again. */
const ROUNDS = 10;

/** Milliseconds after a change has arrived, so that the work on its ACK counts. */
const SETTLE = 20;

export async function measureSelectors(context: BenchContext): Promise<Figures> {
  const [few, many] = [await costOfChange(context, 1000), await costOfChange(context, 10_000)];
  return {
    servingFew: few.serving,
    servingMany: many.serving,
    servingGrowth: many.serving / few.serving,
    processFew: few.process,
    processMany: many.process,
    processGrowth: many.process / few.process,
  };
}

/** Returns the mean CPU time of a change, from the first change on. */
async function costOfChange(context: BenchContext, entries: number): Promise<CpuTime> {
  const folder = await Deno.makeTempDir({ dir: context.folder });
  const save = (name: string, text: string) => {
    Deno.writeTextFileSync(`${folder}.new`, text);
    Deno.renameSync(`${folder}.new`, `${folder}/${name}.yaml`);
  };
  const steady = Array.from({ length: entries }, (_, at) => entryYaml(at, at >> 1, addressOf(at)));
  // The second entry keeps the changing file from becoming empty.
  const saveFirst = (text: string) => save("changing", text + steady[1]);
  save("steady", steady.slice(2).join(""));
  saveFirst(steady[0]!);
  await using pinnace = await PinnaceServer.start(context, {
    services: entries / 2,
    serviceYaml,
    settings: { include: ["services", folder], push: { quiet: "10ms" } },
  });
  using stack = new DisposableStack();
  const clients = await Promise.all(
    ["envoy", "gRPC Go"].map((agent) =>
      followEndpoints(pinnace.address, agent, entries / 2, stack)
    ),
  );
  /** Waits until the clients have the address in this service, and in no other. */
  const delivered = (address: string, service?: number) =>
    pinnace.process.expect(
      `${address} is in service ${service}`,
      () =>
        clients.every((held) =>
          [0, 1].every((one) => held.get(clusterOf(one))?.includes(address) === (one === service))
        ),
      LONG_WAIT,
    );
  await delivered(addressOf(0), 0);
  await waitUntilIdle(pinnace.process);
  const before = cpuTimeOf(pinnace.process.pid);
  let changes = 0;
  for (let round = 0; round < ROUNDS; round++) {
    const address = addressOf(entries + round);
    for (const service of [0, 1, undefined, 0]) {
      saveFirst(service === undefined ? "" : entryYaml(0, service, address));
      await delivered(address, service);
      await pause(SETTLE);
      changes++;
    }
  }
  const after = cpuTimeOf(pinnace.process.pid);
  return {
    serving: (after.serving - before.serving) / changes,
    process: (after.process - before.process) / changes,
  };
}

/** Subscribes to the endpoints of all services. Returns their current addresses by cluster. */
async function followEndpoints(
  address: string,
  userAgentName: string,
  services: number,
  stack: DisposableStack,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const [host, port] = address.split(":");
  const { signal } = stack.adopt(new AbortController(), (stopped) => stopped.abort());
  const stream = await dialStream({ host: host!, port: Number(port) }, PEER_PROTOCOLS.delta.path, {
    ...{ metadata: {}, signal, maxReceive: 256 * 1024 * 1024 },
    now: () => performance.now(),
  });
  const held = new Map<string, readonly string[]>();
  stream.onRequest((bytes) => {
    const { resources, nonce } = deltaDiscoveryResponseCodec.decode(bytes);
    send(stream, deltaDiscoveryRequestCodec.encode({ typeUrl: ENDPOINTS, responseNonce: nonce }));
    for (const { name, resource } of resources) {
      const { endpoints } = clusterLoadAssignmentCodec.decode(resource!.value);
      const all = endpoints.flatMap(({ lbEndpoints }) => lbEndpoints);
      held.set(name, all.map(({ endpoint }) => endpoint!.address!.socketAddress!.address));
    }
  });
  const id = `sidecar~192.0.2.1~${userAgentName}.${NAMESPACE}~${NAMESPACE}.svc.cluster.local`;
  const request = {
    node: { id, userAgentName },
    typeUrl: ENDPOINTS,
    resourceNamesSubscribe: Array.from({ length: services }, (_, at) => clusterOf(at)),
  };
  send(stream, deltaDiscoveryRequestCodec.encode(request));
  return held;
}

function addressOf(number: number): string {
  return `10.0.${number >> 8}.${number & 255}`;
}

function clusterOf(service: number): string {
  return `outbound|80||svc-${service}.edge.example`;
}

function labelsOf(service: number): string {
  return `{ area: all, service: svc-${service} }`;
}

function serviceYaml(service: number): string {
  return `
  - name: svc-${service}
    namespace: ${NAMESPACE}
    hosts: [svc-${service}.edge.example]
    location: MESH_INTERNAL
    ports: [80/HTTP]
    workloadSelector: { labels: ${labelsOf(service)} }`;
}

function entryYaml(number: number, service: number, address: string): string {
  return `---
apiVersion: networking.istio.io/v1
kind: WorkloadEntry
metadata: { name: entry-${number}, namespace: ${NAMESPACE} }
spec: { address: ${address}, labels: ${labelsOf(service)} }
`;
}
