/** Commands take the installed service's configuration or `./pinnace.yaml`, and `-n`. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { fileURLToPath } from "node:url";
import { buildProgram } from "../../../lib/app/cli/command_line.ts";
import { completionsOf } from "../../../lib/app/cli/completion/tree.ts";
import { SERVICE_RECORD, SERVICE_STORE } from "../../../lib/app/daemon/config/installed_service.ts";
import { freePorts } from "../../interop/lib/ports.ts";
import { fullTest } from "../../scale.ts";
import { stub } from "../../stub.ts";
import { folder, pinnace } from "./command.ts";
import { InProcess } from "./in_process.ts";

const SERVICES = "services: [{name: pos, ports: [80/HTTP], endpoints: [192.0.2.1]}]\n";

function installed(config: string): Disposable {
  const read = Deno.readTextFileSync;
  const record = JSON.stringify({ config, source: config });
  return stub(Deno, "readTextFileSync", (path) => path === SERVICE_RECORD ? record : read(path));
}

async function run(...args: string[]): Promise<readonly [code: number, output: string]> {
  const command = new InProcess(args);
  return [await command.exited, command.stderr + command.stdout];
}

Deno.test("defaults: commands take the installed service's file, and say so", async () => {
  await using files = await folder({ "a.yaml": SERVICES, "b.yaml": "services: []\n" });
  using _ = installed(`${files.path}/a.yaml`);
  const cases = [
    [["validate"], 0, /1 service/],
    [["render", "default/pos"], 0, /192\.0\.2\.1/],
    [["explain", "pos"], 0, /192\.0\.2\.1/],
    [["diff", "--sink", "prod"], 3, /no sink prod/],
    [["cluster", "list", "--sink", "prod"], 1, /no sink prod/],
  ] as const;
  for (const [args, expected, pattern] of cases) {
    const [code, output] = await run(...args);
    assertMatch(output, /^note: using \S+a\.yaml, the installed service's/);
    assertMatch(output, pattern);
    assertEquals(code, expected, output);
  }
  assertNotMatch((await run("validate", `${files.path}/b.yaml`))[1], /note: using/);
});

Deno.test("defaults: run leaves the service's store and identity to the service", async () => {
  await using files = await folder({ "a.yaml": SERVICES });
  using _record = installed(`${files.path}/a.yaml`);
  const { statSync } = Deno;
  const own = statSync(files.path);
  const foreign = { ...own, uid: own.uid! + 1 };
  using _stat = stub(Deno, "statSync", (path) => path === SERVICE_STORE ? foreign : statSync(path));
  for (const args of [["run"], ["--store", `${files.path}/data`]]) {
    const [code, output] = await run(...args);
    assertEquals(code, 2);
    assertMatch(output, /belongs to the installed service\n.*sudo systemctl start pinnace/);
  }
});

// Child processes, because the working directory is shared with other tests.
fullTest("defaults: ./pinnace.yaml is taken, but not to revoke", async () => {
  await using files = await folder({});
  const path = (name: string) => fileURLToPath(new URL(`../../../${name}`, import.meta.url));
  // Another instance on this machine may have the default address.
  const deno = ["-qA", "--no-check", "--deny-net=127.0.0.1:15014"];
  const inFolder = async (...words: string[]) => {
    const args = ["run", ...deno, "-c", path("deno.json"), path("main.ts"), ...words];
    const env = { KUBECONFIG: `${files.path}/none`, KUBERNETES_SERVICE_HOST: "" };
    const { code, stderr } = await new Deno.Command(Deno.execPath(), { args, env, cwd: files.path })
      .output();
    return `${code} ${new TextDecoder().decode(stderr)}`;
  };
  assertMatch(await inFolder("check"), /^2 .*run: pinnace init\n/s);
  const admin = `127.0.0.1:${freePorts(1)[0]}`;
  const receive = { address: "127.0.0.1:9901", tls: "tls", enrol: {} };
  await Deno.writeTextFile(
    `${files.path}/pinnace.yaml`,
    JSON.stringify({ receive, admin, services: [] }),
  );
  await Deno.mkdir(`${files.path}/data`);
  assertMatch(await inFolder("validate"), /^0 note: using \.\/pinnace\.yaml\n/);
  assertMatch(
    await inFolder("grant", "fra", "-n", "shop"),
    /^1 note: using .*not an invited site/s,
  );
  assertMatch(
    await inFolder("revoke", "fra"),
    /^2 .*: pinnace revoke fra --config pinnace.yaml\n/s,
  );
  for (const words of [["sources", "list"], ["fleet"]]) {
    assertMatch(
      await inFolder(...words),
      new RegExp(`^1 note: using .*reach Pinnace at ${admin}`, "s"),
    );
  }
  assertMatch(await inFolder("sources", "forget", "a"), /^2 .*forget a --config pinnace.yaml\n/s);
});

Deno.test("-n is short for --namespace in every command, also for completion", async () => {
  const flags = completionsOf(buildProgram({ workerUrl: "" }, () => {}))
    .flatMap(({ flags }) => flags).filter(({ names }) => names.includes("--namespace"));
  assert(flags.length >= 5);
  for (const { names } of flags) assertEquals(names, ["-n", "--namespace"]);
  const { stderr } = await pinnace("cluster", "list", "-n", "shop", "-n", "a,b");
  assertMatch(stderr, /invalid --namespace "a,b"/);
});

Deno.test("`services` suggests the commands that list services, not the installer", async () => {
  for (const words of [["services"], ["help", "services"], ["svc"]]) {
    const { code, stderr } = await pinnace(...words);
    assertEquals(code, 2);
    assertMatch(stderr, /pinnace render .*\n.*pinnace fleet SITE/);
  }
});
