import { assert, assertEquals, assertMatch, assertNotEquals, assertRejects } from "@std/assert";
import { caPathsIn, createAuthority } from "../../../../lib/app/cli/certs/authority.ts";
import { DAY } from "../../../../lib/app/cli/certs/defaults.ts";
import { parseName } from "../../../../lib/app/cli/certs/names.ts";
import { prepareIssue } from "../../../../lib/app/cli/certs/tls_folder.ts";
import { writeFiles } from "../../../../lib/app/cli/certs/write_files.ts";
import { verifyChain } from "../../../../lib/core/net/tls/x509/verify_chain.ts";
import { TempFolder } from "../../../core/net/tls/certificates.ts";
import { imports, sources } from "../../../source_files.ts";
import { pinnace } from "../command.ts";
import { certificateAt, contentOf, fails, modeOf, succeeds } from "./support.ts";

const EDGE = "spiffe://example.org/edge/fra";

/** Returns a folder with a CA in `ca` and a client certificate in `edge`. */
async function withEdge(...caFlags: string[]): Promise<TempFolder> {
  const root = await TempFolder.create();
  await succeeds("certs", "ca", root.at("ca"), ...caFlags);
  await succeeds("certs", "issue", root.at("edge"), EDGE, "--client", "--ca", root.at("ca"));
  return root;
}

async function shown(path: string): Promise<Record<string, unknown>> {
  return JSON.parse(await succeeds("certs", "show", path, "--format", "json")).certificates[0];
}

Deno.test("certs: a TLS folder has three files, a private key and no CA key", async () => {
  await using root = await withEdge();
  const files = contentOf(root.at("edge"));
  assertEquals(Object.keys(files), ["ca.crt", "tls.crt", "tls.key"]);
  assertEquals(files["ca.crt"], contentOf(root.at("ca"))["ca.crt"]);
  assertEquals([modeOf(root.at("edge/tls.key")), modeOf(root.at("ca/ca.key"))], [0o600, 0o600]);
  const { validTo, validFrom } = certificateAt(root.at("edge/tls.crt"));
  assertEquals(Date.parse(validTo) - Date.parse(validFrom), 365 * DAY + 3_600_000);
});

Deno.test("certs: a certificate is valid only for its role", async () => {
  await using root = await withEdge();
  const ca = Deno.readTextFileSync(root.at("ca/ca.crt"));
  for (const roles of [["server"], ["client"], ["server", "client"]]) {
    const folder = root.at(roles.join());
    const flags = roles.map((role) => `--${role}`);
    await succeeds("certs", "issue", folder, "a.example", ...flags, "--ca", root.at("ca"));
    const chain = [certificateAt(`${folder}/tls.crt`).raw];
    const accepted: string[] = [];
    for (const role of ["server", "client"] as const) {
      if (await verifyChain(chain, { ca, role, now: Date.now() }) === undefined) {
        accepted.push(role);
      }
    }
    assertEquals(accepted, roles);
  }
});

Deno.test("certs: names are normalized, and survive a renewal with the key", async () => {
  await using root = await withEdge();
  const long = `${"a".repeat(63)}.example`;
  const given = [long, "A.Example.", "a.example", "*.b.example", "bücher.example", EDGE];
  const addresses = ["192.0.2.1", "[2001:DB8:0::1]", "::1", "fd00::", "::ffff:192.0.2.2"];
  const [folder, ca] = [root.at("both"), ["--ca", root.at("ca")]];
  await succeeds(
    "certs",
    "issue",
    folder,
    ...given,
    ...addresses,
    "--server",
    ...ca,
    "--days",
    "2",
  );
  const [before, old] = [contentOf(folder), await shown(folder)];
  assertEquals(old.names, [
    ...[EDGE, long, "a.example", "*.b.example", "xn--bcher-kva.example"],
    ...["192.0.2.1", "2001:db8::1", "::1", "fd00::", "192.0.2.2"],
  ]);
  await succeeds("certs", "renew", folder, `${folder}/`, ...ca);
  const renewed = await shown(folder);
  assertEquals([renewed.names, renewed.usages], [old.names, ["server"]]);
  assert(Date.parse(`${renewed.notAfter}`) >= Date.parse(`${old.notAfter}`) + 363 * DAY);
  assertEquals({ ...contentOf(folder), "tls.crt": before["tls.crt"]! }, before);
});

