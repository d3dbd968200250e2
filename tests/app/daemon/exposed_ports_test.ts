/** Tests that insecure non-loopback ports need an explicit opt-in and are logged at every start. */
import { assertEquals, assertMatch } from "@std/assert";
import { freePorts } from "../../interop/lib/ports.ts";
import { Process } from "../../interop/lib/process.ts";
import { Authority, TempFolder } from "../../core/net/tls/certificates.ts";
import { Running } from "./running.ts";
import { processLaunch } from "../../program.ts";
import { fullTest } from "../../scale.ts";

/** A loopback address that Pinnace treats as non-loopback, like any name other than localhost. */
const NON_LOOPBACK = "127.1";

const SERVICE = "services:\n  - name: orders\n    ports: [443/GRPC]\n    endpoints: [192.0.2.1]\n";

/** Writes the configuration, adding an admin listener and JSON logging. */
function configure({ config, admin }: Running, text: string): Promise<void> {
  const head = `admin: "${admin}"\nlog: { format: json }\n`;
  return Deno.writeTextFile(config, `${head}${text}\n${SERVICE}`);
}

/** Returns the warnings about this setting's ports, each prefixed with its address. */
function warnings({ process }: Running, setting: string): string[] {
  return process.objects
    .filter((line) => line.category === "listener" && line.level === "warn" && setting in line)
    .map((line) => `${line[setting]} ${line.msg}`.replace(/;.*/, ""));
}

fullTest(
  "exposed ports: warns about plaintext and unauthenticated sources at every start",
  async () => {
    const authority = await Authority.create("test");
    await using tls = await TempFolder.create();
    await tls.writeTls({
      ...await authority.issue({ names: "DNS:hub.example" }),
      ca: authority.cert,
    });
    const [open, quiet, ...sources] = freePorts(4).map((port) => `${NON_LOOPBACK}:${port}`);
    const plain = `listen: [{ address: "${open}", insecure: true }, "${
      quiet!.replace(NON_LOOPBACK, "localhost")
    }"]`;
    await using running = await Running.prepare(processLaunch());

    const both = [
      `${sources[0]} plaintext on a non-loopback address (insecure: true)`,
      `${sources[0]} source authentication is disabled (insecure: true)`,
    ];
    for (const _ of ["new", "from the store"]) {
      await configure(running, `${plain}\nreceive: { address: "${sources[0]}", insecure: true }`);
      await running.run();
      assertEquals(warnings(running, "listen"), [
        `${open} plaintext on a non-loopback address (insecure: true)`,
      ]);
      assertEquals(warnings(running, "receive"), both);
      assertEquals((await running.end("SIGTERM")).code, 0);
    }

    const secure = `address: "${sources[1]}", tls: "${tls.path}"`;
    for (
      const [receive, warned] of [
        [`{ ${secure}, insecure: true }`, [
          `${sources[1]} source authentication is disabled (insecure: true)`,
        ]],
        [`{ ${secure} }`, []],
      ] as const
    ) {
      await Deno.remove(running.store, { recursive: true }); // otherwise the stored ports are opened first
      await configure(running, `listen: ["localhost:0"]\nreceive: ${receive}`);
      await running.run();
      assertEquals([warnings(running, "listen"), warnings(running, "receive")], [[], [...warned]]);
      assertEquals((await running.end("SIGTERM")).code, 0);
    }
  },
);

fullTest("exposed ports: a changed variable cannot expose a stored plaintext port", async () => {
  const launch = processLaunch();
  await using running = await Running.prepare({ ...launch, env: { HOST: "localhost" } });
  await configure(running, `listen: ["\${HOST}:0"]`);
  await running.run();
  assertEquals((await running.end("SIGTERM")).code, 0);

  const { command, args, cwd } = launch;
  await using moved = Process.start({
    name: "pinnace",
    command,
    args: [...args, "--config", running.config, "--store", running.store],
    cwd,
    env: { HOST: NON_LOOPBACK },
  });
  assertEquals((await moved.end()).code, 1);
  assertMatch(
    String(moved.objects.at(-1)?.msg),
    /^cannot listen on \$\{HOST\}:0: plaintext on a non-loopback address .*`insecure: true` to allow plaintext; change `listen` in the configuration$/,
  );
});
