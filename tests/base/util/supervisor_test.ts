import { assertEquals } from "@std/assert";
import { Supervisor } from "../../../lib/base/util/supervisor.ts";

const TARGET = { host: "a", headers: { a: "1", b: "2" }, list: ["x", "y"], proxy: { port: 2 } };

/** Returns the stop and start events caused by replacing TARGET with `next`. */
async function replace(next: object): Promise<string[]> {
  const events: string[] = [];
  await using supervisor = new Supervisor((_: object) => {
    events.push("start");
    return { [Symbol.asyncDispose]: () => Promise.resolve(void events.push("stop")) };
  });
  supervisor.configure([TARGET]);
  supervisor.configure([next]);
  return events.slice(1);
}

Deno.test("supervisor: restarts a task if any value changes, ignoring the order of keys", async () => {
  const { host, proxy, list } = TARGET;
  assertEquals(await replace({ proxy, list, host, headers: { b: "2", a: "1" } }), []);
  const changes = [{ list: ["y", "x"] }, { headers: { a: "1" } }, { proxy: { port: 3 } }];
  for (const change of [...changes, { proxy: undefined }]) {
    assertEquals(await replace({ ...TARGET, ...change }), ["stop", "start"]);
  }
});

Deno.test("supervisor: disposal waits for tasks that were removed earlier", async () => {
  const { promise, resolve } = Promise.withResolvers<void>();
  const supervisor = new Supervisor((_: number) => ({ [Symbol.asyncDispose]: () => promise }));
  supervisor.configure([1]);
  supervisor.configure([]);
  const events: string[] = [];
  const disposed = supervisor[Symbol.asyncDispose]().then(() => events.push("disposed"));
  await new Promise((next) => setTimeout(next));
  events.push("stopped");
  resolve();
  await disposed;
  assertEquals(events, ["stopped", "disposed"]);
});