Deno.test("certs: a certificate never outlives its CA", async () => {
  await using root = await withEdge("--days", "30", "--name", '#a "b", c\\');
  const output = await succeeds("certs", "renew", root.at("edge"), "--ca", root.at("ca/ca.crt"));
  assertMatch(output, /when the CA expires/);
  const [edge, ca] = [await shown(root.at("edge")), await shown(root.at("ca"))];
  assertEquals([edge.notAfter, edge.issuer], [ca.notAfter, '#a "b", c\\']);
});

Deno.test("certs: only --days makes a renewal shorten a long lifetime", async () => {
  await using root = await TempFolder.create();
  const [folder, ca] = [root.at("tls"), ["--ca", root.at("ca")]];
  await succeeds("certs", "ca", root.at("ca"));
  await succeeds("certs", "issue", folder, "a.example.org", "--server", "--days", "3000", ...ca);
  await succeeds("certs", "renew", folder, ...ca);
  assertMatch(await succeeds("certs", "show", folder), /in 3,?000 days/);
  await succeeds("certs", "renew", folder, "--days", "90", ...ca);
  assertMatch(await succeeds("certs", "show", folder), /in 90 days/);
});

Deno.test("certs: an expired certificate is reported, and renewed without its key", async () => {
  await using root = await TempFolder.create();
  const then = Date.now() - 400 * DAY;
  const { authority, files } = await createAuthority(caPathsIn(root.at("ca")), { days: 800 }, then);
  const folder = root.at("edge");
  const request = { folder, names: [parseName(EDGE)], days: 365, replace: false };
  const issued = await prepareIssue(authority, { ...request, roles: ["client"] }, then);
  await writeFiles([...files, ...issued.files.filter(({ secret }) => !secret)]);
  const { code, stdout } = await pinnace("certs", "show", folder);
  assertMatch(stdout, /\(35 days ago\)\n.*\n {2}Problem {2}it has expired/);
  assertEquals(code, 1);
  await succeeds("certs", "renew", folder, "--ca", root.at("ca"));
  assertMatch(await succeeds("certs", "show", folder), /in 365 days/);

  await writeFiles((await createAuthority(caPathsIn(root.at("old")), { days: 1 }, then)).files);
  await fails(root.path, [1, /CA .* expired/], "certs", "renew", folder, "--ca", root.at("old"));
});

Deno.test("certs: only --force replaces a TLS folder, and nothing replaces a CA", async () => {
  await using root = await withEdge();
  const issue = ["certs", "issue", root.at("edge"), EDGE, "--client", "--ca", root.at("ca")];
  await fails(root.path, [1, /tls.key already exists\n.*--force/], ...issue);
  await fails(root.path, [1, /ca.key already exists/], "certs", "ca", root.at("ca"));
  const key = () => Deno.readTextFileSync(root.at("edge/tls.key"));
  const old = key();
  await Deno.chmod(root.at("edge/tls.key"), 0o644);
  await succeeds(...issue, "--force");
  assertNotEquals(key(), old);
  assertEquals(modeOf(root.at("edge/tls.key")), 0o600);
  assertEquals(Object.keys(contentOf(root.at("edge"))), ["ca.crt", "tls.crt", "tls.key"]);

  await Deno.writeTextFile(root.at("edge/tls.key"), old);
  assertMatch((await pinnace("certs", "show", root.at("edge"))).stdout, /key .* does not match/);
  const renew = ["certs", "renew", root.at("edge"), "--ca", root.at("ca")];
  await fails(root.path, [1, /does not match/], ...renew);
});

