// timing: none
/** Runs the inventory scripts as their README says, with the environment that cron gives. */
import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { loadAll } from "js-yaml";
import { cpSync } from "node:fs";
import { dirname } from "node:path";
import { pinnace } from "../app/cli/command.ts";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { blocks, page } from "./lib/guide.ts";
import { withoutSystemd } from "./lib/set_ups.ts";
import { ANSIBLE, CSV, FILE_SD, type Inventory } from "./recipes/inventory_cases.ts";

const RECIPES = await page("examples/inventory/README.md");

const SCRIPTS = new URL("../../docs/examples/inventory", import.meta.url);

const INVENTORIES = [ANSIBLE, CSV, FILE_SD];

interface Outcome {
  readonly code: number;
  readonly output: string;
}

interface ServiceEntry {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly ports: readonly { name: string; number: number; protocol: string }[];
    readonly endpoints: readonly { address: string; ports: Record<string, number> }[];
  };
}

function printed({ heading }: Inventory, language: string): string {
  return blocks(RECIPES.split(`\n## ${heading}\n`)[1]!, language)[0]!;
}

async function createSite(): Promise<TempFolder> {
  const site = await TempFolder.create();
  cpSync(SCRIPTS, site.at("inventory"), { recursive: true });
  await Deno.mkdir(site.at("services"));
  await site.write("pinnace.yaml", blocks(RECIPES, "yaml")[0]!);
  for (const one of INVENTORIES) await site.write(one.input, printed(one, one.language));
  return site;
}

interface Options {
  readonly shell?: string;
  readonly env?: Record<string, string>;
}

function convert(site: TempFolder, inventory: Inventory, options?: Options): Promise<Outcome> {
  return run(site, printed(inventory, "sh"), options);
}

async function run(
  site: TempFolder,
  script: string,
  { shell = "dash", env = {} }: Options = {},
): Promise<Outcome> {
  const { code, stdout, stderr } = await new Deno.Command(shell, {
    args: ["-c", script],
    cwd: site.at("."),
    clearEnv: true,
    env: { PATH: "/usr/bin:/bin", HOME: site.at("."), ...env },
  }).output();
  const output = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
  return { code, output };
}

async function assertRenders(site: TempFolder, expected: readonly string[]): Promise<void> {
  const { code, stdout, stderr } = await pinnace("render", site.at("pinnace.yaml"));
  assertEquals(code, 0, stderr);
  const rendered = (loadAll(stdout) as ServiceEntry[]).flatMap(({ metadata, spec }) =>
    spec.ports.flatMap(({ name, number, protocol }) =>
      spec.endpoints.map(({ address, ports }) =>
        `${metadata.name} ${number}/${protocol} ${address} ${ports[name]}`
      )
    )
  );
  assertEquals(rendered.sort(), expected.toSorted());
}

for (const inventory of INVENTORIES) {
  Deno.test(`inventory: ${inventory.heading} is converted, or the last result stays`, async (t) => {
    await using site = await createSite();
    assertEquals(await convert(site, inventory, { shell: "bash" }), { code: 0, output: "" });
    await assertRenders(site, inventory.example);
    const last = await Deno.readTextFile(site.at(inventory.result));

    for (const [name, input, outcome, otherFiles = {}] of inventory.cases) {
      await t.step(name, async () => {
        await Deno.writeTextFile(site.at(inventory.result), last);
        const path = site.at(inventory.input);
        if (input === undefined) await Deno.remove(path);
        else if (typeof input === "string") await Deno.writeTextFile(path, input);
        else await Deno.writeFile(path, input);
        for (const [file, text] of Object.entries(otherFiles)) {
          await Deno.mkdir(dirname(site.at(file)), { recursive: true });
          await Deno.writeTextFile(site.at(file), text);
        }
        const { code, output } = await convert(site, inventory);
        for (const file of Object.keys(otherFiles)) await Deno.remove(site.at(file));
        if (outcome instanceof RegExp) {
          assertEquals(code, 1, output);
          assertMatch(output, outcome);
          assertEquals(await Deno.readTextFile(site.at(inventory.result)), last);
        } else {
          assertEquals(code, 0, output);
          await assertRenders(site, outcome);
        }
      });
    }
  });
}

