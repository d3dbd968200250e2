import { assert, assertEquals, assertMatch } from "@std/assert";
import { Buffer } from "node:buffer";
import { sign } from "node:crypto";
import { readSystemCas } from "../../../../../lib/core/net/tls/system_roots.ts";
import { checkCas } from "../../../../../lib/core/net/tls/tls_files.ts";
import { parseCertificate } from "../../../../../lib/core/net/tls/x509/certificate.ts";
import { splitDer } from "../../../../../lib/core/net/tls/x509/der.ts";
import { signatureFault } from "../../../../../lib/core/net/tls/x509/signature.ts";
import { trustStore, verifyChain } from "../../../../../lib/core/net/tls/x509/verify_chain.ts";
import { buildChain, materialOf, opensslAccepts } from "../chain_builder.ts";
import { CHAINS } from "../chain_cases.ts";
import { otherAuthority } from "../tls_bench.ts";
import { hex, wrap } from "./der_mutation.ts";
import { fullTest } from "../../../../scale.ts";

async function faultOf(
  chain: readonly Buffer[],
  ca: string,
  role: "server" | "client" = "server",
): Promise<string> {
  return (await verifyChain(chain, { ca, role, now: Date.now() }))?.detail ?? "";
}

function flipped(bytes: Buffer, index: number, mask: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[index]! ^= mask;
  return copy;
}

for (const [name, one] of Object.entries(CHAINS)) {
  fullTest(`chain verification: ${name}`, async () => {
    await using folder = await buildChain(one);
    const { ca, chain } = materialOf(folder);
    for (const role of ["server", "client"] as const) {
      const refusal = one.validFor === role ? undefined : one.refusal;
      assertMatch(await faultOf(chain, ca, role), refusal ?? /^$/);
      const accepted = await opensslAccepts(folder, role, one.trust?.includes(0) === false);
      if (!one.stricter) assertEquals(accepted, refusal === undefined, `openssl, as ${role}`);
    }
    if (one.refusal !== undefined) return;
    await checkCas({ ca }, { kind: "folder", folder: folder.path });
    const tampered = chain.with(0, flipped(chain[0]!, chain[0]!.length - 9, 1));
    assertMatch(await faultOf(tampered, ca), /signature|self-signed/);
  });
}

fullTest("chain verification: rejects a leaf with any one bit flipped", async () => {
  await using folder = await buildChain(CHAINS["signed by the root"]!);
  const { ca, chain: [leaf] } = materialOf(folder);
  for (let bit = 0; bit < 8 * leaf!.length; bit++) {
    assert(await faultOf([flipped(leaf!, bit >> 3, 1 << bit % 8)], ca) !== "", `bit ${bit}`);
  }
  assertEquals(await faultOf([leaf!, Buffer.from("not a certificate")], ca), "");
  assertEquals(await faultOf([], ca), "is missing");
});

fullTest("chain verification: reads a CA file as OpenSSL does", async () => {
  await using folder = await buildChain(CHAINS["signed by the root"]!);
  const { ca, chain } = materialOf(folder);
  const commented = (pem: string) => pem.replace(/^(?=.)/gm, "# ");
  const files: Record<string, [text: string, isTrusted: boolean]> = {
    "CRLF": [ca.replaceAll("\n", "\r\n"), true],
    "byte order mark": ["\uFEFF" + ca, true],
    "no final newline": [ca.trimEnd(), true],
    "surrounding text": [`# root - 2026\nsubject=x\n${ca}the end\n`, true],
    "after a commented block": [commented(otherAuthority.cert) + ca, true],
    "after a block with a commented BEGIN": [`#${otherAuthority.cert}${ca}`, true],
    "commented out": [otherAuthority.cert + commented(ca), false],
    "BEGIN commented out": [`${otherAuthority.cert}#${ca}`, false],
    "indented": [otherAuthority.cert + ca.replace(/^(?=.)/gm, "  "), false],
  };
  for (const [name, [text, isTrusted]] of Object.entries(files)) {
    await checkCas({ ca: text }, { kind: "files", ca: await folder.write("ca.crt", text) });
    assertEquals(await opensslAccepts(folder, "server"), isTrusted, `openssl: ${name}`);
    assertEquals(await faultOf(chain, text) === "", isTrusted, name);
  }
});

fullTest("chain verification: rejects bad encodings despite a valid signature", async () => {
  await using folder = await buildChain(CHAINS["signed by the root"]!);
  const { ca, chain } = materialOf(folder);
  const blocks = splitDer(chain[0]!).elements;
  const [outer, fields] = [blocks.map(({ der }) => der), blocks[0]!.elements.map(({ der }) => der)];
  const extensions = blocks[0]!.elements[7]!.elements[0]!.elements.map(({ der }) => der);
  const signed = (parts: Buffer[]) => {
    const body = wrap(0x30, ...parts);
    const signature = sign("sha256", body, Deno.readTextFileSync(folder.at("0.key")));
    return wrap(0x30, body, outer[1]!, wrap(3, hex("00"), signature));
  };
  const extended = (more: Buffer) =>
    signed(fields.with(7, wrap(0xa3, wrap(0x30, ...extensions, more))));
  const times = ["201301000000Z", "490101000000Z"].map((one) => wrap(0x17, Buffer.from(one)));
  assertEquals(await faultOf([signed(fields)], ca), "");
  const cases = {
    "trailing byte": Buffer.concat([chain[0]!, hex("00")]),
    "padded length": Buffer.concat([hex("308300"), chain[0]!.subarray(2)]),
    "indefinite length": Buffer.concat([hex("3080"), ...outer, hex("0000")]),
    "long tag": Buffer.concat([hex("3f10"), chain[0]!.subarray(1)]),
    "surplus outer field": wrap(0x30, ...outer, hex("0500")),
    "constructed signature": wrap(0x30, ...outer.with(2, wrap(0x23, outer[2]!))),
    "surplus inner field": signed([...fields, hex("0500")]),
    "padded serial": signed(fields.with(1, hex("02020001"))),
    "month 13": signed(fields.with(4, wrap(0x30, ...times))),
    "repeated extension": extended(extensions[0]!),
    "BER boolean": extended(hex("300c0603551d1301010104023000")),
    "truncated": chain[0]!.subarray(0, 100),
  };
  for (const [name, der] of Object.entries(cases)) {
    assertMatch(await faultOf([der], ca), /^is malformed/, name);
  }
  assertMatch(await faultOf([signed(fields.slice(1))], ca), /not X.509 v3/);
  assertMatch(
    await faultOf([signed(fields.toSpliced(7, 0, hex("81020001")))], ca),
    /unique identifiers/,
  );
});

Deno.test("chain verification: parses every system root and verifies its signature", async () => {
  const roots = trustStore(await readSystemCas(() => undefined) ?? "");
  assert(roots.length > 0, "install the ca-certificates package");
  for (const der of roots) {
    const root = parseCertificate(der);
    assert(typeof root !== "string", `${root}: ${der.toString("base64")}`);
    if (!root.issuerDer.equals(root.subjectDer)) continue;
    assertMatch(
      await signatureFault(root, root) ?? "",
      /^$|weak or unsupported signature algorithm/,
    );
  }
});
