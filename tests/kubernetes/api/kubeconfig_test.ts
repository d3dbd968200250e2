import { assert, assertEquals, assertRejects } from "@std/assert";
import { KubeconfigError, readAccess } from "../../../lib/kubernetes/api/kubeconfig.ts";
import { folder as tempFolder } from "../../app/cli/command.ts";

const PEM = "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n";

function kubeconfig(cluster: object = {}, user: object = {}): string {
  return JSON.stringify({
    "current-context": "prod",
    contexts: [
      { name: "prod", context: { cluster: "c", user: "u" } },
      { name: "lab", context: { cluster: "c", namespace: "lab" } },
    ],
    clusters: [{ name: "c", cluster: { server: "https://k8s.example.org/prefix/", ...cluster } }],
    users: [{ name: "u", user: { token: "SECRET", ...user } }],
  });
}

async function read(text: string, context?: string) {
  const folder = await Deno.makeTempDir();
  try {
    await Deno.mkdir(`${folder}/kube`);
    await Deno.writeTextFile(`${folder}/kube/config`, text);
    await Deno.writeTextFile(`${folder}/kube/ca.crt`, PEM);
    const access = await readAccess(
      { kubeconfig: "kube/config", ...(context && { context }) },
      folder,
    );
    return { ...access, tokenFile: access.tokenFile?.replace(folder, "") };
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

Deno.test("kubeconfig: reads embedded data, and files relative to itself", async () => {
  const user = { "client-certificate-data": btoa(PEM), "client-key": "ca.crt", tokenFile: "token" };
  const text = kubeconfig(
    { "certificate-authority": "ca.crt", "insecure-skip-tls-verify": false },
    user,
  );
  const { server, namespace, ca, cert, key, tokenFile } = await read(`\ufeff${text}\r\n`);
  assertEquals(
    [server, namespace, tokenFile],
    ["https://k8s.example.org/prefix", "default", "/kube/token"],
  );
  assertEquals([ca, cert, key], [PEM, PEM, PEM]);
  const lab = await read(text, "lab");
  assertEquals([lab.namespace, lab.token], ["lab", undefined]);
});

Deno.test("kubeconfig: the last value of a repeated key counts, as for kubectl", async () => {
  const merged = kubeconfig().replace(/}$/, ', "current-context": "lab"}');
  assertEquals((await read(merged)).namespace, "lab");
});

Deno.test("kubeconfig: explains each mistake without quoting a secret", async () => {
  const cases: [string, string, string?][] = [
    ["", "not a kubeconfig"],
    ["services: []", "not a kubeconfig"],
    ["users:\n  - token: SECRET\n x: [", "invalid YAML in line 3"],
    [kubeconfig(), 'no context "prd"; its contexts: prod, lab', "prd"],
    [kubeconfig().replace('"current-context":"prod",', ""), "set kubernetes.context"],
    [kubeconfig({}, { exec: { command: "aws" } }), "uses `exec`, which is not supported"],
    [kubeconfig({}, { as: "admin" }), "uses `as`"],
    [kubeconfig({ "insecure-skip-tls-verify": true }), "set `certificate-authority`"],
    [kubeconfig({ server: "http://k8s.example.org" }), "must be an https:// URL"],
    [kubeconfig({ "certificate-authority": "none.crt" }), "none.crt does not exist"],
    [kubeconfig({}, { "client-key-data": "SECRET!" }), "not base64-encoded PEM"],
    [kubeconfig({}, { "client-key": "ca.crt" }), "both a client certificate and a client key"],
    [kubeconfig({}, { token: "SECRET\nx" }), "the token of the user u"],
  ];
  for (const [text, expected, context] of cases) {
    const error = await assertRejects(() => read(text, context), KubeconfigError, expected);
    assert(!error.message.includes("SECRET"), error.message);
  }
});

Deno.test("kubeconfig: outside a pod, the default names the key to set", async () => {
  await assertRejects(
    () => readAccess({}, "/", () => undefined),
    KubeconfigError,
    "kubernetes.kubeconfig",
  );
});

Deno.test("kubeconfig: in a list, the first definition wins and keeps its own folder", async () => {
  const users = [{ name: "u", user: { tokenFile: "token" } }];
  await using first = await tempFolder({ users: JSON.stringify({ users }), empty: "# nothing\n" });
  await using second = await tempFolder({
    "config": kubeconfig({ "certificate-authority": "ca.crt", "tls-server-name": "kube.internal" }),
    "later": JSON.stringify({ "current-context": "lab" }),
    "ca.crt": PEM,
  });
  const list = `:missing:empty:users::${second.path}/config:${second.path}/later`;
  const access = await readAccess({ kubeconfig: "${KUBECONFIG}" }, first.path, () => list);
  const { namespace, token, tokenFile, ca, serverName } = access;
  assertEquals(
    { namespace, token, tokenFile, ca, serverName },
    {
      namespace: "default",
      token: undefined,
      tokenFile: `${first.path}/token`,
      ca: PEM,
      serverName: "kube.internal",
    },
  );
});

Deno.test("kubeconfig: a list skips no broken file, and a colon may be part of a name", async () => {
  await using dir = await tempFolder({
    "arn:aws:eks": kubeconfig(),
    good: kubeconfig(),
    bad: "a: [",
  });
  const read = (kubeconfig) => readAccess({ kubeconfig }, dir.path);
  assertEquals((await read("arn:aws:eks")).token, "SECRET");
  await assertRejects(() => read("bad:good"), KubeconfigError, "/bad: invalid YAML");
  const withTypo = () => readAccess({ kubeconfig: "good:typo", context: "other" }, dir.path);
  await assertRejects(withTypo, KubeconfigError, `(not found: ${dir.path}/typo)`);
  await assertRejects(() => read("x:y"), KubeconfigError, "none of the kubeconfigs exists");
  await assertRejects(() => read("good:~/config"), KubeconfigError, "~ is not expanded");
});
