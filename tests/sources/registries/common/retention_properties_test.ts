/** Drives the state machine with random histories of a registry, and checks it against a model. */
import { assert, assertEquals } from "@std/assert";
import { Catalogue } from "../../../../lib/sources/registries/common/catalogue.ts";
import type { RegistryService } from "../../../../lib/sources/registries/common/feed.ts";
import { readOrigin } from "../../../../lib/sources/registries/common/origin.ts";
import { Retention } from "../../../../lib/sources/registries/common/retention.ts";
import type { SourceService } from "../../../../lib/sources/plugin/source_service.ts";
import fc from "../../../fast_check.ts";
import { runs } from "../../../scale.ts";
import { CONFIG, DEFAULTS, GRACE, service } from "./fixture.ts";
import { entryOptions } from "../../../../lib/sources/registries/common/options.ts";

/** Enough for the guard to apply. The last two collide with the first two. */
const IDS = [...Array.from({ length: 24 }, (_, at) => `s${at}`), "S0", "S1"];
const hostOf = (id: string) => `${id.toLowerCase()}.test`;

const ids = fc.oneof(fc.subarray(IDS, { maxLength: 3 }), fc.subarray(IDS), fc.constant(IDS));
const instances = fc.subarray([1, 2, 3]);
const tagged = <Tag extends string>(tag: Tag) => fc.constant(tag);

const step = fc.oneof(
  fc.record({ tag: tagged("register"), ids, instances, port: fc.constantFrom(80, 81) }),
  fc.record({ tag: tagged("unlist"), ids }),
  fc.record({ tag: tagged("unreadable"), ids }),
  /** The registry loses these services while no one is connected. */
  fc.record({ tag: tagged("reconnect"), ids, isOurRestart: fc.boolean() }),
  fc.record({ tag: tagged("wait"), time: fc.constantFrom<number>(500, 5000, 40_000, GRACE) }),
  fc.record({ tag: tagged("confirm") }),
);
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

class World {
  readonly registry = new Map<string, RegistryService>();
  readonly entries = new Map<string, SourceService>();
  retention: Retention;
  #now = 0;

  constructor() {
    this.retention = this.#start();
    this.apply({ tag: "reconnect", ids: [], isOurRestart: false });
    this.apply({ tag: "register", ids: IDS, instances: [1, 2], port: 80 });
  }

  /** Returns the owner, port and endpoints of each host. */
  get served(): Map<string, { id: string; port: number; endpoints: string[] }> {
    return new Map(
      this.entries.values().map(({ name, annotations, ports, endpoints }) => [name, {
        id: readOrigin(annotations)!.id,
        port: ports[0]!.number,
        endpoints: endpoints!.map(({ address, ports }) => `${address}:${ports!.http}`),
      }]),
    );
  }

  endpointsOf(id: string): string[] | undefined {
    return this.registry.get(id)?.instances.map(({ address, port }) => `${address}:${port}`);
  }

  apply(step: Step): void {
    const { retention, registry } = this;
    switch (step.tag) {
      case "register": {
        const all = step.instances.map((at) => ({ address: `127.0.0.${at}`, port: step.port }));
        for (const id of step.ids) registry.set(id, service(id, ...all));
        return retention.update(step.ids.map((id) => registry.get(id)!), [], this.#now);
      }
      case "unlist":
        for (const id of step.ids) registry.delete(id);
        return retention.update([], step.ids, this.#now);
      case "unreadable":
        return step.ids.forEach((id) => retention.unreadable(service(id), "error"));
      case "reconnect":
        for (const id of step.ids) registry.delete(id);
        retention.disconnected();
        if (step.isOurRestart) this.retention = this.#start();
        return void this.retention.sync([...registry.values()], this.#now).toArray();
      case "wait": {
        const end = this.#now + step.time;
        while (retention.deadline <= end) {
          assert(retention.deadline > this.#now, "deadlines lie ahead");
          retention.tick(this.#now = retention.deadline);
        }
        this.#now = end;
        return;
      }
      case "confirm":
        return retention.confirm(this.#now, true);
    }
  }

  #start(): Retention {
    const { entries } = this;
    const store = {
      names: () => [...entries.keys()],
      get: (name: string) => entries.get(name),
      set: (name: string, entry: SourceService) => void entries.set(name, entry),
      delete: (name: string) => void entries.delete(name),
    };
    const options = { ...CONFIG, guardLimit: 0.5, emptyHint: "", selects: () => true };
    const retention = new Retention(new Catalogue(store, entryOptions(CONFIG, DEFAULTS)), options);
    retention.load().toArray();
    return retention;
  }
}

async function forAllHistories(check: (world: World, steps: readonly Step[]) => void) {
  const history = fc.array(step, { maxLength: 16, size: "max" });
  await fc.assert(fc.property(history, (steps) => check(new World(), steps)), runs(1000));
}

Deno.test("registry retention: registered instances are served, and hosts keep owner and port", async () => {
  await forAllHistories((world, steps) => {
    for (const step of steps) {
      const before = world.served;
      world.apply(step);
      const after = world.served;
      for (const { id, instances } of world.registry.values()) {
        if (instances.length === 0) continue;
        const [old, now] = [before.get(hostOf(id)), after.get(hostOf(id))];
        assert(now !== undefined, `${id} or its rival is served`);
        if (old?.id === id) assertEquals([now.id, now.port], [id, old.port]);
        if (now.id === id) {
          assert(world.endpointsOf(id)!.every((one) => now.endpoints.includes(one)));
        }
      }
    }
  });
});

Deno.test("registry retention: a reconnect or a failed read never removes an endpoint", async () => {
  await forAllHistories((world, steps) => {
    for (const step of steps) {
      const before = world.served;
      world.apply(step);
      if (step.tag !== "reconnect" && step.tag !== "unreadable") continue;
      const after = world.served;
      for (const [host, { endpoints }] of before) {
        assert(
          after.has(host) && endpoints.every((one) => after.get(host)!.endpoints.includes(one)),
        );
      }
    }
  });
});

Deno.test("registry retention: no single step loses half of the services unconfirmed", async () => {
  await forAllHistories((world, steps) => {
    for (const step of steps) {
      const before = world.served;
      // The empty entry of an unlisted service does not count towards the guard's minimum.
      const counted = [...before.values()].filter(({ id, endpoints }) =>
        endpoints.length > 0 || world.registry.has(id)
      );
      world.apply(step);
      if (step.tag === "confirm" || (step.tag === "wait" && step.time === GRACE)) continue;
      const after = world.served;
      const lost = [...before].filter(([host, { endpoints }]) =>
        endpoints.length > 0 && !after.get(host)?.endpoints.length
      );
      assert(counted.length < 20 || lost.length < before.size / 2);
    }
  });
});

Deno.test("registry retention: with time and confirmation, the result equals the registry", async () => {
  await forAllHistories((world, steps) => {
    for (const step of steps) world.apply(step);
    world.retention.disconnected();
    world.apply({ tag: "wait", time: 2 * GRACE });
    world.apply({ tag: "confirm" });
    world.apply({ tag: "wait", time: GRACE });
    for (const { id, endpoints } of world.served.values()) {
      assertEquals(endpoints, world.endpointsOf(id), id);
    }
    assertEquals([world.retention.held, world.retention.deadline], [undefined, Infinity]);
  });
});
