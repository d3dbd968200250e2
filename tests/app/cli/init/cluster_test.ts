/** `tests/interop/kubernetes_mesh_test.ts` and `requests_test.ts` run the command on a cluster. */
import { assert, assertEquals, assertMatch, assertObjectMatch } from "@std/assert";
import { globSync } from "node:fs";
import { load, loadAll } from "js-yaml";
import type { Manifest } from "../../../../lib/app/cli/init/cluster/objects.ts";
import { TempFolder } from "../../../core/net/tls/certificates.ts";
import { type CommandResult, pinnace } from "../command.ts";

const USUAL = ["--host", "rx.example.org", "--namespace", "shop", "--image", "me/pinnace"];

async function folderWithCa(): Promise<TempFolder> {
  const root = await TempFolder.create();
  assertEquals((await pinnace("certs", "ca", root.at("ca"))).code, 0);
  return root;
}

function init(root: TempFolder, ...flags: string[]): Promise<CommandResult> {
  const places = ["--stdout", "--dir", root.path, "--ca", root.at("ca")];
  return pinnace("init", "cluster", ...places, ...USUAL, ...flags);
}

function filesIn(root: TempFolder): string[][] {
  const files = globSync(root.at("**")).filter((path) => Deno.statSync(path).isFile);
  return files.sort().map((path) => [path, Deno.readTextFileSync(path)]);
}

Deno.test("init cluster: prints the same manifests each time, without the root key", async () => {
  await using root = await folderWithCa();
  const first = await init(root);
  assertMatch(first.stderr, /Service range is unknown/);
  const manifests = loadAll(first.stdout) as Manifest[];
  assertEquals(manifests.map(({ metadata, data }) => [metadata.name, ...Object.keys(data ?? {})]), [
    ["pinnace"],
    ["shop"],
    ["receiver-tls", "tls.key", "tls.crt", "ca.crt"],
    ["receiver-status", "token"],
  ]);
  const rootKey = await Deno.readTextFile(root.at("ca/ca.key"));
  assert(!Object.values(manifests[2]!.data!).some((one) => atob(one).includes(rootKey)));
  assertEquals((await Deno.stat(root.at("receiver-status/token"))).mode! & 0o077, 0);

  await Deno.writeTextFile(root.at("receiver.yaml"), "replicas: 3\n", { append: true });
  await Deno.writeTextFile(root.at("receiver-tls/ca.crt"), rootKey, { append: true });
  const before = filesIn(root);
  assertEquals((await init(root)).stdout, first.stdout);
  assertEquals(filesIn(root), before);
});

Deno.test("init cluster: the flags reach the values and the printed commands", async () => {
  await using root = await folderWithCa();
  const { stderr } = await init(
    root,
    ...["--image", "localhost:5000/a/pinnace:1.10", "--host", "[2001:db8::1]:443"],
    ...["--namespace", "123", "--service-range", "fd00::/108"],
    ...["--receiver-namespace", "hub", "--context", "a b"],
  );
  assertObjectMatch(load(await Deno.readTextFile(root.at("receiver.yaml"))) as object, {
    image: { repository: "localhost:5000/a/pinnace", tag: "1.10" },
    service: { port: 443 },
    namespaces: ["shop", "123"],
    config: { receive: { serviceRanges: ["fd00::/108"] } },
  });
  const written = await Deno.readTextFile(root.at("receiver.yaml"));
  const annotations = { "service.beta.kubernetes.io/aws-load-balancer-scheme": "internet-facing" };
  assertObjectMatch(load(written.replace("# annotations:", "annotations:")) as object, {
    service: { port: 443, annotations },
  });
  assertMatch(stderr, /helm upgrade --install .* --namespace hub .* --kube-context 'a b'\n/);
  assertMatch(stderr, /invite fra --namespace shop --receiver-namespace hub --context 'a b'\n/);
});

Deno.test("init cluster: bad flags, and those that differ from the files, change nothing", async () => {
  await using root = await folderWithCa();
  await init(root);
  const before = filesIn(root);
  const cases: readonly [string, string, number, RegExp][] = [
    ["--host", "https://rx.example.org", 2, /write only the host/],
    ["--host", "*.example.org", 2, /wildcard/],
    ["--host", "rx.example.org:0", 2, /port|not a valid/],
    ["--namespace", "a,b", 2, /repeat --namespace/],
    ["--namespace", "kube-system", 2, /whole mesh/],
    ["--namespace", "pinnace", 2, /receiver's own/],
    ["--receiver-namespace", "../a", 2, /not a valid namespace/],
    ["--image", "https://me/pinnace", 2, /not a valid image/],
    ["--image", 'me/"pinnace', 2, /not a valid image/],
    ["--service-range", "10.96/12", 2, /not a valid range/],
    ["--host", "other.example.org", 1, /is not for other.example.org/],
    ["--host", "rx.example.org:443", 1, /lacks 443 in `service.port`/],
    ["--namespace", "bank", 1, /lacks bank in `namespaces`/],
    ["--image", "me/pinnace:2", 1, /lacks 2 in `image.tag`/],
  ];
  for (const [flag, value, code, message] of cases) {
    const result = await init(root, flag, value);
    assertMatch(result.stderr, message);
    assertEquals([result.code, result.stdout], [code, ""], value);
  }
  assertEquals(filesIn(root), before);
});
