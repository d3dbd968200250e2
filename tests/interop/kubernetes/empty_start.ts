/** Scenarios for a box that starts empty. Each runs on a single receiver and on a replica. */
import { assertEquals } from "@std/assert";
import type { Config, Instance } from "./instance.ts";
import { startEdge, startReplica } from "./replicas.ts";
import { A, type Receiver, type Scenario, type Scenarios } from "./scenario.ts";

interface Backend {
  start(config?: Config): Promise<Receiver>;
  /** Waits until exactly these services are served. */
  serves(receiver: Receiver, names: readonly string[]): Promise<void>;
  /** Whether a restart loses the store, as a failover to another replica does. */
  readonly loseStore: boolean;
}

const entries = (names: readonly string[]) => Object.fromEntries(names.map((name) => [name, A]));

const BACKENDS: Readonly<Record<string, (s: Scenario) => Backend>> = {
  "single receiver": (s) => ({
    start: (config) => s.receiver("one", { ...config, sinks: [] }),
    serves: (receiver, names) =>
      receiver.eventually("served", () => receiver.published(), [...names]),
    loseStore: false,
  }),
  replica: (s) => ({
    start: (config) => startReplica(s, "one", config),
    serves: (_, names) => s.holds(entries(names)),
    loseStore: true,
  }),
};

async function holds(receiver: Instance) {
  return (await receiver.status()).alerts.filter(({ kind }) => kind === "held");
}

/** Waits for the hold of an empty start, and returns its ID. */
function held(receiver: Instance, loss: string): Promise<string> {
  const pattern = new RegExp(`remove ${loss} .* started with no resources.* confirm (\\w+)`);
  return receiver.expect(
    `a hold of ${loss}`,
    async () => pattern.exec((await holds(receiver))[0]?.message ?? "")?.[1],
  );
}

function released(receiver: Instance): Promise<void> {
  return receiver.eventually("no hold", () => holds(receiver), []);
}

const CASES: Readonly<Record<string, (s: Scenario, backend: Backend) => Promise<void>>> = {
  async "a replacement box deletes nothing until its services arrive"(s, backend) {
    const receiver = await backend.start();
    const edge = await startEdge(s, "fra", receiver, s.services(entries(["a", "b", "c"])));
    await backend.serves(receiver, ["a", "b", "c"]);
    await edge.stop({ loseStore: true });
    await edge.write({ services: [] });
    await edge.start();
    await held(receiver, "3 of 3");

    await edge.edit({ services: s.services(entries(["a"])) });
    await held(receiver, "2 of 3");
    await edge.stop();
    await receiver.stop(backend);
    await Promise.all([receiver.start(), edge.start()]);
    await edge.behind(/remove 2 of 3/);
    await held(receiver, "2 of 3");
    await backend.serves(receiver, ["a", "b", "c"]);

    await edge.edit({ services: s.services(entries(["a", "b", "c"])) });
    await released(receiver);
    await edge.edit({ services: [] });
    await backend.serves(receiver, []);
  },

  async "a running edge may empty its file while its receiver restarts"(s, backend) {
    const receiver = await backend.start();
    const edge = await startEdge(s, "fra", receiver, s.services(entries(["a", "b"])));
    await backend.serves(receiver, ["a", "b"]);
    // The new process sends no change, and must be remembered nevertheless.
    await edge.stop();
    await (await edge.start()).synced();
    await receiver.stop(backend);
    await edge.edit({ services: [] });
    await (await receiver.start()).expect(
      "the edge has connected",
      async () => (await receiver.status()).sources[0]?.state === "connected",
    );
    await backend.serves(receiver, []);
  },

  async "an empty member of a site yields to one with services"(s, backend) {
    const receiver = await backend.start({ receive: { from: [{ source: "*", site: s.name }] } });
    const first = await startEdge(s, "first", receiver, s.services(entries(["a", "b"])));
    await backend.serves(receiver, ["a", "b"]);
    await first.stop();
    await startEdge(s, "spare", receiver, []);
    await held(receiver, "2 of 2");
    await first.write({ services: s.services(entries(["a", "b", "c"])) });
    await first.start();
    await backend.serves(receiver, ["a", "b", "c"]);
    await released(receiver);

    await first.stop();
    const id = await held(receiver, "3 of 3");
    await backend.serves(receiver, ["a", "b", "c"]);
    await receiver.confirm(id);
    await backend.serves(receiver, []);
    assertEquals(await holds(receiver), []);
  },
};

export const EMPTY_START: Scenarios = Object.fromEntries(
  Object.entries(CASES).flatMap(([title, run]) =>
    Object.entries(BACKENDS).map((
      [name, backend],
    ) => [`empty start, ${name}: ${title}`, (s: Scenario) => run(s, backend(s))])
  ),
);
