/**
 * Runs Debian's Prometheus, promtool and Alertmanager on loopback.
 *
 * @module
 */
import { assert } from "@std/assert";
import { dump } from "js-yaml";
import { fileURLToPath } from "node:url";
import { Process } from "./process.ts";

const MONITORING = new URL("../../../packaging/monitoring/", import.meta.url);
export const RULES_FILE = fileURLToPath(new URL("alerts.yaml", MONITORING));
export const DASHBOARD_FILE = fileURLToPath(new URL("dashboard.json", MONITORING));

/** Runs promtool, and fails with its output. */
export async function promtool(args: readonly string[], input = ""): Promise<void> {
  const child = new Deno.Command("promtool", {
    args: [...args],
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  await new Blob([input]).stream().pipeTo(child.stdin);
  const { success, stdout, stderr } = await child.output();
  assert(success, new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr));
}

/** Starts a Prometheus that scrapes the targets as the job `mesh`, and evaluates the rules. */
export function startPrometheus(folder: string, port: number, targets: string[]): Promise<Process> {
  return startPrometheusJobs(folder, port, [{ job_name: "mesh", static_configs: [{ targets }] }]);
}

/** Like {@link startPrometheus}, for any `scrape_configs`. Their paths start at `folder`. */
export function startPrometheusJobs(
  folder: string,
  port: number,
  jobs: object[],
): Promise<Process> {
  return start("prometheus", folder, port, [`--storage.tsdb.path=${folder}/tsdb`], {
    global: { scrape_interval: "500ms", evaluation_interval: "500ms" },
    rule_files: [RULES_FILE],
    scrape_configs: jobs,
  });
}

/** Starts an Alertmanager that passes each alert on to `webhook` without delay. */
export function startAlertmanager(folder: string, port: number, webhook: string): Promise<Process> {
  const args = [`--storage.path=${folder}/data`, "--cluster.listen-address="];
  return start("prometheus-alertmanager", folder, port, args, {
    route: { receiver: "test", group_by: ["..."], group_wait: "0s", group_interval: "200ms" },
    receivers: [{ name: "test", webhook_configs: [{ url: webhook }] }],
  });
}

async function start(
  command: string,
  folder: string,
  port: number,
  more: readonly string[],
  config: object,
): Promise<Process> {
  const file = `${folder}/${command}.yaml`;
  await Deno.writeTextFile(file, dump(config));
  const args = [`--config.file=${file}`, `--web.listen-address=127.0.0.1:${port}`, ...more];
  const process = Process.start({ name: command, command, args });
  try {
    await process.expect("it is ready", async () => {
      const response = await fetch(`http://127.0.0.1:${port}/-/ready`);
      await response.body?.cancel();
      return response.ok;
    });
    return process;
  } catch (error) {
    await process[Symbol.asyncDispose]();
    throw error;
  }
}
