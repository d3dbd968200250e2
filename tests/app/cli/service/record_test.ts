/** A damaged record of the installed service never passes for no service. */
import { assertEquals, assertMatch } from "@std/assert";
import {
  readServiceRecord,
  SERVICE_RECORD,
  SERVICE_STORE,
} from "../../../../lib/app/daemon/config/installed_service.ts";
import { defaultStore } from "../../../../lib/app/daemon/config/store_path.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { stub } from "../../../stub.ts";
import { folder } from "../command.ts";
import { InProcess } from "../in_process.ts";

const REMEDY = /service\.json is damaged; .*sudo pinnace service install/;

function withRecord(content: () => string): Disposable {
  const read = Deno.readTextFileSync;
  const replaced = (path: string | URL) => path === SERVICE_RECORD ? content() : read(path);
  return stub(Deno, "readTextFileSync", replaced);
}

Deno.test("service record: is validated", () => {
  const valid = { config: "/etc/pinnace/pinnace.yaml", source: "/srv/fra/pinnace.yaml" };
  const kindOf = (content: () => string): string => {
    using _ = withRecord(content);
    return readServiceRecord().kind;
  };
  assertEquals(kindOf(() => JSON.stringify({ ...valid, newer: 1 })), "installed");
  const wrongFields = [{ config: "" }, { source: 1 }, { admin: null }]
    .map((field) => JSON.stringify({ ...valid, ...field }));
  for (const text of ["", "\0\0", '{"config', "null", "[]", "{}", ...wrongFields]) {
    assertEquals(kindOf(() => text), "damaged", text);
  }
  const { NotFound, NotCapable, PermissionDenied } = Deno.errors;
  const kinds = [NotFound, NotCapable, PermissionDenied].map((Failure) =>
    kindOf(() => {
      throw new Failure();
    })
  );
  assertEquals(kinds, ["none", "none", "damaged"]);
});

Deno.test("service record: if damaged, no command guesses its target, and a server starts", async () => {
  const addresses = { listen: `127.0.0.1:${freePort()}`, admin: `127.0.0.1:${freePort()}` };
  await using files = await folder({ "a.yaml": JSON.stringify({ ...addresses, services: [] }) });
  const config = ["--config", `${files.path}/a.yaml`];
  let reads = 0;
  using _ = withRecord(() => {
    reads++;
    return "{";
  });
  await using server = new InProcess(config);
  await server.expect("it serves", () => server.stderr.includes("status page"));
  assertMatch(server.stderr, REMEDY);
  assertEquals(reads, 1);
  assertEquals(defaultStore("/etc/pinnace/pinnace.yaml"), SERVICE_STORE);

  const cases: [args: string[], code: number][] = [
    [["revoke", "fra", ...config], 2],
    [["status", ...config], 2],
    [["status", ...config, "--store", `${files.path}/data`], 0],
    [["status", "--admin", addresses.admin], 0],
    [["validate", config[1]!], 0],
  ];
  for (const [args, code] of cases) {
    const run = new InProcess(args);
    assertEquals(await run.exited, code, run.stderr);
    assertMatch(run.stderr, REMEDY);
  }
});
