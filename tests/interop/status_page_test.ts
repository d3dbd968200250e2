// timing: none
/** The status page in Chromium, against a running edge, a single receiver and a replica. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import axe from "axe-core";
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { connectPeer, MARKUP, service, shows, Site } from "../app/admin/ui/site.ts";
import { Running } from "../app/daemon/running.ts";
import { launchChromium } from "./lib/chromium.ts";
import { interopTest } from "./lib/binaries.ts";
import { KUBE_PEERS } from "./lib/kube.ts";
import { freePort } from "./lib/ports.ts";
import { startReplica } from "./kubernetes/replicas.ts";
import { runScenarios, type Scenario } from "./kubernetes/scenario.ts";
import { DEADLINE } from "./lib/wait.ts";
import { processLaunch } from "../program.ts";
import { contact, HOSTILE, serveFleet, thousandSites } from "../app/admin/ui/fleet.ts";

/** Opens a page, and collects errors, dialogs and requests to other origins in `faults`. */
async function open(
  browser: Browser,
  url: string,
  faults: string[],
  options: BrowserContextOptions = {},
): Promise<Page> {
  const page = await browser.newPage(options);
  page.setDefaultTimeout(DEADLINE);
  page.on("console", (message) => void faults.push(message.text()));
  page.on("pageerror", (error) => void faults.push(error.message));
  page.on("dialog", (dialog) => void (faults.push("a dialog opened"), dialog.dismiss()));
  page.on("request", (request) => {
    if (new URL(request.url()).origin !== new URL(url).origin) faults.push(request.url());
  });
  await page.goto(url);
  return page;
}

/** Checks a page with axe, on a light desktop and a dark phone. Nothing may scroll sideways. */
async function assertReadable(page: Page, url: string): Promise<void> {
  await page.goto(url);
  await page.evaluate(axe.source);
  const backgrounds = new Set<unknown>();
  for (const [colorScheme, width] of [["light", 1280], ["dark", 360]] as const) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    const { violations, passes } = await page.evaluate<axe.AxeResults>(
      "axe.run({ preload: false })",
    );
    assertEquals(violations.map(({ id, nodes }) => `${url}: ${id}: ${nodes[0]!.html}`), []);
    assert(passes.some(({ id }) => id === "color-contrast"));
    const overflowing = await page.evaluate(`[...document.querySelectorAll("html, .table")]
      .filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.ariaLabel)`);
    assertEquals(overflowing, [], `${url} at ${width} px`);
    backgrounds.add(await page.evaluate("getComputedStyle(document.body).backgroundColor"));
  }
  assertEquals(backgrounds.size, 2);
}

const SANITIZERS = { sanitizeOps: false, sanitizeResources: false };