Deno.test("inventory: a removal is printed, and a large one needs ALLOW_LOSS", async () => {
  await using site = await createSite();
  function convertRows(count: number, env: Record<string, string> = {}): Promise<Outcome> {
    const rows = Array.from({ length: count }, (_, index) => `s${index},80/HTTP,192.0.2.1\n`);
    Deno.writeTextFileSync(site.at(CSV.input), `name,port,address\n${rows.join("")}`);
    return convert(site, CSV, { env });
  }
  assertEquals(await convertRows(12), { code: 0, output: "" });
  assertMatch((await convertRows(11)).output, /^Removed or changed: s11 .*192\.0\.2\.1.*\n$/);
  const output = "machines.csv: only 1 of 11 endpoints are left\n";
  assertEquals(await convertRows(1), { code: 1, output });
  assertEquals((await convertRows(1, { ALLOW_LOSS: "1" })).code, 0);
  await assertRenders(site, ["s0 80/HTTP 192.0.2.1 80"]);
});

Deno.test("inventory: scripts can run at once, and none takes another's name", async () => {
  await using site = await createSite();
  const runs = [...INVENTORIES, CSV, FILE_SD, CSV].map((one) => convert(site, one));
  for (const outcome of await Promise.all(runs)) assertEquals(outcome, { code: 0, output: "" });
  const all = INVENTORIES.flatMap(({ example }) => example);
  await assertRenders(site, all);
  assertEquals([...Deno.readDirSync(site.at("services"))].length, INVENTORIES.length);

  await site.write(CSV.input, "name,port,address\nweb,80/HTTP,192.0.2.1\n");
  const { code, output } = await convert(site, CSV);
  assertNotEquals(code, 0);
  assertMatch(output, /machines\.csv:2: services\/ansible\.json already has a service web/);
  await assertRenders(site, all);
});

Deno.test("inventory: of two scripts that start together, only one gets a name", async () => {
  await using site = await createSite();
  await site.write(CSV.input, "name,port,address\nweb,80/HTTP,192.0.2.1\n");
  const [ansible, csv] = await Promise.all([convert(site, ANSIBLE), convert(site, CSV)]);
  assertEquals([ansible.code, csv.code].sort(), [0, 1]);
  await assertRenders(site, csv.code === 0 ? ["web 80/HTTP 192.0.2.1 80"] : ANSIBLE.example);
});

Deno.test("inventory: a script waits for the lock before it reads, but not forever", async () => {
  await using site = await createSite();
  using folder = await Deno.open(site.at("services"));
  await folder.lock(true);
  for (const one of INVENTORIES) await Deno.remove(site.at(one.input));
  const waiting = INVENTORIES.map((one) => convert(site, one));

  cpSync(SCRIPTS, site.at("impatient"), { recursive: true });
  const shared = await Deno.readTextFile(site.at("inventory/results.py"));
  const shortened = shared.replace("LOCK_SECONDS = 60", "LOCK_SECONDS = 1");
  await Deno.writeTextFile(site.at("impatient/results.py"), shortened);
  for (const one of INVENTORIES) {
    const impatient = printed(one, "sh").replace("inventory/", "impatient/");
    const output = "services/: another run still has the lock\n";
    assertEquals(await run(site, impatient), { code: 1, output });
  }

  for (const one of INVENTORIES) await site.write(one.input, printed(one, one.language));
  await folder.unlock();
  for (const outcome of await Promise.all(waiting)) assertEquals(outcome, { code: 0, output: "" });
  await assertRenders(site, INVENTORIES.flatMap(({ example }) => example));
});

Deno.test("inventory: everyone can read a result, whatever the umask", async () => {
  await using site = await createSite();
  for (const one of INVENTORIES) {
    assertEquals(await run(site, `umask 077\n${printed(one, "sh")}`), { code: 0, output: "" });
    assertEquals((await Deno.stat(site.at(one.result))).mode! & 0o777, 0o644);
  }
});

Deno.test("inventory: a damaged result or a missing folder is named", async () => {
  await using site = await createSite();
  const output = `${CSV.result}: it is damaged; delete it, and run its script again\n`;
  for (const text of ["", '{"services": [', "{}", "[]"]) {
    await Deno.writeTextFile(site.at(CSV.result), text);
    for (const one of INVENTORIES) assertEquals(await convert(site, one), { code: 1, output });
  }
  await Deno.remove(site.at("services"), { recursive: true });
  for (const one of INVENTORIES) {
    assertMatch((await convert(site, one)).output, /No such file or directory: 'services\/'\n$/);
  }
});

