import { assertEquals } from "@std/assert";
import { ServingState } from "../../../../lib/core/net/grpc/serving_state.ts";

Deno.test("serving state: notifies each watcher of every change until it is disposed", () => {
  const state = new ServingState();
  const notifications: string[] = [];
  const both = () => notifications.push(`both ${state.serving}`);
  const [first, second] = [state.watch(both), state.watch(both)];
  state.set(false);
  assertEquals(notifications, [], "no change");
  state.set(true);
  assertEquals(notifications, ["both true", "both true"]);
  first[Symbol.dispose]();
  state.set(false);
  assertEquals(notifications, ["both true", "both true", "both false"]);
  second[Symbol.dispose]();
  state.set(true);
  assertEquals([notifications.length, state.serving], [3, true]);
});

Deno.test("serving state: watchers can be added and removed during a notification", () => {
  const state = new ServingState(true);
  let notifications = 0;
  const watching = state.watch(() => {
    notifications++;
    watching[Symbol.dispose]();
    state.watch(() => notifications += 10);
  });
  state.set(false);
  assertEquals(notifications, 1);
  state.set(true);
  assertEquals(notifications, 11);
});
