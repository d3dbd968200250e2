import {
  assert,
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { quickLaunch, Running } from "../../daemon/running.ts";
import { connectPeer, MARKUP, service, shows, Site, textOf } from "./site.ts";
import { fullTest } from "../../../scale.ts";
import { statusLines } from "../../../../lib/app/cli/status/table.ts";
import { statusSchema } from "../../../../lib/app/admin/status_schema.ts";

const CLUSTER = "type.googleapis.com/envoy.config.cluster.v3.Cluster";

/** Returns the commands that a page suggests. */
function commandsOf(page: string): string[] {
  return [...page.matchAll(/class="action">.*?<code>(.*?)<\/code>/gs)].map(([, one]) =>
    textOf(one!)
  );
}

function linkTo(page: string, prefix: string): string {
  return textOf(new RegExp(`href="(${prefix}[^"]+)"`).exec(page)![1]!);
}

/** Runs a suggested `pinnace snapshots` action through the admin API. */
async function run(instance: Running, command: string): Promise<void> {
  const flags = ` --admin ${instance.admin} --store ${instance.store}`;
  const [, verb, id] = /^pinnace snapshots (\w+)(?: (\w+))?$/.exec(command.replace(flags, ""))!;
  const token = (await Deno.readTextFile(`${instance.store}/admin.token`)).trim();
  const path = id === undefined ? `rollout/${verb}` : `snapshots/${id}/${verb}`;
  const response = await fetch(`http://${instance.admin}/api/v1/${path}`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}` },
  });
  assertEquals(response.status, 200, await response.text());
}

fullTest(
  "status page: follows a change to sinks and peers that are down, late or rejecting",
  async (t) => {
    const billing = service("billing", ["192.0.2.20"]);
    await using site = await Site.start(
      quickLaunch(),
      billing,
      service("orders", ["192.0.2.10"]),
    );
    const { edge, receiver } = site;
    using istiod = await connectPeer(edge.address, { id: MARKUP });
    using envoy = await connectPeer(
      edge.address,
      { id: "gateway", userAgentName: "envoy" },
      { typeUrl: CLUSTER },
    );
    await shows(edge, "services", /shop\/orders .* 3 of 4 unconfirmed: prod-us/);

    istiod.answer = `no\u202e ${MARKUP}; run: \`pinnace snapshots unpin\``;
    envoy.answer = "silence";
    const endpoints = ["192.0.2.11", { address: "192.0.2.12", drain: true }];
    await site.write(billing, service("orders", endpoints), service("stock", ["192.0.2.30"]));
    const overview = await shows(edge, "", /rejected a push.*prod-eu Current/);

    await t.step("the overview names the sink, the cause, the change and the command", () => {
      const text = textOf(overview);
      assertMatch(
        text,
        /Alerts The sink prod-us is disconnected and behind for \S+ Details Why .*ECONNREFUSED.* Last change changed shop\/orders; added shop\/stock, \S+ ago, by pinnace.yaml/,
      );
      assertMatch(text, /rejected a push .* Out of date shop\/orders, shop\/stock /);
      assertMatch(
        text,
        /Delivery pinnace.yaml Loaded .* Pinnace Serving 3 services .* prod-us Down/,
      );
      assertEquals(commandsOf(overview), [`pinnace check --sink prod-us --config ${edge.config}`]);
    });

    await t.step("a node ID and a NACK stay text on every page", async () => {
      for (const path of ["", "peers", "services", "service?name=shop/orders"]) {
        const { text } = await edge.get(`/ui/${path}`);
        assertStringIncludes(textOf(text), MARKUP);
        assert(!/<img|<script>|\u202e/.test(text), `${path} has the peer's markup`);
      }
      await shows(edge, "peers", /Rejecting .* no\\u\{202e\} <img.* ServiceEntry, 1 NACK/);
    });

    await t.step("a service lists its endpoints, its origin and who acknowledged it", async () => {
      const orders = textOf(await shows(edge, "service?name=shop/orders", /prod-eu sink Has it/));
      assertMatch(orders, /Origin pinnace.yaml/);
      assertMatch(orders, /istio Rejected It rejected a push prod-us sink Unknown/);
      assertMatch(orders, /192.0.2.11 grpc-443=8443 192.0.2.12 drained/);
      await shows(edge, "service?name=shop/stock", /gateway envoy Unconfirmed/);
      await shows(edge, "service?name=shop/billing", /istio Has it/);
      await shows(receiver, "services?q=192.0.2.11", /1 service found .* shop\/orders .* edge-fra/);
      await shows(receiver, "", /edge-fra Connected 3 services/);
    });

    await t.step("the diff shows each key, and its command rolls back", async () => {
      const diff = await shows(edge, linkTo(overview, "change"), /1 service added, 1 changed/);
      assertMatch(textOf(diff), /orders ~ endpoints: - 192.0.2.10, \+ 192.0.2.11/);
      assertMatch(textOf(diff), /added service shop\/stock \+ 443:8443\/GRPC at /);
      istiod.answer = "ack";
      await run(edge, commandsOf(diff)[0]!);
      await shows(
        edge,
        "service?name=shop/orders",
        /pinned snapshot.*prod-eu sink Has it.*192.0.2.10 /,
      );
      const pinned = await shows(
        edge,
        "",
        /A snapshot is pinned .* the command below.* 2 services .*prod-eu Pinned/,
      );
      await run(edge, commandsOf(pinned).at(-1)!);
      await shows(edge, "", /prod-eu Current/);
    });

    await t.step("a broken file is an alert, and a finding with its line", async () => {
      await site.write(billing, service("orders", ["192.0.2.11"], { ports: ["80/HTPT"] }));
      await shows(edge, "", /an error do not apply Details Why pinnace.yaml:10:\d+: /);
      await shows(
        edge,
        "findings",
        /error pinnace.yaml:10:\d+ shop\/orders .*"HTPT".* istio\/port-protocol/,
      );
      await shows(edge, "findings?q=nothing", /No finding matches/);
    });
  },
);

