/** The decisions of `service install`, in temporary folders. Nothing here touches systemd. */
import { assert, assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { lchownSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { SetupError } from "../../../../lib/app/cli/certs/setup_error.ts";
import { canRead } from "../../../../lib/app/cli/service/account.ts";
import { type Originals, planChanges } from "../../../../lib/app/cli/service/changes.ts";
import { checkpoint } from "../../../../lib/app/cli/service/checkpoint.ts";
import { parseEnvironment, withVariables } from "../../../../lib/app/cli/service/environment.ts";
import { putFile } from "../../../../lib/app/cli/service/files.ts";
import { refuseOtherContext } from "../../../../lib/app/cli/service/kubeconfig_parts.ts";
import { planLayout } from "../../../../lib/app/cli/service/layout.ts";
import { referencesOf, variablesOf } from "../../../../lib/app/cli/service/needs.ts";
import { readValidConfig, refuseLosingServices } from "../../../../lib/app/cli/service/plan.ts";
import { commandOf } from "../../../../lib/app/cli/service/program.ts";
import { withKeysOfAddresses } from "../../../../lib/app/cli/service/receivers.ts";
import { dropIn } from "../../../../lib/app/cli/service/unit.ts";
import { dialledBy } from "../../../../lib/app/cli/sites/dialled.ts";
import { certificatesToPem, keyToPem } from "../../../../lib/core/net/tls/pem.ts";
import { createRoot } from "../../../../lib/core/net/tls/sign.ts";
import { PERMISSIONS, V8_FLAGS } from "../../../../packaging/runtime_flags.js";
import { fullTest } from "../../../scale.ts";

/** Installs from `fra/` into `etc/pinnace/`. The service can read only `public/`. */
class Machine implements Disposable {
  readonly root: string = Deno.makeTempDirSync();
  #originals: Originals = {};
  #seconds = 0;

  /** Each file is newer than all before it. */
  write(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) {
      const path = join(this.root, name);
      Deno.mkdirSync(dirname(path), { recursive: true });
      Deno.writeTextFileSync(path, text);
      Deno.utimeSync(path, 0, ++this.#seconds);
    }
  }

  installed(name: string): string {
    return Deno.readTextFileSync(join(this.root, "etc/pinnace", name));
  }

  /** Returns the originals that were copied. */
  install(name = "fra/pinnace.yaml"): string[] {
    const config = join(this.root, name);
    const layout = planLayout(config, referencesOf(config, readValidConfig(config)), {
      target: join(this.root, "etc/pinnace"),
      canStay: (path) => path.startsWith(join(this.root, "public")),
    });
    const dialling = (path: string) => ({ config: path, sinks: dialledBy(path) });
    const { write, remove, originals } = withKeysOfAddresses(
      planChanges(layout, this.#originals),
      layout,
      this.#originals,
      { offered: dialling(config), installed: dialling(layout.config) },
    );
    for (const folder of layout.folders) Deno.mkdirSync(folder, { recursive: true });
    for (const { to, content } of write) this.write({ [relative(this.root, to)]: `${content}` });
    for (const path of remove) Deno.removeSync(path);
    this.#originals = originals;
    return write.map(({ from }) => relative(this.root, from)).sort();
  }

  services(name = "pinnace.yaml"): string[] {
    const { services } = readValidConfig(join(this.root, "etc/pinnace", name));
    return services.map(({ service }) => service.name).sort();
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.root, { recursive: true });
  }
}

const EDGE = "sinks: [{ address: localhost:9901, tls: tls }]\n";

function service(name: string, more = ""): string {
  return `services: [{ name: ${name}, ports: [80/HTTP], endpoints: [10.0.0.1], ${more} }]\n`;
}

async function identity(folder: string, year: number): Promise<Record<string, string>> {
  const validity = { notBefore: Date.UTC(year), notAfter: Date.UTC(year + 1) };
  const { certificate, key } = await createRoot("fra", validity);
  return {
    [`${folder}/tls/tls.crt`]: certificatesToPem([certificate]),
    [`${folder}/tls/tls.key`]: keyToPem(key),
  };
}

Deno.test("service: copies what a folder names, and nothing else", () => {
  using machine = new Machine();
  const needed = {
    "fra/a.yaml": `${EDGE}include: ["teams/**/*.yaml", "!draft.yaml"]`,
    "fra/b.yaml": service("b"),
    "fra/check.crt": "ca",
    "fra/teams/x/c.yaml": service(
      "c",
      "healthCheck: { http: /, port: 9443, tls: { ca: check.crt } }",
    ),
    "fra/tls/ca.crt": "ca",
  };
  machine.write({ ...needed, "fra/tls/ca.key": "key", "fra/teams/draft.yaml": service("d") });
  assertEquals(machine.install("fra"), Object.keys(needed));
  assertEquals(machine.installed("a.yaml"), needed["fra/a.yaml"]);
  assertEquals(machine.services("."), ["b", "c"]);
  assertEquals(machine.install("fra"), []);
});

Deno.test("service: files elsewhere stay if it can read them, and are copied otherwise", () => {
  using machine = new Machine();
  const { root } = machine;
  const external = `${root}/etc/pinnace/external${root}`;
  const config = (shared: string, open: string, token: string, kubeconfig: string): string => `
include: ["${shared}/*.yaml", ${open}] # stays
sinks:
  - { address: "localhost:1", tokenFile: '${token}' }
  - name: cluster
    kubernetes:
      kubeconfig: ${kubeconfig} # stays
`;
  const kubeconfig = (key: string): string => `
current-context: a
contexts: [{ name: a, context: { user: a } }]
users: [{ name: a, user: { client-key: ${key} } }]`;
  machine.write({
    "fra/pinnace.yaml": config("../shared", "../public/s", `${root}/fra/token`, "../public/kube"),
    "fra/token": "secret",
    "shared/a.yaml": service("a"),
    "public/s/b.yaml": service("b"),
    "public/kube": kubeconfig(`${root}/key`),
    "key": "secret",
  });
  const copied = ["fra/pinnace.yaml", "fra/token", "key", "public/kube", "shared/a.yaml"];
  assertEquals(machine.install(), copied);
  const token = `${root}/etc/pinnace/token`;
  assertEquals(
    machine.installed("pinnace.yaml"),
    config(`${external}/shared`, `${root}/public/s`, token, `${external}/public/kube`),
  );
  assertEquals(machine.installed(`external${root}/public/kube`), kubeconfig(`${external}/key`));
  assertEquals(machine.services(), ["a", "b"]);
  assertEquals(machine.install(), []);
  assertEquals(machine.install("etc/pinnace/pinnace.yaml"), []);
});

Deno.test("service: a repeat follows the original, but loses no edit of the installed file", () => {
  using machine = new Machine();
  machine.write({ "fra/pinnace.yaml": service("a") });
  machine.install();
  machine.write({ "fra/pinnace.yaml": service("b") });
  assertEquals(machine.install(), ["fra/pinnace.yaml"]);
  machine.write({ "etc/pinnace/pinnace.yaml": service("c"), "fra/pinnace.yaml": service("b") });
  assertEquals(machine.install(), []);
  machine.write({ "fra/pinnace.yaml": service("d") });
  assertThrows(() => machine.install(), SetupError, "may have edits of its own");
  assertEquals(machine.services(), ["c"]);
});

Deno.test("service: a file that was deleted on either side stays deleted", () => {
  for (const [config, folder] of [["pinnace.yaml", "s"], [".", "."]] as const) {
    using machine = new Machine();
    machine.write({ "fra/pinnace.yaml": "include: [s]", "fra/s/c.yaml": service("c") });
    for (const name of ["a", "b"]) machine.write({ [`fra/${folder}/${name}.yaml`]: service(name) });
    machine.install(`fra/${config}`);
    Deno.removeSync(`${machine.root}/fra/${folder}/a.yaml`);
    machine.install(`fra/${config}`);
    Deno.removeSync(`${machine.root}/etc/pinnace/${folder}/b.yaml`);
    machine.install(`fra/${config}`);
    assertEquals(machine.services(config), ["c"]);
  }
});

Deno.test("service: the later certificate wins with its key, whichever file is newer", async () => {
  using machine = new Machine();
  const renewed = await identity("etc/pinnace", 2021);
  machine.write({ ...renewed, ...await identity("fra", 2020), "fra/pinnace.yaml": EDGE });
  assertEquals(machine.install(), ["fra/pinnace.yaml"]);
  machine.write({ ...await identity("fra", 2022), ...renewed });
  assertEquals(machine.install(), ["fra/tls/tls.crt", "fra/tls/tls.key"]);
});

Deno.test("service: a key goes with its address, whichever certificate is newer", async () => {
  using machine = new Machine();
  const first = await identity("fra", 2020);
  const standby = { ...await identity("b", 2021), "b/pinnace.yaml": EDGE.replace("9901", "9902") };
  machine.write({ ...first, "fra/pinnace.yaml": EDGE, ...standby });
  machine.install("b/pinnace.yaml");
  Deno.removeSync(`${machine.root}/etc/pinnace/pinnace.yaml`);
  machine.install();
  assertEquals(machine.installed("tls/tls.key"), first["fra/tls/tls.key"]);

  // The installed configuration is newer, so it would stay, with its address.
  assertThrows(() => machine.install("b/pinnace.yaml"), SetupError, "is for localhost:9902");
});

Deno.test("service: of a kubeconfig, it copies only the contexts of its sinks", () => {
  using machine = new Machine();
  const names = ["lab", "test", "prod"];
  const kubeconfig = {
    "current-context": "lab",
    contexts: names.map((name) => ({ name, context: { cluster: name, user: name } })),
    clusters: names.map((name) => ({ name, cluster: { server: `https://${name}.test` } })),
    users: names.map((name) => ({ name, user: { token: name, "client-key": `${name}.key` } })),
  };
  machine.write({
    ...Object.fromEntries(names.map((name) => [`kube/${name}.key`, name])),
    "kube/config": JSON.stringify(kubeconfig),
    "fra/pinnace.yaml": `sinks:
  - { name: a, kubernetes: { kubeconfig: ../kube/config } }
  - { name: b, kubernetes: { kubeconfig: ../kube/config, context: test } }`,
  });
  const copied = ["fra/pinnace.yaml", "kube/config", "kube/lab.key", "kube/test.key"];
  assertEquals(machine.install(), copied);
  assertEquals(JSON.parse(machine.installed(`external${machine.root}/kube/config`)), {
    "current-context": "lab",
    contexts: kubeconfig.contexts.slice(0, 2),
    clusters: kubeconfig.clusters.slice(0, 2),
    users: kubeconfig.users.slice(0, 2),
  });
  assertEquals(machine.install(), []);
});

Deno.test("service: a repeat does not follow the operator to another current context", () => {
  using machine = new Machine();
  machine.write({ original: "current-context: prod", copy: "current-context: lab" });
  const write = { from: `${machine.root}/original`, to: `${machine.root}/copy` };
  const repeat = (context?: string) =>
    refuseOtherContext([{ files: [write.from], context }], [write]);
  assertThrows(() => repeat(), SetupError, "uses the context lab");
  repeat("prod");
});

Deno.test("service: writes through no link of a user", () => {
  using machine = new Machine();
  machine.write({ "roots/file": "kept" });
  const link = `${machine.root}/link`;
  Deno.symlinkSync("roots", link);
  if (Deno.lstatSync(link).uid === 0) lchownSync(link, 1000, 1000);
  for (const name of ["file", "new/file"]) {
    assertThrows(() => putFile(`${link}/${name}`, "", 0o600), SetupError, "is a link");
  }
  assertEquals(Deno.readTextFileSync(`${link}/file`), "kept");
});

Deno.test("service: a repeat repairs a damaged key or certificate, and keeps a newer key", async () => {
  using machine = new Machine();
  const pair = ["fra/tls/tls.crt", "fra/tls/tls.key"];
  machine.write({ ...await identity("fra", 2020), "fra/pinnace.yaml": EDGE });
  machine.install();
  machine.write({ "etc/pinnace/tls/tls.key": "" });
  assertEquals(machine.install(), ["fra/tls/tls.key"]);
  machine.write({ "etc/pinnace/tls/tls.crt": "", ...await identity("fra", 2021) });
  assertEquals(machine.install(), pair);
  machine.write({ ...await identity("etc/pinnace", 2022), "etc/pinnace/tls/tls.crt": "" });
  assertEquals(machine.install(), []);
  machine.write({ ...await identity("etc/pinnace", 2022), "etc/pinnace/tls/tls.key": "" });
  assertEquals(machine.install(), pair);
});

Deno.test("service: a newly joined folder does not replace the services with none", () => {
  using machine = new Machine();
  const replace = (from: string, to: string) =>
    refuseLosingServices(`${machine.root}/${from}.yaml`, `${machine.root}/${to}.yaml`);
  machine.write({ "blank.yaml": "services: []", "a.yaml": service("a"), "b.yaml": service("b") });
  assertThrows(() => replace("blank", "a"), SetupError, "lists no services");
  replace("b", "a");
  replace("blank", "blank");
  replace("blank", "missing");
});

Deno.test("service: a checkpoint undoes changed, removed and added files", () => {
  using machine = new Machine();
  const at = (name: string) => join(machine.root, name);
  const state = () =>
    [...Deno.readDirSync(machine.root)].map(({ name, isSymlink }) => {
      const { mode, mtime } = Deno.statSync(at(name));
      return [name, isSymlink, mode, mtime, Deno.readTextFileSync(at(name))];
    }).sort();
  machine.write({ changed: "a", removed: "b" });
  Deno.chmodSync(at("removed"), 0o640);
  Deno.symlinkSync("changed", at("link"));
  const before = state();
  const restore = checkpoint(["changed", "removed", "added", "link"].map(at));
  for (const name of ["removed", "link"]) Deno.removeSync(at(name));
  machine.write({ changed: "c", added: "d", link: "e" });
  restore();
  assertEquals(state(), before);
});

Deno.test("service: names a missing file, and how to pass a variable through sudo", () => {
  using machine = new Machine();
  machine.write({ "fra/pinnace.yaml": EDGE });
  assertThrows(() => machine.install(), SetupError, "fra/tls does not exist");
  machine.write({ "fra/pinnace.yaml": "instance: ${NO_SUCH_SITE}" });
  const { hint } = assertThrows(() => machine.install(), SetupError, "cannot install");
  assertStringIncludes(hint.at(-1)!, "sudo --preserve-env=NO_SUCH_SITE");
  machine.write({ "fra/pinnace.yaml": "instance: ${NO_SUCH_SITE:-fra} # ${OTHER}" });
  assertEquals([...variablesOf(`${machine.root}/fra/pinnace.yaml`)], ["NO_SUCH_SITE"]);
});

Deno.test("service: the environment file keeps its lines, and holds any value", () => {
  const old = "# B=no\nA = one two \nB='$x\\'";
  const odd = ' "a" \\ $b `c` #\nA=2';
  const text = withVariables(old, new Map([["A", "new"], ["C", odd]]));
  assert(text.startsWith(`${old}\n`));
  assertEquals([...parseEnvironment(text)], [["A", "one two"], ["B", "$x\\"], ["C", odd]]);
});

Deno.test("service: cannot read what its sandbox hides", () => {
  const account = { uid: 999, gid: 999, groups: [999] };
  const paths = ["/home/a/token", "/tmp", "/etc/passwd"];
  assertEquals(paths.filter((path) => canRead(account, path)), ["/etc/passwd"]);
});

Deno.test("service: the drop-in quotes its paths, and has a capability only for low ports", () => {
  const options = { program: "/p", config: "/a b%$.yaml", writable: ["/t s"], ports: [1024] };
  assertStringIncludes(dropIn(options), 'ExecStart=/p --config "/a b%%$$.yaml" --store');
  assertStringIncludes(dropIn(options), 'ReadWritePaths="-/t s"');
  assert(!dropIn(options).includes("CAP_"));
  assertStringIncludes(dropIn({ ...options, ports: [443] }), "AmbientCapabilities=CAP_NET_BIND");
});

Deno.test("service: the copied bundle runs with the binary's flags", () => {
  const flags = commandOf({ kind: "bundle", entry: "main.js" })
    .filter((word) => /^--(allow-|deny-|v8-|no-prompt)/.test(word));
  assertEquals(flags, [V8_FLAGS, "--no-prompt", ...PERMISSIONS]);
});

fullTest("service: the modes of its files and folders do not depend on the umask", async () => {
  using machine = new Machine();
  // It runs in another process, because all tests share the umask.
  const script = `
    import { putFile } from "${import.meta.resolve("../../../../lib/app/cli/service/files.ts")}";
    for (const mask of ["000", "077"]) {
      Deno.umask(parseInt(mask, 8));
      putFile(Deno.args[0] + "/" + mask + "/unit.d/a.conf", "", 0o644);
    }`;
  const args = ["eval", script, machine.root];
  const { code, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
  assertEquals(code, 0, new TextDecoder().decode(stderr));
  for (const mask of ["000", "077"]) {
    const modes = [".", "unit.d", "unit.d/a.conf"]
      .map((name) => Deno.statSync(join(machine.root, mask, name)).mode! & 0o777);
    assertEquals(modes, [0o755, 0o755, 0o644], mask);
  }
});
