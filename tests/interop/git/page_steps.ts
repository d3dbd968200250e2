/**
 * Follows the sections of docs/git.md, with their commands as printed.
 *
 * @module
 */
import {
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { runsInFull } from "../../scale.ts";
import { VERSION } from "../../../lib/base/util/version.ts";
import { until } from "../lib/wait.ts";
import { write } from "../requests/programs.ts";
import { type Chain, printed, REPOSITORY, servicesFile } from "./chain.ts";

/** Where `Machine` has the checkout's folder. */
const SCRIPTS = "/usr/local/lib/node_modules/pinnace/docs/examples/git";

export const PAGE_STEPS = [
  layOut,
  startDelivery,
  checkPullRequest,
  changeTwoSitesFirst,
  goBack,
  editByHand,
  removeFile,
];

/** Each site's service has its address from a variable of that site. */
async function layOut(chain: Chain): Promise<void> {
  const [include] = await printed("Lay out the repository", "yaml");
  for (const site of chain.sites) {
    await chain.edit({
      [`${site.name}/pinnace.yaml`]: include + (await site.run("cat pinnace.yaml")).trimEnd(),
      [`${site.name}/services/till.yaml`]: servicesFile("${TILL}", `till-${site.name}`),
    });
  }
  await chain.merge();
}

async function startDelivery(chain: Chain): Promise<void> {
  const title = "Let each site fetch its files";
  const [install, start] = await printed(title);
  const [settings] = await printed(title, "ini");
  const keys = await chain.fra.state("tls");
  await Promise.all(chain.sites.map(async ({ name, machine }) => {
    await machine.shell(`cd ${SCRIPTS}\n${install}`);
    const own = settings!.replace(/https:.*/, REPOSITORY).replace("=fra", `=${name}`);
    await write(`${machine.root}/etc/pinnace-git.conf`, own);
    await machine.shell(start!);
  }));
  assertEquals((await chain.wait()).match(/ current$/gm)?.length, 3);
  await chain.serves((yaml) => assertMatch(yaml, /till-lis\.shop[^]*?192\.0\.2\.3/));
  assertEquals(await chain.fra.state("tls"), keys);
  // The timer may start a run meanwhile.
  const ofOthers = "find /var/lib/pinnace-git -ignore_readdir_race ! -user pinnace-git";
  assertEquals(await chain.fra.run(ofOthers), "");
  assertEquals(
    await chain.fra.run("stat --format '%a %U:%G' services services/till.yaml"),
    "2750 root:pinnace\n640 root:pinnace\n",
  );

  // The timer's first run starts within seconds, and its second a minute later.
  const runs = runsInFull("a second run of the timer") ? 3 : 2;
  await until("the timer has run", async () => {
    const journal = await chain.fra.run("journalctl --unit pinnace-git --output cat");
    return journal.match(/^Finished /gm)!.length >= runs;
  }, { deadline: 180_000 });
  // The later steps start each delivery themselves.
  const [freeze] = await printed("Freeze changes");
  for (const site of chain.sites) await site.run(`${freeze}systemctl stop pinnace-git.service`);
}

async function checkPullRequest(chain: Chain): Promise<void> {
  const [commands] = await printed("Check a pull request");
  const check = () => chain.run(`export TILL=192.0.2.99\n${commands}`);
  await chain.edit({ "fra/services/orders.yaml": "services: [{ name: orders, prots: 80 }]" });
  await assertRejects(check, Error, "sites/fra/services/orders.yaml:1:");
  await chain.edit({ "fra/services/orders.yaml": servicesFile("192.0.2.10", "orders") });
  assertMatch(await check(), /^fra: would change\n[^]*\+ shop\/orders /m);
}

async function changeTwoSitesFirst(chain: Chain): Promise<void> {
  const { fra, ams } = chain;
  await ams.run("chown -R pinnace services; chmod 700 services; chmod 400 services/till.yaml");
  const commit = await chain.merge({
    "ams/services/till.yaml": servicesFile("192.0.2.20", "till-ams"),
  });
  await chain.shows(/^ams .* differ$/m);
  await Promise.all([fra.deliver(), ams.deliver()]);
  const [commands] = await printed("Change two sites first");
  // No mesh reads this receiver, which `ping` would report.
  await chain.run(commands!.replace("pinnace ping orders", ""));
  await chain.serves((yaml) => assertMatch(yaml, /orders\.shop[^]*192\.0\.2\.20/));
  assertEquals(await ams.run("stat --format '%a %U' services/till.yaml"), "400 pinnace\n");

  const [log] = await printed("Find out who changed what");
  assertMatch(await chain.run(log!), /Author: Operator[^]*^\+ .*name: orders/m);
  assertStringIncludes(await fra.journal(), `installed ${commit}`);
  const [list] = await printed("Upgrade many machines");
  assertMatch(await chain.run(list!), /^fra /m);
  assertNotMatch(await chain.run(list!.replace(VERSION, "0.9.0")), /^fra /m);
}

/** The commit is valid, but sends the site's services to a receiver that does not exist. */
async function goBack(chain: Chain): Promise<void> {
  await chain.run("sed -i s/:9901/:9902/ sites/lis/pinnace.yaml");
  const commit = await chain.merge();
  await chain.lis.deliver();
  const isCutOff = async () => /^lis .* disconnected /m.test(await chain.run("pinnace fleet"));
  await until("lis is cut off", isCutOff);
  const [commands] = await printed("Go back");
  const [revert, push, wait] = commands!.replace("COMMIT", commit).split("\n");
  await chain.run(`${revert}\n${push}`);
  await chain.lis.deliver();
  await chain.run(wait!);
}

async function editByHand(chain: Chain): Promise<void> {
  const { fra } = chain;
  await fra.run("sed -i s/192.0.2.10/192.0.2.66/ services/orders.yaml");
  await chain.shows(/^fra .* differ$/m);
  await fra.deliver();
  await chain.wait();
  assertStringIncludes(await fra.run("cat .replaced/*/services/orders.yaml"), "192.0.2.66");
  assertEquals(await fra.run("stat --format %a .replaced"), "2700\n");
  assertNotMatch(await fra.journal(), /warning:|hint:/);
  // Files that only Git has changed are not saved.
  assertEquals(await chain.ams.run("find .replaced -name till.yaml"), "");
}

async function removeFile(chain: Chain): Promise<void> {
  const { lis } = chain;
  await lis.run("echo 'services: []' > own.yaml");
  await chain.merge({ "lis/services/till.yaml": null, "lis/services/.gitkeep": "" });
  await lis.deliver();
  await chain.wait();
  await chain.serves((yaml) => assertNotMatch(yaml, /till-lis/));
  assertEquals(await lis.run("ls -A own.yaml services"), "own.yaml\n\nservices:\n.gitkeep\n");
}
