import { assert, assertEquals, assertMatch } from "@std/assert";
import type { EntryReport } from "../../../../lib/app/cli/check/report.ts";
import { summary, writeConfig } from "../../../app/cli/check/checking.ts";
import { pinnace } from "../../../app/cli/command.ts";
import { TempFolder } from "../../../core/net/tls/certificates.ts";
import { FakeNacos, refusal } from "./fake_server.ts";

type Cases = Readonly<Record<string, readonly [entry: object, expected: RegExp]>>;

/** Checks the cases as sources of one configuration, and returns the output. */
async function assertCases(folder: TempFolder, cases: Cases): Promise<string> {
  const include = Object.entries(cases).map(([name, [entry]]) => ({ ...entry, name }));
  const path = await writeConfig(folder, { include });
  const { stdout } = await pinnace("check", path, "--format", "json");
  const { errors, checks } = JSON.parse(stdout);
  assertEquals([errors, checks.length], [[], include.length]);
  const expected = Object.values(cases);
  checks.forEach((report: EntryReport, at: number) =>
    assertMatch(summary(report), expected[at]![1])
  );
  return stdout;
}

Deno.test("nacos case 10: check names the gRPC port if only the HTTP port is open", async () => {
  await using folder = await TempFolder.create();
  await using nacos = await FakeNacos.start();
  const { grpcPort } = nacos;
  await nacos.closeGrpc();
  await assertCases(folder, {
    shut: [
      nacos.entry,
      new RegExp(`failed tcp: the gRPC port .*:${grpcPort} refused .* is open => .* ${grpcPort} `),
    ],
    down: [{ nacos: `127.0.0.1:${grpcPort}`, grpcPort }, /failed tcp: .* neither is the HTTP/],
    swapped: [{ ...nacos.entry, grpcPort: nacos.http.port }, /failed protocol: /],
  });
});

Deno.test("nacos check: explains a proxy that gives each call its own connection", async () => {
  await using folder = await TempFolder.create();
  await using nacos = await FakeNacos.start();
  nacos.intercept = ({ type }) =>
    type === "ServerCheckRequest" ? undefined : refusal(301, "Connection is unregistered.");
  const path = await writeConfig(folder, { include: [nacos.entry] });
  const { code, stdout } = await pinnace("check", path, "--timeout", "3s");
  assertEquals(code, 1);
  assertMatch(stdout, /error 301[^]*pass the gRPC port through as TCP/);
});

Deno.test("nacos check: reports missing and wrong credentials, and shows no secret", async () => {
  await using folder = await TempFolder.create();
  await using nacos = await FakeNacos.start({ password: "hunter2" });
  nacos.set("orders", ["127.0.0.2"]);
  await folder.write("right", "hunter2\n");
  await folder.write("wrong", "hunter3\n");
  await using stopped = await FakeNacos.start();
  await stopped.closeGrpc();
  const closed = `127.0.0.1:${stopped.grpcPort}`;
  const login = (passwordFile: string) => ({ ...nacos.entry, username: "reader", passwordFile });
  const output = await assertCases(folder, {
    right: [login("right"), /^dns tcp protocol login authorization services[a-z ]*$/],
    wrong: [login("wrong"), /; failed authorization: .* rejected the user name or password/],
    none: [nacos.entry, /; failed authorization: .* 403.* => set `username` and `passwordFile`/],
    lost: [login("missing"), /^; failed files: the password file \S+ does not exist/],
    http: [
      { ...login("right"), nacos: closed },
      /failed login: .* HTTP port .*: connection refused/,
    ],
    spare: [
      { ...login("right"), nacos: `${closed},${nacos.entry.nacos}` },
      /services[a-z ]*; warning login: .* Pinnace uses 127.0.0.1:\d+ instead/,
    ],
  });
  assert(!/hunter|secret-token/.test(output));
});

for (const version of ["2.5", "3"] as const) {
  Deno.test(`nacos ${version} check: names a mistyped namespace or group`, async () => {
    await using folder = await TempFolder.create();
    await using nacos = await FakeNacos.start({ version });
    await using closed = await FakeNacos.start({ version });
    closed.http.status = 403;
    nacos.http.namespaces.set("7f3a", "staging").set("production", "Production");
    nacos.set("orders", ["127.0.0.2"]);
    const read = (...nacosNamespaces: string[]) => ({ ...nacos.entry, nacosNamespaces });
    await assertCases(folder, {
      typo: [read("public", "prodution"), /no namespace with the ID prodution => .* production/],
      display: [read("staging"), /that is a display name: write its ID, 7f3a,/],
      empty: [read("7f3a"), /warning group: the group DEFAULT_GROUP of the namespace 7f3a has no/],
      group: [{ ...nacos.entry, groups: ["default_group"] }, /did you mean DEFAULT_GROUP in `gro/],
      service: [
        { ...nacos.entry, services: ["ord*", "Orders", "pay-*"] },
        /"Orders" in `services` matches no service => did you mean "orders".*"pay-\*" in `services`/,
      ],
      blind: [closed.entry, /warning group: .* has no services => check `groups`/],
    });
  });
}
