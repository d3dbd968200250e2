// timing: light
/**
 * Runs the gRPC conformance suite, with both of its clients, against the listener, HTTP/2 filter
 * and server. It covers grpc-js handlers and the push streams that every service is built on.
 */
import { assert, assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import { binary, interopTest } from "./lib/binaries.ts";

const FOLDER = fileURLToPath(new URL("conformance/", import.meta.url));
const PEERS = ["connectconformance"];

interopTest(
  "grpc conformance: passes except for conformance/known_failing_grpc.txt",
  PEERS,
  async () => {
    const { code, output } = await runSuite("grpc", [
      ...["--conf", `${FOLDER}config.yaml`, "--known-failing", `@${FOLDER}known_failing_grpc.txt`],
    ]);
    assertEquals(code, 0, output);
    assert(passed(output) >= 368, output.slice(-500));
  },
);

interopTest(
  "grpc conformance: push streams deliver messages and status correctly",
  PEERS,
  async () => {
    const { code, output } = await runSuite("push", [
      ...["--conf", `${FOLDER}push_config.yaml`, "--test-file", `${FOLDER}push_suite.yaml`],
    ]);
    assertEquals(code, 0, output);
    assertEquals(passed(output), 48, output.slice(-500));
  },
);

async function runSuite(service: string, options: readonly string[]) {
  const { code, stdout, stderr } = await new Deno.Command(binary("connectconformance"), {
    args: [
      ...[...options, "--mode", "server", "--"],
      ...[Deno.execPath(), "run", "--allow-all", `${FOLDER}server.ts`, service],
    ],
    stdout: "piped",
    stderr: "piped",
  }).output();
  const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  return { code, output: decode(stderr) + decode(stdout) };
}

/** Returns the number of passed cases from the suite's summary line. */
function passed(output: string): number {
  return Number(/(\d+) passed, \d+ failed/.exec(output)?.[1] ?? 0);
}
