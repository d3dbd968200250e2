/** Runs on Windows, as a bundle. Its argument is the entry point of the bundled program. */
import { smoke } from "../app/cli/smoke.ts";
import { bundleArguments } from "./bundle_arguments.ts";

await smoke({ command: Deno.execPath(), args: bundleArguments(Deno.args[0]!), cwd: Deno.cwd() });
Deno.stdout.writeSync(new TextEncoder().encode(`passed on ${Deno.build.os}\n`));
Deno.exit(0);