Deno.test("certs: the CA key stays out of TLS folders", async () => {
  await using root = await withEdge();
  await Deno.symlink(root.at("ca"), root.at("link"));
  const copied = [1, /CA(?:'s)? key .* would be copied/] as const;
  for (const folder of [root.at("ca"), root.at("link"), root.path]) {
    const flags = ["--client", "--force", "--ca", root.at("ca")];
    await fails(root.path, copied, "certs", "issue", folder, EDGE, ...flags);
  }
  await fails(root.path, copied, "certs", "ca", root.at("edge/ca"));

  const { "ca.crt": cert, "ca.key": key } = contentOf(root.at("ca"));
  const both = await root.write("both.pem", key! + cert!);
  await succeeds("certs", "issue", root.at("b"), EDGE, "--client", "--ca", both, "--ca-key", both);
  assertEquals(contentOf(root.at("b"))["ca.crt"], cert);
});

Deno.test("certs: a renewal needs the issuing CA, and changes all folders or none", async () => {
  await using root = await withEdge("--name", "same");
  await using other = await withEdge("--name", "same");
  const folders = [root.at("edge"), other.at("edge")];
  const message = /was not signed by the CA/;
  await fails(root.path, [1, message], "certs", "renew", ...folders, "--ca", root.at("ca"));
});

Deno.test("certs: bad input is explained and changes nothing", async () => {
  await using root = await withEdge();
  await root.write("junk.crt", "junk");
  const issue = ["certs", "issue", root.at("new")];
  const ca = ["--ca", root.at("ca")];
  const usages: [RegExp, ...string[]][] = [
    [/--server or --client/, "a.example"],
    [/omit the port/, "a.example:9901", "--server"],
    [/own argument/, "a.example,b.example", "--server"],
    [/omit the prefix/, "DNS:a.example", "--server"],
    [/only the host/, "https://a.example", "--server"],
    [/address that clients dial/, "0.0.0.0", "--server"],
    [/needs a DNS name/, EDGE, "--server"],
    [/needs a SPIFFE ID/, "192.0.2.1", "--client"],
    [/one SPIFFE ID/, EDGE, `${EDGE}2`, "--client"],
    [/whole number/, EDGE, "--client", "--days", "0"],
    ...["", "*", "*.org", "a..b", "a-.b", "192.0.2.256", "a\x1b[2J", "fe80::1%lo", "a".repeat(64)]
      .map((name): [RegExp, ...string[]] => [/^error: ".*" is not a valid DNS/, name, "--server"]),
    ...["spiffe://a", "spiffe://A/b", "spiffe://a/b/", "spiffe://a/../b", "spiffe://a/*"]
      .map((name): [RegExp, ...string[]] => [/not a valid SPIFFE ID/, name, "--client"]),
  ];
  for (const [message, ...args] of usages) {
    await fails(root.path, [2, message], ...issue, ...args, ...ca);
  }
  const authorities: [RegExp, ...string[]][] = [
    [/does not exist\n.*pinnace certs ca \S+\/none\n/, root.at("none")],
    [/contains no certificate/, root.at("junk.crt")],
    [/edge\/ca.key does not exist/, root.at("edge")],
    [/does not match/, root.at("ca"), "--ca-key", root.at("edge/tls.key")],
    [/is not a CA/, root.at("edge/tls.crt")],
  ];
  for (const [message, ...args] of authorities) {
    await fails(root.path, [1, message], ...issue, "a.example", "--client", "--ca", ...args);
  }
  await fails(root.path, [2, /must not be empty/], "certs", "issue", "", EDGE, "--client", ...ca);
  await fails(root.path, [1, /neither tls.crt nor ca.crt/], "certs", "show", root.path);
});

Deno.test("certs: a failed write restores replaced files and removes new ones", async () => {
  await using root = await TempFolder.create();
  await root.write("replaced", "old");
  await root.write("taken", "theirs");
  const before = contentOf(root.path);
  const first = [
    { path: root.at("replaced"), text: "new", replace: true },
    { path: root.at("a/b/new"), text: "new", secret: true },
  ];
  // The first fails while files are moved into place, the others before that.
  for (const [name, replace] of [["taken", false], ["taken/below", false], ["a", true]] as const) {
    const last = { path: root.at(name), text: "new", replace };
    await assertRejects(() => writeFiles([...first, last]), Error, `cannot write ${last.path}`);
    assertEquals(contentOf(root.path), before);
  }
});

Deno.test("certs: one module imports the X.509 library, and the flags import only defaults", () => {
  const all = [...sources("lib"), ...sources("main.ts")].flatMap(imports);
  const from = (isTarget: (to: string) => boolean) =>
    all.filter(({ to, typesOnly }) => isTarget(to) && !typesOnly).map((one) => one.from);
  assertEquals(from((to) => to === "@peculiar/x509"), ["lib/core/net/tls/sign.ts"]);
  for (const { text } of sources("lib").filter(({ path }) => /(certs|init)\/flags/.test(path))) {
    const local = [...text.matchAll(/^import (?!type)[^;]* from "\.\/(.*)";$/gm)];
    assertEquals(local.map(([, name]) => name), ["defaults.ts"]);
  }
});

Deno.test("certs: issue, renew and show use the TLS folder of a configuration", async () => {
  await using root = await withEdge();
  const [site, ca] = [root.at("r"), ["--ca", root.at("ca")]];
  await succeeds("init", "receiver", "--dir", site, ...ca);
  const issue = ["certs", "issue", site, "127.0.0.1", "localhost", "r.example", "--server", ...ca];
  await fails(root.path, [1, /r\/tls\/tls.key already exists/], ...issue);
  await Deno.remove(`${site}/tls`, { recursive: true });
  await succeeds(...issue);
  const files = ["pinnace.yaml", "tls", "tls/ca.crt", "tls/tls.crt", "tls/tls.key"];
  assertEquals(Object.keys(contentOf(site)), files);
  await Deno.copyFile(root.at("edge/tls.crt"), `${site}/tls.crt`);
  assertEquals((await shown(site)).file, `${site}/tls/tls.crt`);
  assertMatch(await succeeds("certs", "renew", site, ...ca), /Renewed \S+r\/tls\/tls.crt/);

  await succeeds("init", "edge", "--dir", root.at("e"), "--tls", root.at("edge"));
  const elsewhere = [1, /not a TLS folder.*\n.*uses: \S+\/edge\n/] as const;
  await fails(root.path, elsewhere, "certs", "issue", root.at("e"), EDGE, "--client", ...ca);
});

Deno.test("certs: the issuing CA is found near a folder, and no new one is suggested", async () => {
  await using root = await withEdge();
  const renew = ["certs", "renew", root.at("edge")];
  const reissue = ["certs", "issue", root.at("edge"), EDGE, "--client", "--force"];
  assertMatch(await succeeds(...renew), /^Used the CA in \S+\/ca\.\nRenewed/);
  await fails(root.path, [1, /hint: run this in .*, or pass --ca \S+\/ca\n$/], ...reissue);

  await Deno.rename(root.at("ca"), root.at("moved"));
  await succeeds("certs", "ca", root.at("ca"));
  const issuer = /^(?!.*(?:certs ca|--force)).*hint: name its issuer \(Pinnace CA \w+\)/s;
  for (const flags of [[], ["--ca", root.at("ca")], ["--ca", root.at("none")]]) {
    await fails(root.path, [1, issuer], ...renew, ...flags);
  }
  await fails(root.path, [1, /hint: run this where its CA/], ...reissue);
  assertMatch((await pinnace(...reissue, "--ca", root.at("ca"))).stderr, /from another CA/);
});

Deno.test("certs: --force reports what it drops, and keeps a group's access to the key", async () => {
  await using root = await withEdge();
  const issue = ["certs", "issue", root.at("r"), "--server", "--force", "--ca", root.at("ca")];
  await succeeds(...issue, "a.example", "b.example", "::1", "--client");
  await Deno.chmod(root.at("r/tls.key"), 0o640);
  const { code, stderr } = await pinnace(...issue, "b.example", "new.example");
  assertMatch(stderr, /^warning: .* drops a.example, ::1; .*\nwarning: .* the client usage\n$/);
  assertEquals([code, modeOf(root.at("r/tls.key"))], [0, 0o640]);
});