Deno.test("status page in Chromium", SANITIZERS, async (t) => {
  const billing = service("billing", ["192.0.2.20"]);
  await using browser = await launchChromium();
  await using site = await Site.start(
    processLaunch(),
    billing,
    service("orders", ["192.0.2.10"]),
  );
  const root = `http://${site.edge.admin}/`;
  const faults: string[] = [];
  const page = await open(browser, root, faults, {
    permissions: ["clipboard-read", "clipboard-write"],
  });

  await t.step(
    "the admin address leads to the overview, with the sink in the first screen",
    async () => {
      assertEquals(page.url(), `${root}ui/`);
      const alert = page.locator(".alert", { hasText: "The sink prod-us is disconnected" });
      assertStringIncludes(await alert.innerText(), "ECONNREFUSED");
      assert((await alert.boundingBox())!.y < 200);
      await alert.getByRole("button", { name: "Copy" }).click();
      assertEquals(
        await page.evaluate("navigator.clipboard.readText()"),
        `pinnace check --sink prod-us --config ${site.edge.config}`,
      );
    },
  );

  await t.step("a command breaks only between its words, at any width", async () => {
    const usual = page.viewportSize()!;
    for (let width = 360; width <= 520; width += 10) {
      await page.setViewportSize({ width, height: 800 });
      const lines = await page.evaluate(`[...document.querySelectorAll(".action kbd")]
        .filter((word) => word.textContent.startsWith("--"))
        .map((word) => word.getClientRects().length)`);
      assertEquals(lines, [1, 1], `at ${width} px`);
    }
    await page.setViewportSize(usual);
  });

  using peer = await connectPeer(site.edge.address, { id: MARKUP });

  await t.step("updates arrive without a reload, and a peer's markup stays text", async () => {
    await shows(site.edge, "peers", /<img.* Current/);
    await page.evaluate("globalThis.sameDocument = true");
    await page.getByRole("link", { name: "Peers", exact: true }).focus();
    peer.answer = `rejected ${MARKUP}`;
    await site.write(billing, service("orders", ["192.0.2.11"]));
    const alert = page.locator(".alert", { hasText: `${MARKUP} rejected a push` });
    assertStringIncludes(await alert.innerText(), `rejected ${MARKUP}`);
    assertMatch(await page.title(), /^\(2\) Overview/);
    assertEquals(await page.locator("body img, body script").count(), 0);
    assertEquals(await page.evaluate("[sameDocument, document.activeElement.text]"), [
      true,
      "Peers",
    ]);
  });

  await t.step("a search applies as it is typed", async () => {
    await page.getByRole("link", { name: "Services", exact: true }).click();
    await page.waitForLoadState();
    await page.getByRole("searchbox").pressSequentially("192.0.2.11");
    await page.getByText("1 service found").waitFor();
    assertEquals(await page.locator("tbody a").allInnerTexts(), ["shop/orders"]);
    assertEquals(await page.getByRole("searchbox").inputValue(), "192.0.2.11");
  });

  await t.step("searching and the diff work without JavaScript", async () => {
    await using plain = await open(browser, `${root}ui/services`, faults, {
      javaScriptEnabled: false,
    });
    await plain.getByRole("searchbox").fill("orders");
    await plain.getByRole("button", { name: "Search" }).click();
    await plain.getByRole("link", { name: "shop/orders" }).click();
    await plain.getByRole("link", { name: /^Diff/ }).first().click();
    assertEquals(
      await plain.locator("samp").innerText(),
      "~ endpoints: - 192.0.2.10, + 192.0.2.11",
    );
  });

  await t.step("axe finds nothing in light or dark, and no page overflows a phone", async () => {
    await site.write(billing, service("orders", ["192.0.2.11"], { ports: ["80/HTPT"] }));
    await shows(site.edge, "findings", /HTPT/);
    await page.goto(`${root}ui/history`);
    const diff = await page.getByRole("link", { name: /^Diff/ }).first().getAttribute("href");
    for (
      const path of [
        "",
        "services",
        "service?name=shop/orders",
        "peers",
        "history",
        "findings",
        diff,
      ]
    ) {
      await assertReadable(page, `${root}ui/${path}`);
    }
    assertEquals(faults, []);
  });

  await t.step("the receiver's overview leads to the edge's error, with its line", async () => {
    await page.goto(`http://${site.receiver.admin}/`);
    await page.getByRole("link", { name: "1 Error" }).click();
    await page.getByRole("link", { name: "edge-fra" }).click();
    assertMatch(
      await page.locator(".alert", { hasText: "unknown protocol" }).innerText(),
      /\.yaml:\d+:\d+/,
    );
  });

  await t.step("among 1,000 sites, typing keeps the filters and survives a refresh", async () => {
    let fleet = thousandSites();
    await using server = await serveFleet(() => fleet);
    await using phone = await open(browser, `http://${server.address}/ui/fleet`, faults, {
      viewport: { width: 390, height: 844 },
    });
    await phone.getByRole("link", { name: "4 Disconnected" }).click();
    await phone.waitForURL(/state=disconnected/);
    await phone.getByRole("searchbox").pressSequentially("shop-1");
    await phone.keyboard.press("ArrowLeft");
    await phone.getByText("No site matches").waitFor();
    fleet = { ...thousandSites(contact("shop-1a", { isConnected: false })), incomplete: "no API" };
    await phone.getByRole("link", { name: "shop-1a" }).waitFor();
    await phone.keyboard.type("32");
    await phone.getByRole("link", { name: "shop-321" }).waitFor();
    assertEquals(new URL(phone.url()).search, "?q=shop-321&state=disconnected");
  });

  await t.step("the focus stays with its site when the fleet reorders", async () => {
    let fleet = thousandSites(contact("moved-a"), contact("moved-b"));
    await using server = await serveFleet(() => fleet);
    await using own = await open(browser, `http://${server.address}/ui/fleet?q=moved-`, faults);
    await own.getByRole("link", { name: "moved-a" }).focus();
    fleet = thousandSites(contact("moved-a"), contact("moved-b", { isConnected: false }));
    await own.locator("tbody tr:first-child", { hasText: "moved-b" }).waitFor();
    assertEquals(await own.evaluate("document.activeElement.textContent"), "moved-a");
  });

  await t.step("a site's markup stays text, and its long words fit a phone", async () => {
    const fleet = thousandSites(HOSTILE);
    await using server = await serveFleet(() => fleet);
    const overview = `http://${server.address}/ui/`;
    const seen: string[] = [];
    await using own = await open(browser, overview, seen);
    await own.locator(".alert", { hasText: "Site <img" }).getByRole("link").click();
    await own.getByRole("heading", { name: MARKUP }).waitFor();
    for (const url of [own.url(), overview, `${overview}fleet?state=error`]) {
      await assertReadable(own, url);
      assertEquals(await own.locator("body img, body script").count(), 0);
    }
    assertEquals(seen, []);
  });

  await t.step("the page says when Pinnace is unreachable, and recovers", async () => {
    await page.goto(`${root}ui/`);
    await site.edge.end("SIGTERM");
    await page.getByRole("alert").getByText("Cannot reach Pinnace").waitFor();
    await site.edge.run();
    await page.getByText("Cannot reach Pinnace").waitFor({ state: "hidden" });
  });

  await t.step("with admin.allow, the browser's password prompt takes a token", async () => {
    await using secured = await Running.prepare(processLaunch());
    await Deno.writeTextFile(`${secured.folder}/oncall.token`, "a-token-for-the-on-call-team");
    const admin = {
      address: secured.admin,
      tokens: { oncall: "oncall.token" },
      allow: [{ token: "oncall" }],
    };
    const write = (services: object[]) =>
      Deno.writeTextFile(
        secured.config,
        `${JSON.stringify({ listen: [secured.address], admin, services })}\n`,
      );
    await write([]);
    await secured.run();
    assertEquals((await secured.get("/ui/")).status, 401);
    await using signedIn = await open(browser, `http://${secured.admin}/`, [], {
      httpCredentials: { username: "anyone", password: "a-token-for-the-on-call-team" },
    });
    await write([{ name: "orders", ports: ["80/HTTP"], endpoints: ["192.0.2.1"] }]);
    await signedIn.getByRole("link", { name: "1 service" }).waitFor();
  });
});

