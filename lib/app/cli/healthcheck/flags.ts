/** Flags of `pinnace healthcheck`. */
import type { Command } from "commander";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import type { HealthcheckOptions } from "./healthcheck.ts";

export function addHealthcheckCommand(program: Command, exit: Exit): void {
  const command = program.command("healthcheck")
    .description("Exit 0 if a running instance is healthy, and 1 otherwise")
    .option("--admin <host:port>", "Admin address (default: PINNACE_ADMIN, or 127.0.0.1:15014)")
    .option("--ready", "Check readiness (/readyz) instead of liveness (/healthz)")
    .action(async (options: HealthcheckOptions) => {
      exit(await (await import("./healthcheck.ts")).healthcheck(options));
    });
  withExamples(
    command,
    ["Check the instance at the default address", "healthcheck"],
    ["Check that the instance on another port is ready", "healthcheck --ready --admin 9901"],
  );
}
