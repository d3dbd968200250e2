/** Gives the guards of both back ends the same streams. */
import { assertEquals } from "@std/assert";
import { KINDS, MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { EmptyStart } from "../../../lib/core/publish/empty_start.ts";
import { DeletionGuard } from "../../../lib/kubernetes/sink/guard/deletion_guard.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { settle } from "../../base/util/fake_clock.ts";
import {
  bench,
  many,
  push,
  RECEIVE,
  restarted,
  SIGNAL,
  TYPE,
} from "../../sources/ingest/sources_bench.ts";
import { resource } from "../snapshot/snapshots.ts";

/** Names by kind. */
type Pushes = Record<string, string[]>;

class SingleReceiver {
  #bench = bench();
  #connection;

  connect(process) {
    this.#connection = this.#bench.connect("edge", { namedBy: "instance", process });
  }

  async send(pushes: Pushes) {
    const all = Object.entries(pushes).map(([kindName, names]) => {
      const one = push(...names);
      const type = KINDS.find(({ kind }) => kind === kindName)!.collection;
      return { ...one, kindName, head: { ...one.head, type } };
    });
    await this.#connection.take(all, SIGNAL);
    await settle();
  }

  async restart() {
    await using before = this.#bench;
    this.#bench = await restarted(before);
  }

  async confirm() {
    this.#bench.confirm();
    await settle();
  }

  get state() {
    const served = [...this.#bench.effect.get("edge")!.values()];
    const names = served.flatMap((all) => Array.from(all, ({ name }) => name));
    return { served: names.sort(), isHeld: this.#bench.held.length > 0 };
  }

  [Symbol.asyncDispose]() {
    return this.#bench[Symbol.asyncDispose]();
  }
}

/** Only the objects and the Lease's annotation outlast a stream. */
class Replica {
  #live = new Map();
  #sender;
  #stream;

  connect(process) {
    const start = new EmptyStart(process, this.#sender);
    this.#stream = { start, guard: new DeletionGuard("edge"), sent: new Map() };
  }

  send(pushes: Pushes) {
    const { start, sent } = this.#stream;
    for (const [kind, names] of Object.entries(pushes)) {
      sent.set(
        kind,
        Collection.of(MCP_RESOURCE_TYPE_URL, names.map((name) => resource(name, "x"))),
      );
      for (const name of names.filter((name) => !this.#live.has(name))) {
        const marks = { spec: "{}", labels: {}, annotations: {}, uid: crypto.randomUUID() };
        this.#live.set(name, { kind, name, hosts: [name], hasEndpoints: true, ...marks });
      }
    }
    start.received(sent);
    this.#reconcile();
  }

  restart() {}

  confirm() {
    this.#stream.guard.confirm(this.#stream.hold.id);
    this.#reconcile();
  }

  get state() {
    return { served: [...this.#live.keys()].sort(), isHeld: this.#stream.hold !== undefined };
  }

  [Symbol.dispose]() {}

  #reconcile() {
    const { start, guard, sent } = this.#stream;
    const owned = [...this.#live.values()];
    const orphans = owned.filter(({ kind, name }) => sent.has(kind) && !sent.get(kind).get(name));
    const hold = this.#stream.hold = guard.check({
      ...{ plan: { writes: [], refused: [], orphans }, owned, limit: 0.5, now: 0 },
      ...{ passedEarlierGuard: () => false, isUnproven: false, startedEmpty: start.holdsAnyLoss },
    });
    start.checked(hold ? "held" : "passed");
    this.#sender = start.sender;
    if (hold === undefined) { for (const { name } of orphans) this.#live.delete(name); }
  }
}

const ALL = ["a/rule", "a/x", "a/y"];
const FULL = { ServiceEntry: ["a/x", "a/y"], Sidecar: ["a/rule"] };
const EMPTY = { ServiceEntry: [], Sidecar: [] };
const HELD = { served: ALL, isHeld: true };
const passed = (...served: string[]) => ({ served, isHeld: false });

/** Runs a test on each back end, after the process `old` has sent {@link FULL}. */
function onBoth(title: string, run: (receiver: SingleReceiver | Replica) => Promise<void>) {
  for (const Backend of [SingleReceiver, Replica]) {
    Deno.test(`empty start: ${title} (${Backend.name})`, async () => {
      await using receiver = new Backend();
      receiver.connect("old");
      await receiver.send(FULL);
      await run(receiver);
    });
  }
}

onBoth("a new process deletes nothing until all has arrived, across restarts", async (receiver) => {
  receiver.connect("new");
  await receiver.send(EMPTY);
  assertEquals(receiver.state, HELD);
  await receiver.send({ ServiceEntry: ["a/x"] });
  assertEquals(receiver.state, HELD);
  await receiver.restart();
  receiver.connect("newer");
  await receiver.send({ ...EMPTY, ServiceEntry: ["a/x"] });
  assertEquals(receiver.state, HELD);
  await receiver.send(FULL);
  assertEquals(receiver.state, passed(...ALL));
  await receiver.send(EMPTY);
  assertEquals(receiver.state, passed());
});

onBoth("a confirmation ends the hold, and the box is then like any other", async (receiver) => {
  receiver.connect("new");
  await receiver.send(EMPTY);
  await receiver.confirm();
  assertEquals(receiver.state, passed());
  await receiver.send({ ServiceEntry: ["a/new", "a/other"] });
  await receiver.send({ ServiceEntry: ["a/new"] });
  assertEquals(receiver.state, passed("a/new"));
});

onBoth("the old box ends the hold when it returns", async (receiver) => {
  receiver.connect("new");
  await receiver.send(EMPTY);
  receiver.connect("old");
  await receiver.send(FULL);
  assertEquals(receiver.state, passed(...ALL));
});

onBoth("a process that has only resumed may return empty after a restart", async (receiver) => {
  receiver.connect("new");
  await receiver.send(FULL);
  await receiver.restart();
  receiver.connect("new");
  await receiver.send(EMPTY);
  assertEquals(receiver.state, passed());
});

onBoth("a running edge that empties a large file meets the limit", async (receiver) => {
  await receiver.send({ ServiceEntry: many(30) });
  await receiver.send(EMPTY);
  assertEquals([receiver.state.served.length, receiver.state.isHeld], [31, true]);
});

onBoth("a new process with resources follows the limit", async (receiver) => {
  receiver.connect("new");
  await receiver.send({ ...EMPTY, ServiceEntry: ["a/x"] });
  assertEquals(receiver.state, passed("a/x"));
});

onBoth("empty kinds that arrive one by one delete nothing", async (receiver) => {
  receiver.connect(undefined);
  for (const kind of ["Gateway", "Sidecar", "ServiceEntry"]) {
    await receiver.send({ [kind]: [] });
    assertEquals(receiver.state.served, ALL, kind);
  }
  assertEquals(receiver.state, HELD);
});

onBoth("an empty kind passes once the first push of another has resources", async (receiver) => {
  receiver.connect(undefined);
  await receiver.send({ Sidecar: [] });
  assertEquals(receiver.state, HELD);
  await receiver.send({ ServiceEntry: FULL.ServiceEntry });
  assertEquals(receiver.state, passed("a/x", "a/y"));
});

onBoth("a source without a process is known only for one stream", async (receiver) => {
  receiver.connect(undefined);
  await receiver.send(FULL);
  await receiver.send(EMPTY);
  assertEquals(receiver.state, passed());
  await receiver.send(FULL);
  receiver.connect(undefined);
  await receiver.send(EMPTY);
  assertEquals(receiver.state, HELD);
});

async function member(on: ReturnType<typeof bench>, name: string, ...names: string[]) {
  const connection = on.connect(name, { namedBy: "instance", process: name });
  connection.requested!([TYPE]);
  await connection.take([push(...names)], SIGNAL);
  await settle();
  return connection;
}

const SITE = { ...RECEIVE, from: [{ source: "*", namespaces: [], site: "fra" }] };

Deno.test("empty start: an empty member is held, and yields to one with resources", async () => {
  await using b = bench({ receive: SITE });
  (await member(b, "one", "a/x"))[Symbol.dispose]();
  await member(b, "spare");
  assertEquals([b.names("site://fra"), b.held.length], [["a/x"], 1]);
  await member(b, "two", "a/x", "a/y");
  assertEquals([b.names("site://fra").sort(), b.held], [["a/x", "a/y"], []]);
});

Deno.test("empty start: an active member that empties its file stays active", async () => {
  await using b = bench({ receive: SITE });
  const one = await member(b, "one", "a/x");
  await member(b, "two", "a/x");
  await one.take([push()], SIGNAL);
  assertEquals([b.names("site://fra"), b.sources.activeMember("site://fra")], [[], "one"]);
});
