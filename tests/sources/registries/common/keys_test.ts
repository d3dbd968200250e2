import { assertEquals, assertMatch } from "@std/assert";
import { InProcess } from "../../../app/cli/in_process.ts";

async function validate(keys: string): Promise<{ code: number; output: string }> {
  const folder = await Deno.makeTempDir();
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(folder, { recursive: true }) };
  const file = `${folder}/pinnace.yaml`;
  await Deno.writeTextFile(file, `include:\n  - consul: "127.0.0.1:1"\n    ${keys}\n`);
  const command = new InProcess(["validate", "--config", file]);
  return { code: await command.exited, output: command.text.join("\n") };
}

Deno.test("registry keys: a protocol may be written in any case, or as Dubbo does", async () => {
  for (const protocol of ["Grpc", "tri", "dubbo"]) {
    assertEquals((await validate(`protocol: ${protocol}`)).code, 0);
  }
});

Deno.test("registry keys: mistakes are reported with a position and a remedy", async () => {
  const mistakes = {
    "host: {service}.{datacenter}.vm": /:3:11: .*quote it: "\{service\}\.\{datacenter\}\.vm"/,
    "host: {service}": /:3:5: .*quote the template/,
    'host: "{group}.{service}.vm"': /:3:5: error: `host` .*"\{group\}"; valid variables/,
    "protocol: udp": /`protocol` must be one of http, /,
    "services: []": /omit it to select all/,
    "grace: 0s": /from 1s to 24h/,
  };
  for (const [keys, expected] of Object.entries(mistakes)) {
    assertMatch((await validate(keys)).output, expected);
  }
});