fullTest(
  "status page: pages through services, confirms a hold, and diffs after a restart",
  async () => {
    const all = Array.from(
      { length: 120 },
      (_, at) => service(`s${1000 + at}`, [`10.0.0.${at + 1}`]),
    );
    const config = (count: number) => ["services:", ...all.slice(0, count), ""].join("\n");
    await using edge = await Running.start(quickLaunch(), config(120));
    await shows(edge, "", /No alert is firing/);
    const names = async (query: string) =>
      textOf((await edge.get(`/ui/services?${query}`)).text).match(/shop\/s\d+/g) ?? [];
    const pages = await Promise.all(["page=1", "page=2", "page=3"].map(names));
    assertEquals(new Set(pages.flat()).size, 120);
    assertEquals(pages.map(({ length }) => length), [50, 50, 20]);
    for (const page of ["0", "-1", "x", ""]) assertEquals(await names(`page=${page}`), pages[0]);
    assertEquals(await names("page=1e99"), pages[2]);
    assertEquals(await names("q=GRPC+10.0.0.120"), ["shop/s1119"]);
    assertEquals(await names("q=.*"), []);
    await shows(edge, "services?q=%22%3E%3Cb%3E", /No service matches/);
    for (
      const path of ["nothing", "service?name=no/such", "service", "change", "change?from=a&to=z"]
    ) {
      assertEquals((await edge.get(`/ui/${path}`)).status, 404, path);
    }

    await edge.write(config(2));
    const held = await shows(
      edge,
      "",
      /A change is held .* Would remove shop\/s1002, shop\/s1003, .*pinnace.yaml Held/,
    );
    await run(edge, commandsOf(held)[0]!);
    await shows(edge, "", /No alert is firing.* Serving 2 services .*, saved/);

    await edge.end("SIGTERM");
    await edge.run();
    const history = await shows(edge, "history", /started with 2 resources.*Diff to the previous/);
    const diff = linkTo(history, "change\\?from");
    await shows(
      edge,
      diff,
      /118 services removed .* removed service shop\/s1002 .* 1–50 of 118/,
    );
  },
);