Deno.test("inventory: another order of ports is no change", async () => {
  await using site = await createSite();
  const rows = ["a,80,192.0.2.1\n", "a,90,192.0.2.1\n"];
  for (const order of [rows, rows.toReversed()]) {
    await site.write(CSV.input, `name,port,address\n${order.join("")}`);
    assertEquals(await convert(site, CSV), { code: 0, output: "" });
  }
});

const YAML_SCRIPT = `${printed(ANSIBLE, "sh").trim()} hosts.yml`;

Deno.test("inventory: the Ansible script reads YAML, into the site's namespace", async () => {
  await using site = await createSite();
  await site.write("pinnace.yaml", `defaults: { namespace: shop }\n${blocks(RECIPES, "yaml")[0]}`);
  await site.write(
    "hosts.yml",
    "web:\n  hosts:\n    web1: { ansible_host: 192.0.2.7 }\n  vars: { pinnace_port: 80:81/HTTP }\n",
  );
  assertEquals(await run(site, YAML_SCRIPT), { code: 0, output: "" });
  await assertRenders(site, ["web 80/HTTP 192.0.2.7 81"]);
  assertMatch((await pinnace("render", site.at("pinnace.yaml"))).stdout, /namespace: shop\n/);

  const misplaced = "db:\n  hosts: { 192.0.2.8: }\n  pinnace_port: 5432/TCP\n";
  await Deno.writeTextFile(site.at("hosts.yml"), misplaced, { append: true });
  const { code, output } = await run(site, YAML_SCRIPT);
  assertEquals(code, 1);
  assertMatch(output, /Skipping.*pinnace_port/s);
});

Deno.test("inventory: the Ansible script refuses a group that stands twice in YAML", async () => {
  await using site = await createSite();
  const group = (host: string) =>
    `web:\n  hosts:\n    ${host}:\n  vars: { pinnace_port: 80/HTTP }\n`;
  await site.write("hosts.yml", group("192.0.2.7") + group("192.0.2.8"));
  const { code, output } = await run(site, YAML_SCRIPT);
  assertEquals(code, 1);
  assertMatch(output, /duplicate\s+(dict|mapping)\s+key/);
});

Deno.test("inventory: the Ansible script prints each of Ansible's warnings once", async () => {
  await using site = await createSite();
  const inventory = "[web]\nweb ansible_host=192.0.2.7\n[web:vars]\npinnace_port=80/HTTP\n";
  await site.write("hosts.ini", inventory);
  const { code, output } = await convert(site, ANSIBLE);
  assertEquals(code, 0, output);
  assertEquals(output.match(/both group and host with same name/g)?.length, 1, output);
});

Deno.test("inventory: the crontab converts only a complete download", async () => {
  await using site = await createSite();

  using server = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const [fetchScript] = blocks(RECIPES, "sh");
  const origin = `http://127.0.0.1:${server.addr.port}`;
  const local = fetchScript!.replace("https://inventory.example.org", origin);
  assert(local.includes(origin));
  await site.write("fetch.sh", local);
  const [path, job] = blocks(RECIPES, "crontab")[0]!.split("\n");
  const table = `${printed(CSV, "csv")}db,5432,192.0.2.51\n`;

  async function download(status: string, body: string): Promise<Outcome> {
    const command = withoutSystemd(job!.split(" ").slice(5).join(" "), ".");
    const outcome = run(site, command, { env: { PATH: path!.replace("PATH=", "") } });
    const accepted = await Promise.race([server.accept(), outcome]);
    if ("code" in accepted) return accepted;
    await accepted.read(new Uint8Array(4096));
    const answer = `HTTP/1.1 ${status}\r\nContent-Length: ${table.length}\r\n\r\n${body}`;
    await accepted.write(new TextEncoder().encode(answer));
    accepted.close();
    return await outcome;
  }

  assertEquals((await convert(site, CSV)).code, 0);
  assertMatch((await download("200 OK", table.slice(0, -2))).output, /^curl: \(18\)/);
  assertMatch((await download("502 Bad Gateway", table)).output, /^curl: \(22\).*502/);
  assertEquals(await Deno.readTextFile(site.at(CSV.input)), printed(CSV, "csv"));
  await assertRenders(site, CSV.example);
  assertEquals(await download("200 OK", table), { code: 0, output: "" });
  await assertRenders(site, [...CSV.example, "db 5432/TCP 192.0.2.51 5432"]);

  // The same length, without a final newline.
  assertEquals((await download("200 OK", table.replace(".51\n", ".151"))).code, 0);
  await assertRenders(site, [...CSV.example, "db 5432/TCP 192.0.2.151 5432"]);
});
