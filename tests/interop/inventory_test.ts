/** Runs the inventory scripts of docs/recipes.md verbatim, with the environment that cron gives. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { loadAll } from "js-yaml";
import { pinnace } from "../app/cli/command.ts";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { blocks, section } from "./lib/guide.ts";
import { ANSIBLE, CSV, FILE_SD, type Inventory } from "./recipes/inventory_cases.ts";

const RECIPES = await section("recipes.md", "Take services from an inventory");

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
  return blocks(RECIPES.split(`\n### ${heading}\n`)[1]!, language)[0]!;
}

async function createSite(): Promise<TempFolder> {
  const site = await TempFolder.create();
  await Deno.mkdir(site.at("services"));
  await site.write("pinnace.yaml", blocks(RECIPES, "yaml")[0]!);
  for (const one of INVENTORIES) await site.write(one.input, printed(one, one.language));
  return site;
}

async function convert(
  site: TempFolder,
  inventory: Inventory,
  { shell = "dash", env = {} }: { shell?: string; env?: Record<string, string> } = {},
): Promise<Outcome> {
  const { code, stdout, stderr } = await new Deno.Command(shell, {
    args: ["-c", printed(inventory, "sh")],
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

    for (const [name, input, outcome] of inventory.cases) {
      await t.step(name, async () => {
        await Deno.writeTextFile(site.at(inventory.result), last);
        const path = site.at(inventory.input);
        if (input === undefined) await Deno.remove(path);
        else if (typeof input === "string") await Deno.writeTextFile(path, input);
        else await Deno.writeFile(path, input);
        const { code, output } = await convert(site, inventory);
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
  assertMatch(output, /machines\.csv:2: web and services\/ansible\.json both give web/);
  await assertRenders(site, all);
});
