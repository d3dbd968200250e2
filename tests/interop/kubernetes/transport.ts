/** Scenarios in which the API server throttles, pages, or loses watches. */
import { assert, assertEquals } from "@std/assert";
import type { ApiProxy, ProxiedRequest } from "./api_proxy.ts";
import type { Instance } from "./instance.ts";
import { A, B, entryRule, many, type Scenario, type Scenarios } from "./scenario.ts";

function gone(): Response {
  return Response.json({ kind: "Status", code: 410, message: "too old" }, { status: 410 });
}

function isEntryWatch({ isWatch, url }: ProxiedRequest): boolean {
  return isWatch && url.pathname.endsWith("/serviceentries");
}

/** Starts an edge with the entries `a` and `b` behind a proxy. */
async function proxiedEdge(s: Scenario): Promise<{ edge: Instance; proxy: ApiProxy }> {
  const { proxy, sink } = await s.proxiedSink();
  return { proxy, edge: await s.edge({ a: A, b: A }, { sinks: [sink] }) };
}

/** Changes `a` and deletes `b`. */
async function drift(s: Scenario): Promise<void> {
  await s.kube.request("PATCH", s.path("a"), { spec: { endpoints: [{ address: B }] } });
  await s.kube.request("DELETE", s.path("b"));
}

export async function assertNoOutage(edge: Instance): Promise<void> {
  await edge.synced();
  assertEquals((await edge.metrics()).sum("pinnace_sink_failures_total"), 0);
}

export const TRANSPORT: Scenarios = {
  async "a silent watch is replaced, and the drift that it hid is undone"(s) {
    const { edge, proxy } = await proxiedEdge(s);
    proxy.silenceWatches();
    await drift(s);
    await s.holds({ a: A, b: A });
    await assertNoOutage(edge);
  },

  async "edits are written while the watch is silent, even to objects that have drifted"(s) {
    const { edge, proxy } = await proxiedEdge(s);
    proxy.silenceWatches();
    await drift(s);
    await s.publish(edge, { a: "10.0.1.1", b: B });
    await s.publish(edge, { a: A });
    await s.publish(edge, { a: A, b: A });
  },

  async "a cut watch is replaced, and the drift in between is undone"(s) {
    const { edge, proxy } = await proxiedEdge(s);
    proxy.silenceWatches();
    await drift(s);
    proxy.cutWatches();
    await s.holds({ a: A, b: A });
    await assertNoOutage(edge);
  },

  async "a watch that expires with a 410, as a status or an event, leads to a new list"(s) {
    const { edge, proxy } = await proxiedEdge(s);
    const expirations = [
      gone,
      // The API server answers this with a 200 and an ERROR event.
      ({ url }: ProxiedRequest) => void url.searchParams.set("resourceVersion", "1"),
    ];
    for (const expire of expirations) {
      let hasDrifted = false;
      proxy.intercept = async (request) => {
        if (!isEntryWatch(request)) return undefined;
        proxy.intercept = () => undefined;
        await drift(s); // after the list, so only another list can reveal it
        hasDrifted = true;
        return expire(request);
      };
      proxy.cutWatches();
      await edge.expect("a new watch", () => hasDrifted);
      await s.holds({ a: A, b: A });
      await assertNoOutage(edge);
    }
  },

  async "a throttled request is repeated after Retry-After"(s) {
    const { edge, proxy } = await proxiedEdge(s);
    const patches: number[] = [];
    proxy.intercept = ({ method, at }) =>
      method === "PATCH" && patches.push(at) === 1
        ? new Response("Too many requests", { status: 429, headers: { "retry-after": "2" } })
        : undefined;
    await s.publish(edge, { a: B, b: A });
    assertEquals(patches.length, 2);
    assert(patches[1]! - patches[0]! > 1900, `${patches}`);
    await assertNoOutage(edge);
    assertEquals((await edge.metrics()).sum("pinnace_nacks_total"), 0);
  },

  async "a list of several pages is read whole, and restarts if its continue token expires"(s) {
    const { proxy } = await s.proxiedSink();
    await s.kube.grant(s.limitedUser, [entryRule()], s.name);
    const user = { token: s.kube.credentials.token(s.limitedUser) };
    const sinks = [await s.sink({ cluster: { server: proxy.url }, user })];
    const edge = await s.edge(many(300), { sinks });
    await edge.stop({ loseStore: true });

    // Of the names in order, svc-99 is on the last page.
    const { "svc-99": _, ...rest } = many(300);
    await edge.write({ services: s.services(rest) });
    let continued = 0;
    proxy.intercept = ({ url: { searchParams } }) =>
      searchParams.has("continue") && ++continued % 2 === 1 ? gone() : undefined;
    const writes = await s.writesDuring(async () => await assertNoOutage(await edge.start()));
    assertEquals(writes, ["delete svc-99"]);
    assert(continued >= 2, `${continued} continued lists`);
  },
};
