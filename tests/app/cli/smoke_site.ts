/**
 * The part of the smoke test that uses TLS, joining and the tunnel. They depend on private socket
 * handles of the runtime, which may differ between builds.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { join } from "node:path";
import { freePorts } from "../../interop/lib/ports.ts";
import { Process } from "../../interop/lib/process.ts";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import type { Launch } from "../../program.ts";

/** Larger than the tunnel's initial windows. */
const BODY = "0123456789".repeat(200_000);

/** In milliseconds. On an emulated processor, a start takes half a minute of CPU time. */
export const START_DEADLINE = 300_000;

/** Joins an edge to a receiver, and sends a request through its tunnel. */
export async function smokeSite(launch: Launch): Promise<void> {
  await using root = await TempFolder.create();
  const pinnace = async (...words: string[]): Promise<string> => {
    const options = { ...launch, args: [...launch.args, ...words], cwd: root.path };
    const { code, stdout, stderr } = await new Deno.Command(launch.command, options).output();
    assertEquals(code, 0, `${words[0]}: ${new TextDecoder().decode(stderr)}`);
    return new TextDecoder().decode(stdout);
  };
  const start = (name: string, config: string): Process =>
    Process.start({ ...launch, name, args: [...launch.args, "--config", config] });
  const [receive, tunnel, admin, edgeAdmin] = freePorts(4);

  assertKeyNote(await pinnace("init", "receiver"));
  const receiverFile = join(root.path, "receiver", "pinnace.yaml");
  await Deno.writeTextFile(receiverFile, receiverConfig(receive!, tunnel!, admin!));
  await using receiver = start("receiver", receiverFile);
  await receiver.expect("it starts", () => get(`${admin}/healthz`), { deadline: START_DEADLINE });

  const invitation = ["fra", "--namespace", "shop", "--tunnel", "--config", receiverFile];
  const { token } = JSON.parse(await pinnace("invite", ...invitation, "-o", "json"));
  assertKeyNote(await pinnace("join", token, "--dir", "fra", "--admin", `127.0.0.1:${edgeAdmin}`));

  const address = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
  await using backend = Deno.serve(address, () => new Response(BODY));
  const edgeFile = join(root.path, "fra", "pinnace.yaml");
  const service = `{ name: web, ports: ["80:${backend.addr.port}/HTTP"], endpoints: [127.0.0.1] }`;
  const written = await Deno.readTextFile(edgeFile);
  await Deno.writeTextFile(edgeFile, written.replace("services: []", `services: [${service}]`));
  await using edge = start("edge", edgeFile);
  const isCarried = async (): Promise<boolean> => await get(`${tunnel}/`) === BODY;
  await edge.expect("its tunnel carries a request", isCarried, { deadline: START_DEADLINE });
}

/** Only Windows ignores the mode of a key, and a command that writes one says so. */
function assertKeyNote(output: string): void {
  assertEquals(output.includes("keys get no protection"), Deno.build.os === "windows", output);
}

function receiverConfig(receive: number, tunnel: number, admin: number): string {
  return `admin: 127.0.0.1:${admin}
listen: ["127.0.0.1:0"]
receive:
  address: 127.0.0.1:${receive}
  tls: tls
  enrol: {}
  tunnel: { address: 127.0.0.1, ports: ${tunnel}-${tunnel} }
services: []
`;
}

async function get(portAndPath: string): Promise<string> {
  const options = { headers: { connection: "close" }, signal: AbortSignal.timeout(30_000) };
  return await (await fetch(`http://127.0.0.1:${portAndPath}`, options)).text();
}
