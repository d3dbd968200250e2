/**
 * Measures the CPU time that a receiver spends on a confined site whose quota of objects is full.
 *
 * @module
 */
import { freePorts } from "../tests/interop/lib/ports.ts";
import type { Figures } from "./figures.ts";
import { type BenchContext, NAMESPACE, PinnaceServer } from "./pinnace_server.ts";
import { LONG_WAIT, usageOf, waitUntilIdle } from "./programs.ts";
import { earlierProgram } from "./released.ts";

/** The last commit whose admission read neither fields nor the addresses of endpoints. */
const UNCHECKED = {
  binary: "pinnace-unchecked",
  what: "an earlier commit",
  commit: "1cd8f195d243af6db9039d693b6fc5ae64874ef3",
};

/** Every second one also has a DestinationRule and a VirtualService. */
const SERVICES = 1000;
const ENDPOINTS = 4;
const FULL_CHANGES = 8;
const EDITS = 20;

export async function measureAdmission(context: BenchContext): Promise<Figures> {
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  const from = [{ source: "*", namespaces: [NAMESPACE], confined: true }];
  const settings = { receive: { address, warmup: "0s", from } };
  await using receiver = await PinnaceServer.start(context, { services: 0, settings });
  await using edge = await PinnaceServer.start(context, {
    services: SERVICES,
    settings: { instance: "edge", sinks: [address] },
    serviceYaml,
  });
  await receiver.process.expect(
    "the receiver has admitted every route",
    async () => (await receiver.status()).snapshot?.resources["VirtualService"] === SERVICES / 2,
    LONG_WAIT,
  );
  const cpuPerChange = async (count: number, every: boolean): Promise<number> => {
    await waitUntilIdle(receiver.process);
    const before = usageOf(receiver.process).cpu;
    for (let round = 0; round < count; round++) {
      const { renamedAt } = edge.change(every);
      // Polling the receiver meanwhile would add to its CPU time.
      await edge.published(renamedAt!);
      await edge.process.expect("the receiver has the change", () => isSynced(edge), LONG_WAIT);
      await waitUntilIdle(receiver.process);
      await receiver.published(renamedAt!);
    }
    return (usageOf(receiver.process).cpu - before) / count;
  };
  const singleEditCpu = await cpuPerChange(EDITS, false);
  await cpuPerChange(1, true); // starts the validation worker, which has ended during the edits
  const fullChangeCpu = await cpuPerChange(FULL_CHANGES, true);
  return { singleEditCpu, fullChangeCpu };
}

async function isSynced({ admin }: PinnaceServer): Promise<boolean> {
  const response = await fetch(`${admin}/api/v1/sync`);
  return (await response.json()).synced;
}

export async function measureUncheckedAdmission(context: BenchContext): Promise<Figures> {
  return await measureAdmission({ ...context, program: await earlierProgram(UNCHECKED) });
}

function serviceYaml(number: number, revision: number): string {
  const endpoints = Array.from({ length: ENDPOINTS }, (_, index) => ({
    address: `10.${index === 0 ? ENDPOINTS + revision : index}.${number >> 8}.${number & 255}`,
    labels: { version: `v${1 + index % 2}` },
  }));
  const service = {
    name: `svc-${number}`,
    namespace: NAMESPACE,
    ports: ["80/HTTP", "9090/GRPC"],
    endpoints,
    ...(number % 2 === 1 && { split: { v1: 99 - revision, v2: 1 + revision } }),
  };
  return `\n  - ${JSON.stringify(service)}`;
}
