/**
 * What the image and the values of `init cluster` promise of a new pod.
 *
 * @module
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { globSync } from "node:fs";
import { ctr } from "./node.ts";
import { execute, launch, LOGS } from "./programs.ts";
import { containerOf, pidOf, pods } from "./receiver.ts";

const STATUS = "pinnace status --config /etc/pinnace/pinnace.yaml --store /var/lib/pinnace";

export async function checkNewPods(): Promise<void> {
  const all = await pods();
  const logs = globSync(`${LOGS}/pods/*/*/*.log`);
  assertEquals(logs.length, all.length);
  for (const log of logs) assertNotMatch(await Deno.readTextFile(log), /\b(?:WARN|ERROR)\b/);

  const exec = ["tasks", "exec", "--exec-id=status", containerOf(all[0]!)];
  assertMatch(await ctr(...exec, ...STATUS.split(" ")), /snapshot/);

  const pid = await pidOf(all[0]!);
  // Deno closes a cache that it cannot use.
  assertMatch(await execute("ls", "-l", `/proc/${pid}/fd`), /\/opt\/pinnace\/cache\/v8_code_cache/);
  await checkOpenFiles(pid);
}

/** containerd 2 starts a container with a soft limit of 1,024 files. The node's version does not. */
async function checkOpenFiles(pid: string): Promise<void> {
  const enter = ["nsenter", `--target=${pid}`, "--mount", "--net"];
  const command = `/usr/local/bin/${STATUS} --watch`.split(" ");
  await using watch = launch("open-files", "prlimit", "--nofile=1024:3000", ...enter, ...command);
  await watch.expect("it raises its limit", async () => {
    return /open files +3000 /.test(await Deno.readTextFile(`/proc/${watch.pid}/limits`));
  });
}