fullTest(
  "status page: a workload or a rule counts as part of the service that it affects",
  async () => {
    const manifest = (kind: string, name: string, spec: object) =>
      JSON.stringify({
        apiVersion: "networking.istio.io/v1",
        kind,
        metadata: { name, namespace: "shop" },
        spec,
      });
    const entry = (name: string) =>
      manifest("ServiceEntry", name, {
        hosts: [`${name}.example`],
        ports: [{ number: 80, name: "http", protocol: "HTTP" }],
        resolution: "STATIC",
        workloadSelector: { labels: { app: name } },
      });
    await using edge = await Running.prepare(quickLaunch());
    const write = async (address: string, ...more: string[]) => {
      const workload = manifest("WorkloadEntry", "vm", { address, labels: { app: "a" } });
      const all = [entry("a"), entry("b"), entry("c"), workload, ...more];
      await Deno.writeTextFile(`${edge.folder}/new`, `${all.join("\n---\n")}\n`);
      await Deno.rename(`${edge.folder}/new`, `${edge.folder}/istio.yaml`);
    };
    await write("192.0.2.1");
    await edge.write("include: [istio.yaml]\npeers: [{ match: { id: late }, wave: 2 }]\n");
    await edge.run();
    const EDS = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment";
    const endpoints = { typeUrl: EDS, resourceNames: ["outbound|80||a.example"] };
    using envoy = await connectPeer(
      edge.address,
      { id: "web", userAgentName: "envoy" },
      { typeUrl: CLUSTER },
      endpoints,
    );
    using _late = await connectPeer(edge.address, { id: "late" });
    await shows(edge, "services", /shop\/a .* 2 of 2 shop\/b .* 2 of 2 shop\/c .* 2 of 2/);
    await shows(edge, "peers", /web .* Current .* Cluster, ClusterLoadAssignment/);

    envoy.answer = "cannot use it";
    await write("192.0.2.2");
    await shows(
      edge,
      "service?name=shop/a",
      /web envoy Rejected It rejected .* late istio Awaiting rollout.*192.0.2.2 .* changed WorkloadEntry shop\/vm/,
    );
    const policy = { connectionPool: { tcp: { maxConnections: 5 } } };
    await write(
      "192.0.2.2",
      manifest("DestinationRule", "rule", { host: "b.example", trafficPolicy: policy }),
    );
    await shows(edge, "services", /shop\/a .* 0 of 2 .* shop\/b .* [01] of 2 .* shop\/c .* 2 of 2/);
    await shows(
      edge,
      "",
      / web rejected a push .* Missed changed WorkloadEntry shop\/vm, .* or 1 later change/,
    );
  },
);

fullTest("status: a NACK has an age, and goes after a fix or a revert", async () => {
  const config = (address: string) => `services:\n${service("orders", [address])}\n`;
  await using edge = await Running.start(quickLaunch(), config("192.0.2.1"));
  using peer = await connectPeer(edge.address, { id: "picky" });
  const status = async () =>
    statusSchema.parse(JSON.parse((await edge.get("/api/v1/status")).text));
  const table = async () =>
    statusLines(await status(), { now: Date.now(), colours: false, verbose: false }).join("\n");
  await shows(edge, "peers", /picky .* Current/);
  for (const accepted of ["192.0.2.1", "192.0.2.3"]) {
    peer.answer = "not today";
    await edge.write(config("192.0.2.2"));
    await shows(edge, "peers", /Rejecting .* not today ServiceEntry, \d NACKs?, \S+ ago/);
    assertMatch(await table(), /picky .* ago, 1 parked: not today/);
    peer.answer = "ack";
    await edge.write(config(accepted));
    assertNotMatch(await shows(edge, "peers", /picky .* Current/), /not today/);
    assertNotMatch(await table(), /picky .*not today/);
    assertEquals((await status()).peers[0]!.subscriptions[0]!.lastNack, "not today");
  }
});
