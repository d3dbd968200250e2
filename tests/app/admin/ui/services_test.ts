/** The counts, the order and the search of a receiver's pages. */
import { assertEquals, assertMatch } from "@std/assert";
import { fullTest } from "../../../scale.ts";
import { Mesh, sourceOf } from "../../../sources/receiver/single/tunnel/mesh.ts";
import { shows, textOf } from "./site.ts";

fullTest("services: the pages of a receiver agree on its sites", async (t) => {
  await using mesh = new Mesh();
  await mesh.start({ from: [{ source: sourceOf("*"), hosts: ["*.example.org"] }] });
  const { receiver } = mesh;
  const service = (name: string, more = {}) =>
    mesh.service(name, ["a"], { hosts: [`${name}.example.org`], ...more });
  const healthCheck = { tcp: true, interval: "1s", unhealthyAfter: 1 };
  const till = service("till", { healthCheck });
  await mesh.edge("fra", [service("pay", { healthCheck }), till]);
  const endpoints = [{
    address: "127.0.0.1",
    ports: { http: 1 },
    locality: "eu/ber",
    labels: { rack: "r7" },
  }];
  const dead = service("dead", { healthCheck, endpoints });
  await mesh.edge("fra2", [dead, service("plain")]);
  await shows(receiver, "services", /4 services 1 failing/);
  const refused = (name: string) => service(name, { hosts: [`${name}.test`], healthCheck });
  await mesh.edge("fra", [refused("pay"), refused("till")]);

  const found = async (path: string) =>
    textOf((await receiver.get(`/ui/${path}`)).text).match(/(?<=<|\s)shop\/\w+(?= )/g) ?? [];
  const search = async (q: string) => [...new Set(await found(`services?q=${q}`))].sort();

  await t.step("an outage comes before refused edits, and the counts agree", async () => {
    const cards = /Site fra2 .* 1 failing, 1 not checked .* Site fra .* 2 refused/;
    await shows(receiver, "", new RegExp(`${cards.source}.* 1 failing 2 refused of 4 services`));
    await shows(receiver, "services", /4 services 1 failing 2 refused .*dead .*pay .*till/);
    await shows(receiver, "services?q=pay", /Partly a change is refused/);
    await shows(receiver, "fleet", /fra2 1 failing.* fra 2 refused/);
    assertMatch(await mesh.command("fleet"), /^fra2 .* 1 failing.*\nfra .* 2 refused/m);
  });

  await t.step("a refused new service is not counted as served", async () => {
    await mesh.edge("fra2", [dead, service("plain"), refused("new")]);
    await shows(receiver, "", /1 failing 3 refused of 5 services.* Serving 4 services/);
  });

  await t.step("the links of a site lead only to that site", async () => {
    const site = await shows(receiver, "site?name=fra", /Each with its health/);
    const linkTo = (page: string) => textOf(new RegExp(`href="(${page}\\?[^"]+)"`).exec(site)![1]);
    assertEquals(await found(linkTo("services")), ["shop/pay", "shop/till"]);
    const peers = textOf(await shows(receiver, linkTo("peers"), /Sources .*edge\/fra /));
    assertEquals(peers.includes("fra2"), false, peers);
  });

  await t.step("a search finds the states and the labels that the pages show", async () => {
    assertEquals(await search("failing"), ["shop/dead"]);
    assertEquals(await search("edit+refused"), ["shop/pay", "shop/till"]);
    assertEquals(await search("refused+fra2+test"), ["shop/new"]);
    assertEquals(await search("not+checked"), ["shop/plain"]);
    assertEquals(await search("eu/ber"), ["shop/dead"]);
    assertEquals(await search("rack=r7"), ["shop/dead"]);
    assertEquals(await search("%22fra%22"), ["shop/pay", "shop/till"]);
    await shows(receiver, "fleet?q=failing", / 1 of 2 sites.* fra2 /);
  });

  await t.step("a search at an edge finds what its receiver refuses", async () => {
    const edge = await mesh.edge("fra2", [dead, service("plain"), refused("new")]);
    for (const q of ["refused+test", "rejected"]) {
      await shows(edge, `services?q=${q}`, /1 service found.* shop\/new .* rejected: hq/);
    }
    await shows(edge, "services?q=127.0.0.1:1%20dead", /1 service found/);
    await shows(edge, "", /1 failing 1 refused of 3 services/);
  });
});

fullTest("services: the pages and the search have encryption, sites and states", async () => {
  await using mesh = new Mesh();
  await mesh.start({ merge: "endpoints", mergeSameName: true });
  const at = (address: string, more = {}) => ({ address, ports: { http: 1 }, ...more });
  const orders = mesh.service("orders", ["a"], {
    healthCheck: { tcp: true, interval: "1s", unhealthyAfter: 1 },
  });
  orders.endpoints.push(at("127.0.0.8"));
  const endpoints = [at("127.0.0.5"), at("127.0.0.6", { drain: true })];
  const pay = mesh.service("pay", [], { endpoints, tls: { sni: "pay.example.org" } });
  const pos = (address: string) => mesh.service("pos", [], { endpoints: [at(address)] });
  const edge = await mesh.edge("fra", [orders, pay, pos("127.0.0.2")]);
  await mesh.edge("lis", [pos("127.0.0.3")]);

  for (const one of [edge, mesh.receiver]) {
    const finds = (q: string, name: string) =>
      shows(one, `services?q=${q}`, new RegExp(`1 service found.* shop/${name} `));
    for (const q of ["127.0.0.6", "drained", "tls+for+pay.example.org"]) await finds(q, "pay");
    await finds("127.0.0.8+withdrawn", "orders");
    await shows(one, "services", /HTTP plaintext .*HTTP TLS for pay.example.org .*\(drained\)/);
    await shows(
      one,
      "service?name=shop/pay",
      /Encryption TLS for pay.example.org .* tls \{sni: pay.example.org\} .*127.0.0.6\S* drained/,
    );
    await shows(one, "service?name=shop/orders", /Endpoints .* 127.0.0.8 withdrawn/);
  }
  const sites = /127.0.0.2:1 at fra through the tunnel at \S+ fra .*127.0.0.3:1 at lis .* lis /;
  await shows(mesh.receiver, "service?name=shop/pos", sites);
  await shows(mesh.receiver, "services?q=%22lis%22", /1 service found.* shop\/pos /);
});