/** Returns the words of commands that a phone breaks, although each would fit on a line. */
async function brokenWords(page: Page): Promise<unknown> {
  await page.setViewportSize({ width: 360, height: 800 });
  return await page.evaluate(`[...document.querySelectorAll("kbd")].filter((word) => {
    const range = document.createRange();
    range.selectNodeContents(word);
    return word.textContent.length <= 34 && range.getClientRects().length > 1;
  }).map((word) => word.textContent)`);
}

async function replicaShowsMove(s: Scenario): Promise<void> {
  const { kube, name: namespace } = s;
  await kube.grant(namespace, [
    { apiGroups: [""], resources: ["services"], verbs: ["get", "list", "watch"] },
    { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: ["list", "watch"] },
  ]);
  const hosts = [`orders.${namespace}.svc.cluster.local`];
  const from = [{ source: "fra", namespaces: [namespace], hosts }];
  const replica = await startReplica(s, "one", { receive: { from } });
  const healthCheck = { tcp: true, interval: "1s", unhealthyAfter: 1 };
  const ports = [`80:${freePort()}/HTTP`];
  const services = (toCluster: number) => [
    { name: "orders", namespace, ports, endpoints: ["127.0.0.1"], healthCheck, toCluster },
    s.service("inventory-reservations"),
  ];
  await kube.request("POST", `/api/v1/namespaces/${namespace}/services`, {
    metadata: { name: "orders" },
    spec: { ports: [{ name: "http", port: 80 }] },
  });
  const slices = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`;
  await kube.request("POST", slices, {
    metadata: { name: "orders", labels: { "kubernetes.io/service-name": "orders" } },
    addressType: "IPv4",
    ports: [{ name: "http", port: 80 }],
    endpoints: [{ addresses: ["10.1.0.1"], conditions: { ready: true } }],
  });
  const edge = await s.start({ instance: "fra", sinks: [replica.sink], services: services(20) });

  await using browser = await launchChromium();
  const root = `http://${replica.running.admin}/ui/`;
  const faults: string[] = [];
  const page = await open(browser, `${root}services`, faults);
  const rowHas = (hasText: RegExp) => page.getByRole("row").filter({ hasText }).waitFor();
  await rowHas(/orders.*Failing.*80% machines, 20% pods/s);
  await rowHas(/inventory.*Refused/s);
  await edge.edit({ services: services(100) });
  await rowHas(/orders.*Not checked.*0% machines, 100% pods/s);
  await kube.request("DELETE", `${slices}/orders`);
  await rowHas(/orders.*Failing.*machines stand in for the pods' 100%/s);

  for (const path of ["", "services", `service?name=${namespace}/orders`, "site?name=fra"]) {
    await assertReadable(page, root + path);
    assertNotMatch(await page.locator("main").innerText(), /pinnace-machines|Outside-80/);
    assertEquals(await brokenWords(page), [], path);
  }
  assertEquals(faults, []);
}

interopTest(
  "status page of a replica",
  KUBE_PEERS,
  (t) => runScenarios(t, { "it follows a move and the pods of its Service": replicaShowsMove }),
);
