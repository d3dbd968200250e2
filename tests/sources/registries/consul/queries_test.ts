import { assertEquals } from "@std/assert";
import { stampOf, STAMPS } from "../../../../lib/sources/registries/consul/queries.ts";

Deno.test("consul stamps: leave out instances from peered clusters", () => {
  const node = (PeerName: string, ModifyIndex: number) => ({
    PeerName,
    Services: [{ Service: "web", Meta: { PeerName: "x" }, PeerName, CreateIndex: 1, ModifyIndex }],
  });
  for (const indent of [0, 4]) {
    const body = JSON.stringify([node("", 7), node("east", 9)], null, indent);
    assertEquals([...STAMPS.parse(body)], [["web", stampOf(7)]]);
  }
});
