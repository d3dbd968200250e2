// timing: none
/** Runs Pinnace on real bind mounts, as Docker and the kubelet make them. */
import { assertEquals, assertMatch } from "@std/assert";
import { folder } from "../app/cli/command.ts";
import { Process } from "./lib/process.ts";
import { Sandbox } from "./lib/sandbox.ts";
import { processWords } from "../program.ts";

const CONFIG = "listen: []\nwatch: { poll: 1s }\nservices: []\n";
const RULE = "config/file-mount";

Deno.test("file mounts: a single-file mount is reported, and a folder mount is not", async (t) => {
  await using dir = await folder({ "host.yaml": CONFIG, "same.yaml": "", "more.yaml": "{}\n" });
  await using sandbox = await Sandbox.open();
  const at = (name: string) => `${dir.path}/${name}`;
  const pinnace = [...sandbox.prefix(), ...processWords()];
  const start = (...words: string[]) =>
    Process.start({ name: "pinnace", command: pinnace[0]!, args: [...pinnace.slice(1), ...words] });
  const serve = (config: string) =>
    start("--config", at(config), "--store", at(crypto.randomUUID()));
  const logged = (process: Process, pattern: RegExp) =>
    process.expect(`logs ${pattern}`, () => process.text.some((line) => pattern.test(line)));
  const warnings = async (config: string) => {
    await using process = serve(config);
    await logged(process, /status and metrics/);
    const status = start("status", "--format", "json", "--admin", "127.0.0.1:15014");
    await status.end();
    const { findings } = JSON.parse(status.text.join("\n")) as { findings: { rule: string }[] };
    return findings.filter(({ rule }) => rule === RULE).length;
  };

  // A tmpfs stands in for the container's root file system.
  await Deno.mkdir(at("image"));
  await sandbox.run("mount", "-t", "tmpfs", "image", at("image"));
  await sandbox.run("mkdir", at("image/file"), at("image/folder"));
  await sandbox.run("touch", at("image/file/pinnace.yaml"));
  await sandbox.run("mount", "--bind", "-o", "ro", at("host.yaml"), at("image/file/pinnace.yaml"));
  await sandbox.run("mount", "--bind", "-o", "ro", dir.path, at("image/folder"));
  await sandbox.run("ln", "-s", at("host.yaml"), at("image/link.yaml"));

  await t.step("a mounted file, named directly or in the --config folder", async () => {
    assertEquals([await warnings("image/file/pinnace.yaml"), await warnings("image/file")], [1, 1]);
  });

  await t.step("a mounted folder and a symlink to another device are fine", async () => {
    assertEquals(
      [await warnings("image/folder/host.yaml"), await warnings("image/link.yaml")],
      [0, 0],
    );
  });

  await t.step("validate does not warn", async () => {
    const validate = start("validate", "--config", at("image/file/pinnace.yaml"));
    assertEquals((await validate.end()).code, 0);
    assertEquals(validate.text.filter((line) => line.includes(RULE)), []);
  });

  await t.step("a mount from the same device is reported once its file is replaced", async () => {
    await sandbox.run("mount", "--bind", at("host.yaml"), at("same.yaml"));
    await using process = serve("same.yaml");
    await logged(process, /status and metrics/);
    await Deno.rename(at("more.yaml"), at("host.yaml"));
    const wait = start("status", "--wait", "--timeout", "0s", "--admin", "127.0.0.1:15014");
    assertEquals((await wait.end()).code, 1);
    assertMatch(
      wait.text.join(" ").replace(/\s+/g, " "),
      /since replaced, .*; mount the folder instead/,
    );
    await logged(process, /since replaced, so the old content is in use: same\.yaml/);
  });
});
