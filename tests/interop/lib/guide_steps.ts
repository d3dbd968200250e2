/**
 * Follows "Edges with copied certificates" in docs/reference/receiver.md. `guide_test.ts` runs this script in
 * a network namespace in which the guide's host names resolve. Each machine is a folder.
 *
 * @module
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { dump, load } from "js-yaml";
import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { connect } from "node:tls";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { blocks, section } from "./guide.ts";
import { Istiod } from "./istiod.ts";
import { Process } from "./process.ts";
import { simple } from "./services.ts";
import { installPinnace } from "./terminals.ts";
import { until } from "./wait.ts";

interface MeshConfig {
  readonly meshConfig: {
    readonly configSources: readonly [{ readonly address: string; readonly tlsSettings: object }];
  };
}

await using root = await TempFolder.create();
await using running = new AsyncDisposableStack();
const env = { PATH: await installPinnace(root.at("bin")), NO_COLOR: "1" };
for (const machine of ["receiver", "edge"]) await Deno.mkdir(root.at(machine));
const scp = `#!/bin/sh\n[ "$1 $3" = "-r fra.example.org:" ] && exec cp -r "$2" ../edge/\n`;
await Deno.writeTextFile(root.at("bin/scp"), scp, { mode: 0o755 });

/** Runs a command to its end, and returns its output. */
async function run(machine: string, command: string): Promise<string> {
  const options = { args: ["-c", command], cwd: root.at(machine), env };
  const { code, stdout, stderr } = await new Deno.Command("sh", options).output();
  const [out, err] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  assertEquals(code, 0, `${command}\n${out}${err}`);
  return out!;
}

function start(machine: string, command: string): Process {
  const spec = { name: machine, command: "sh", args: ["-c", `exec ${command}`] };
  return running.use(Process.start({ ...spec, cwd: root.at(machine), env }));
}

/** Replaces a part of a configuration in one step. */
async function edit(path: string, part: RegExp, replacement: string): Promise<void> {
  const text = await Deno.readTextFile(root.at(path));
  assert(part.test(text), `${path} lacks ${part}`);
  await Deno.writeTextFile(root.at("edited"), text.replace(part, replacement));
  await Deno.rename(root.at("edited"), root.at(path));
}

// A bare `init` runs at once, on the default ports.
await Deno.mkdir(root.at("alone"));
const [startAlone] = (await run("alone", "pinnace init")).match(/pinnace --config .*/)!;
{
  await using _alone = start("alone", startAlone);
  assertStringIncludes(await run("alone", "pinnace status --wait"), "is published");
}

const guide = await section("reference/receiver.md", "Edges with copied certificates");
const commands = blocks(guide, "sh").flatMap((block) => {
  const [heading, ...lines] = block.trimEnd().split("\n");
  const machine = /^# on the (\w+)'s machine$/.exec(heading!)![1]!;
  return lines.map((line) => ({ machine, line }));
});
const isStart = (line: string) => line.startsWith("pinnace --config ");
assertEquals(commands.findLastIndex(({ line }) => isStart(line)) + 1, 5);

const servers = new Map<string, Process>();
let printed = "";
for (const { machine, line } of commands) {
  if (!isStart(line)) printed += await run(machine, line);
  else {
    const server = start(machine, line);
    servers.set(machine, server);
    await server.expect(
      "it starts",
      () => server.text.some((one) => /\bserving\b|not accepting/.test(one)),
    );
  }
}
assertStringIncludes(printed, `  ${commands[3]!.line}\n`);
assertStringIncludes(printed, `  ${commands[4]!.line}\n`);
assert(existsSync(root.at("receiver/ca/ca.key")));
assertEquals(await run("edge", "grep -rl 'PRIVATE KEY' ."), "./fra/tls/tls.key\n");

// Each further step that `init` suggests works when pasted.
for (const [, line] of printed.matchAll(/^ {2}(pinnace [a-z].*)$/gm)) {
  await run(line!.includes("fra/") ? "edge" : "receiver", line!);
}

// In the wrong folder, `init` names the CA. The renewal that an edge suggests can be followed.
const misplaced = "cd receiver; ! pinnace init edge par --receiver receiver.example.org 2>&1";
assertStringIncludes(await run("receiver", misplaced), "parent folder, or pass --ca ../ca\n");
await run("receiver", "cp ../edge/fra/tls/tls.crt . && pinnace certs renew tls.crt && rm tls.crt");
assertStringIncludes(await run("alone", "pinnace init edge"), "add --xds-host");

const setUp = await section("single-receiver.md", "Set it up");
const [values] = blocks(setUp, "yaml") as [string];
const [limit] = blocks(guide, "yaml") as [string];
const ca = await Deno.readTextFile(root.at("receiver/ca/ca.crt"));
const filled = values.replace(
  /^( +)-----BEGIN.*\n +…\n/m,
  (_, indent) => ca.replace(/^(?=.)/gm, indent),
);
assertStringIncludes(printed, filled);
const [{ address, tlsSettings }] = (load(filled) as MeshConfig).meshConfig.configSources;
await using istiod = await Istiod.start(address.slice("xds://".length), { tlsSettings });
const holds = (...names: string[]) =>
  istiod.process.expect(`istiod has exactly ${names.join(" ")}`, async () => {
    assertEquals([...(await istiod.objects()).keys()].sort(), names);
    return true;
  });
await holds("default/example-fra");

// With the guide's limit, a push to another namespace is rejected, and the edge logs the reason.
const [edge, receiver] = [servers.get("edge")!, servers.get("receiver")!];
const setServices = (...namespaces: string[]) => {
  const services = namespaces.map((namespace) => ({ ...simple(namespace), namespace }));
  return edit("edge/fra/pinnace.yaml", /^services:.*/ms, dump({ services }));
};
await edit("receiver/receiver/pinnace.yaml", /from:\n/, `$&${limit.replace(/^(?=.)/gm, "    ")}`);
await run("receiver", "pinnace status --config receiver/pinnace.yaml --wait");
await setServices("shop-1", "muc");
await edge.expect(
  "the edge logs the NACK",
  () => edge.text.some((line) => line.includes("may not write to namespace muc")),
);
await setServices("shop-2");
await holds("shop-2/shop-2");

// The running receiver presents a renewed certificate, and never sees unusable files.
const logged = receiver.text.length;
await run("receiver", "pinnace certs renew receiver/tls");
const renewed = new X509Certificate(
  await Deno.readTextFile(root.at("receiver/receiver/tls/tls.crt")),
);
await until(
  "the receiver presents the renewed certificate",
  () =>
    new Promise<boolean>((resolve, reject) => {
      const options = { host: "receiver.istio-system", port: 15012, ca, ALPNProtocols: ["h2"] };
      const socket = connect(options, () => {
        resolve(renewed.raw.equals(socket.getPeerCertificate().raw));
        socket.destroy();
      }).on("error", reject);
    }),
  { every: 250 },
);
assertEquals(receiver.text.slice(logged).filter((line) => /(WARN|ERROR) +tls/.test(line)), []);
