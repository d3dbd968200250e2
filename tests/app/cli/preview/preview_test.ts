import {
  assert,
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { load } from "js-yaml";
import { VERSION } from "../../../../lib/base/util/version.ts";
import { previewJsonSchema } from "../../../../scripts/status_schema.ts";
import { until } from "../../../interop/lib/wait.ts";
import { fullTest } from "../../../scale.ts";
import { pinnace } from "../command.ts";
import { RECEIVERS, Repository, sourceOf } from "./repository.ts";

const service = (name: string, more = {}) => ({
  ...{ name, ports: ["80/HTTP"], endpoints: ["127.0.9.1"] },
  ...more,
});

const MANY = Array.from({ length: 22 }, (_, index) => service(`till-${index}`));

for (const kind of RECEIVERS) {
  fullTest(`check --files: ${kind}`, async (t) => {
    await using repository = await Repository.open(kind);
    const { checkout } = repository;
    await repository.addSite("ams", [service("orders"), service("mail", { timeout: "1s" })]);
    await repository.addSite("lis", MANY, { tunnel: true });
    assertEquals(await repository.merge(), []);
    const step = (name: string, run: () => Promise<void>) =>
      t.step(name, () => run().finally(() => repository.reset()));
    const says = async (code: number, pattern: RegExp, ...args: string[]) => {
      const result = await repository.check(...args);
      assertMatch(result.stdout + result.stderr, pattern);
      assertEquals(result.code, code);
      return result.stdout;
    };

    await step("only confirmed files are no change", async () => {
      await says(0, /^ams: no change\nlis: no change\n\n2 sites: 0 failing/, "--strict");
      repository.propose("lis", { watch: { poll: "1m" } });
      await says(0, /^lis: has not confirmed these files; no known service .* not compared$/m);
      await says(0, /^\*\*Pinnace preview:\*\* no service would change\n/, "-o", "markdown");
    });

    await step("a tunnelled endpoint has the address of the files", async () => {
      const edited = service("till-0", { endpoints: ["127.0.9.7:8080"] });
      repository.propose("lis", { services: [edited, ...MANY.slice(1)] });
      await says(0, /^ +~ shop\/till-0 {2}endpoints: - 127.0.9.1, \+ 127.0.9.7:8080$/m);
    });

    await step("the last object of a kind is removed", async () => {
      repository.propose("ams", { services: [service("orders"), service("mail")] });
      await says(
        0,
        /^1 service changed\n\nams: would change\n +~ shop\/mail {2}timeout: 1s → unset\n/,
      );
      await says(0, /^ +- VirtualService shop\/mail$/m, "--verbose");
    });

    await step("a refusal has its place and remedy, and a service may change sites", async () => {
      repository.propose("lis", {
        services: [...MANY, service("orders", { hosts: ["a.example"] })],
      });
      await says(1, /! \S+\/lis\/pinnace.yaml:\d+:\d+: ServiceEntry shop\/orders: .*\n {6}\w/);
      repository.propose("ams", { services: [] });
      await says(
        0,
        /^ams: would change[^]*- shop\/orders +pods can no longer call[^]*\+ shop\/orders/m,
      );
    });

    await step("a large removal is held", async () => {
      repository.propose("lis", { services: MANY.slice(0, 2) });
      assertNotMatch(await says(1, /would hold the removal of 20 of 22/), /- shop\//);
      await says(1, /^\*\*Pinnace preview:\*\* \*\*fails\*\*\n/, "-o", "markdown");
    });

    await step("a folder needs a site, and a site that is served needs a folder", async () => {
      await Deno.rename(`${checkout.path}/lis`, `${checkout.path}/lsi`);
      await says(
        1,
        /^lis: fails\n.*its 22 services[^]*^lsi: fails\n.*not invited.*\n.*invite lsi --namespace /m,
      );
      const flags = kind === "single"
        ? "--config \\S+ --store"
        : "--kubeconfig \\S+ --context test";
      await says(1, new RegExp(`run \`pinnace revoke lis --remove ${flags} `));
      await says(0, /^ams: no change\n\n1 site:/, "--site", "ams");
      await says(2, /no site is named fra/, "--site", "fra");
      await Deno.remove(`${checkout.path}/lsi`, { recursive: true });
    });

    await step("a folder fails if the site would not get all of it", async () => {
      checkout.write("shared.yaml", JSON.stringify({ services: [service("shared")] }));
      await Deno.symlink("../shared.yaml", `${checkout.path}/ams/link.yaml`);
      await says(1, /^ams: fails\n +! \S+ams\/link.yaml: it is a symbolic link/);
      await Deno.remove(`${checkout.path}/ams/link.yaml`);
      repository.propose("ams", { include: ["../shared.yaml"] });
      await says(1, /^ams: fails\n.*includes \.\.\/shared.yaml, but a site gets only its own/);
      await Deno.rename(repository.fileOf("ams"), `${checkout.path}/ams/pinnace.yml`);
      await says(1, /^ams: fails\n.*the folder has no pinnace.yaml/);
      await Deno.remove(`${checkout.path}/ams/pinnace.yml`);
    });

    await step("turning the tunnel on is a change", async () => {
      repository.propose("ams", { sinks: [{ ...repository.sinkOf("ams"), tunnel: true }] });
      await says(
        0,
        /~ shop\/orders +tunnel: unset → true/,
      );
    });

    await step("--sink chooses among sinks that get different objects", async () => {
      const other = { ...repository.sinkOf("ams"), name: "other", address: "127.0.0.1:2" };
      const services = [service("orders"), service("mail", { timeout: "2s" })];
      const sinks = [repository.sinkOf("ams"), other];
      repository.propose("ams", { services, sinks });
      await says(0, /~ shop\/mail +timeout/);
      repository.propose("ams", { services, sinks: [sinks[0], { ...other, tunnel: true }] });
      await says(1, /the sinks hub, other get different objects\n.*--sink/);
      assertNotMatch(await says(0, /~ shop\/mail +timeout/, "--sink", "hub"), /tunnel/);
      await says(1, /the files have no sink typo/, "--sink", "typo");
    });

    await step("a removal shows beside a registry, and --strict fails on the unknown", async () => {
      const include = [{ consul: "http://127.0.0.1:2" }];
      repository.propose("ams", { include, services: [service("orders")] });
      await says(0, /- shop\/mail[^]*not known: the services of its registries/);
      await says(1, /--strict fails/, "--strict");
    });

    await step("--strict passes a good edit, and fails on a warning", async () => {
      const checked = service("new", { healthCheck: { tcp: true } });
      repository.propose("ams", { services: [service("orders"), checked] });
      assertNotMatch(await says(0, /not known: health/, "--strict"), /warning/);
      checkout.write("ams/more/.gitkeep", "");
      repository.propose("ams", { include: ["more/"] });
      assertNotMatch(await says(0, /^ams: /m, "--strict"), /warning/);
      await Deno.remove(`${checkout.path}/ams/more/.gitkeep`);
      await says(
        0,
        /^ {2}warning: \S+ams\/pinnace.yaml:\d+:\d+: more\/ matches no files \[config/m,
      );
      await says(1, /--strict fails on warnings/, "--strict");
    });

    await step("an edit fails if the edge would take it for a cut-off file", async () => {
      const endWithoutNewline = () =>
        checkout.write(
          "ams/pinnace.yaml",
          Deno.readTextFileSync(repository.fileOf("ams")).trimEnd(),
        );
      endWithoutNewline();
      await says(0, /^ams: has not confirmed these files/, "--strict");
      repository.propose("ams", { services: [service("mail", { timeout: "1s" })] });
      endWithoutNewline();
      await says(1, /ams\/pinnace.yaml: file looks truncated: .*\n.*add a newline/);
      repository.propose("ams", { services: undefined });
      await says(1, /`services` is missing, but the file previously had 2 services/);
    });

    await step("a file of services fails if nothing loads it", async () => {
      checkout.write("ams/services/new.yaml", JSON.stringify({ services: [service("new")] }));
      await says(1, /^ams: fails\n.*nothing loads services\/new.yaml.*`include`/);
      const waited = await checkout.fleet("--wait");
      assertEquals([waited.code, /nothing\s+loads/.test(waited.stderr)], [1, true]);
      repository.propose("ams", { include: ["services/new.yaml"] });
      await says(0, /\+ shop\/new/, "--strict");
      await Deno.remove(`${checkout.path}/ams/services`, { recursive: true });
    });

    await step("secrets stay hidden, and text stays text", async () => {
      const annotations = { note: "```\n@team \x1b[2J", header: "Bearer s3cret" };
      repository.propose("ams", { services: [service("orders", { annotations })] });
      for (const format of ["text", "json", "markdown"]) {
        assertNotMatch(await says(0, /\(hidden 1\)/, "-o", format), /s3cret|\p{Cc}(?<!\n)/u);
      }
      await says(
        0,
        /\n````diff\nams: would change\n[^]*^~ .*@team[^]*\n````\n\n2 sites/m,
        "-o",
        "markdown",
      );
    });

    await step("an offline site with the same folder is no change", async () => {
      await repository.stopSite("lis");
      await says(0, /^lis: no change\n {2}note: .*not connected[^]* 0 to change/m, "--strict");
      await says(0, /^lis: no change\nnote: /m, "-o", "markdown");
    });

    if (kind === "single") {
      await step("the credential cannot act, and a wrong request is refused", async () => {
        const { stderr } = await pinnace("sources", "forget", sourceOf("ams"), ...repository.flags);
        assertStringIncludes(stderr, "your access is read-only");
        const post = async (headers: Record<string, string>) => {
          const url = `http://${repository.flags[1]}/api/v1/preview`;
          const response = await fetch(url, { method: "POST", headers, body: "[]" });
          await response.body?.cancel();
          return response.status;
        };
        const authorization = `Bearer ${await Deno.readTextFile(repository.flags[3])}`;
        assertEquals([await post({}), await post({ authorization })], [401, 400]);
      });

      await step("a request beyond the limits is refused, and frees its turn", async () => {
        const token = await Deno.readTextFile(repository.flags[3]);
        const post = async (body) => {
          const response = await fetch(`http://${repository.flags[1]}/api/v1/preview`, {
            method: "POST",
            headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
            body,
          });
          return `${response.status} ${(await response.json()).error}`;
        };
        const repeated = (times) => JSON.stringify(Array(times).fill({ source: sourceOf("ams") }));
        assertMatch(await post(repeated(20_000)), /^413 .* 10000 sites/);
        assertMatch(await post(`[[${"{},".repeat(1_000_000)} not JSON`), /^413 /);
        assertMatch(await post(repeated(3)), /^409 .* 2 machines of one site/);
        assertEquals(await post(repeated(1)), "200 undefined");
      });
      return;
    }

    await step("the API server judges the writes if the account may write", async () => {
      const denied = service("new", { endpoints: [repository.deniedAddress] });
      repository.propose("ams", { services: [service("orders"), denied] });
      const before = await repository.served();
      await says(0, /not known: the cluster's admission policies/);
      const text = await says(1, /shop\/new: .*webhook denied/, ...repository.writerFlags);
      assertNotMatch(text, /not known|\+ shop\//);
      assertEquals(await repository.served(), before);
    });

    await step("diff runs the same dry run", async () => {
      const flags = [...repository.flags.slice(0, 2), "--owner", sourceOf("lis")];
      const diff = () => pinnace("diff", ...flags, repository.fileOf("lis"));
      const same = await diff();
      const gap = "warning: could not search Telemetry: no permission to list them\n";
      assertEquals([same.code, same.stderr], [0, gap], same.stdout);
      repository.propose("lis", { services: [service("till-0", { endpoints: ["127.0.9.7"] })] });
      const { code, stdout } = await diff();
      assertMatch(stdout, /- shop\/till-9 [^]*127\.0\.9\.7/);
      assertEquals(code, 1);
    });

    await step("a wrong namespace names the flag for it", async () => {
      const flags = repository.flags.slice(0, 3);
      await says(1, /no replica has published.*\n.*--receiver-namespace/, ...flags, "shop");
      await says(1, /cannot use resource "leases"\n.*--receiver-namespace/, ...flags, "private");
    });

    await step("another release is refused", async () => {
      const { metadata: { annotations } } = repository.api.list("leases")
        .find(({ metadata }) => metadata.name === "pinnace-enrolment");
      const profile = annotations["pinnace/record"];
      assert(!profile.includes(repository.receiver.running.folder), "no path is published");
      annotations["pinnace/record"] = profile.replace(`"${VERSION}"`, '"99.0.0"');
      await says(1, /^error: the receiver runs 99\.0\.0, and this command is /);
    });
  });
}

for (const kind of RECEIVERS) {
  fullTest(`check --files: an unchanged site fails if it is outvoted (${kind})`, async () => {
    await using repository = await Repository.open(kind, {
      merge: "endpoints",
      mergeSameName: true,
    });
    const pos = (site: string, port: string) =>
      service("pos", { ports: [port], endpoints: [`127.0.9.${site.charCodeAt(0)}`] });
    for (const site of ["ams", "fra", "lis"]) {
      await repository.addSite(site, [pos(site, "80/HTTP")]);
    }
    assertEquals(await repository.merge(), []);
    const failing = async () =>
      (await repository.preview()).sites.filter(({ result }) => result === "fails")
        .map(({ name }) => name);
    repository.propose("fra", { services: [pos("fra", "81/HTTP")] });
    assertEquals(await failing(), ["fra"]);
    repository.propose("ams", { services: [pos("ams", "81/HTTP")] });
    assertEquals([await failing(), await repository.merge(["lis"])], [["lis"], ["lis"]]);
  });
}

for (const kind of RECEIVERS) {
  const changesOf = async (repository: Repository) =>
    (await repository.preview()).sites.flatMap(({ name: site, result, services }) =>
      result === "fails" ? `${site} fails` : services.map(({ name }) => `${site} ${name}`)
    );

  fullTest(`check --files: a tunnelled site keeps its name, with IPv6 (${kind})`, async () => {
    await using repository = await Repository.open(kind);
    const own = service("orders", { endpoints: ["2001:db8::1"] });
    await repository.addSite("ams", [own]);
    await repository.addSite("lis", [service("till", { endpoints: ["::1"] })], { tunnel: true });
    assertEquals(await repository.merge(), []);
    repository.propose("ams", { services: [own, service("till", { hosts: ["a.example"] })] });
    assertEquals(await changesOf(repository), ["ams fails"]);
    assertEquals(await repository.merge(["ams"]), ["ams"]);
    assertEquals(await changesOf(repository), ["ams fails"]);

    repository.propose("ams", { services: [own] });
    repository.propose("lis", { services: [service("till", { endpoints: ["[::1]:8080"] })] });
    assertEquals(await changesOf(repository), ["lis shop/till"]);
    const { stdout } = await repository.check();
    assertMatch(stdout, /~ shop\/till +endpoints: - ::1, \+ \[::1\]:8080\n(?! +~)/);
  });

  fullTest(`check --files: a withdrawn endpoint is no change (${kind})`, async () => {
    await using repository = await Repository.open(kind, { merge: "endpoints" });
    using backend = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const healthCheck = { tcp: true, port: backend.addr.port, interval: "1s", unhealthyAfter: 1 };
    const checked = (...endpoints: string[]) => service("orders", { endpoints, healthCheck });
    const dead = service("dead", { healthCheck });
    // A problem in a report names only five addresses.
    const failing = [1, 2, 4, 5, 6, 7, 8].map((last) => `127.0.9.${last}`);
    const orders = checked("127.0.0.1", ...failing);
    await repository.addSite("ams", [orders, dead]);
    await until("the site reports its dead backends", async () => {
      const { stdout } = await repository.checkout.fleet("-o", "json");
      return JSON.parse(stdout).sites[0]?.report?.counts.unhealthyEndpoints === 8;
    }, { every: 300 });
    assertEquals(await repository.merge(), []);
    repository.propose("ams", { services: [orders, dead, service("mail")] });
    assertEquals(await changesOf(repository), ["ams shop/mail"]);
    if (kind === "replicas") {
      repository.reset();
      const flags = [...repository.flags.slice(0, 2), "--owner", sourceOf("ams")];
      const { code, stdout } = await pinnace("diff", ...flags, repository.fileOf("ams"));
      assertEquals(code, 0, stdout);
    }
    repository.propose("ams", { services: [checked("127.0.0.1", "127.0.9.1", "127.0.9.3"), dead] });
    const { stdout } = await repository.check();
    assertEquals(stdout.match(/127\.0\.9\.\d/g), ["127.0.9.3"]);
  });

  fullTest(`check --files: an ignored drain fails it, and both waits (${kind})`, async () => {
    await using repository = await Repository.open(kind);
    using backend = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const healthCheck = { tcp: true, port: backend.addr.port, interval: "1s", unhealthyAfter: 1 };
    const at = (address: string, version: string, drain = false) => ({
      ...{ address, labels: { version } },
      ...(drain && { drain }),
    });
    const subsets = { blue: { version: "blue" }, green: { version: "green" } };
    const orders = (blue: number, drain: boolean) =>
      service("orders", {
        ...{ subsets, split: { blue, green: 100 - blue } },
        endpoints: [at("127.0.9.1", "blue", drain), at("127.0.9.2", "green")],
      });
    // Only the first endpoint passes its check.
    const stock = (drain: boolean) =>
      service("stock", {
        healthCheck,
        endpoints: [at("127.0.0.1", "a", drain), at("127.0.9.3", "a")],
      });
    await repository.addSite("ams", [orders(50, false), stock(false)]);
    await until("the site reports its dead backend", async () => {
      const { stdout } = await repository.checkout.fleet("-o", "json");
      return JSON.parse(stdout).sites[0]?.report?.counts.unhealthyEndpoints === 1;
    }, { every: 300 });
    const edge = repository.edgeOf("ams");
    const { config, store } = edge.running;
    const cases = [
      [[orders(50, true), stock(false)], /shop\/orders: all endpoints of subset blue[^]*weight/],
      [[orders(50, false), stock(true)], /shop\/stock: too few other endpoints are healthy/],
      [[orders(0, true), stock(false)], undefined],
    ] as const;
    for (const [services, cause] of cases) {
      repository.propose("ams", { services });
      const { code, stdout } = await repository.check();
      assertEquals(code, cause ? 1 : 0, stdout);
      await edge.writeFile("pinnace.yaml", Deno.readTextFileSync(repository.fileOf("ams")));
      if (cause === undefined) return void await repository.checkout.confirmed();
      assertMatch(stdout, cause);
      await repository.checkout.lacks("ams", "current", cause);
      const flags = ["--timeout", "0", "--config", config, "--store", store];
      const waited = await pinnace("status", "--wait", ...flags);
      assertEquals(waited.code, 1);
      assertMatch(waited.stderr, cause);
      assertMatch((await pinnace("fleet", "ams", ...repository.flags)).stdout, cause);
    }
  });

  fullTest(`check --files: fleet then has each command for a held removal (${kind})`, async () => {
    await using repository = await Repository.open(kind);
    await repository.addSite("lis", MANY);
    assertEquals(await repository.merge(), []);
    const edge = repository.edgeOf("lis");
    await edge.write({ services: MANY.slice(0, 2) });
    const printed = (command: RegExp) =>
      until(`fleet prints ${command}`, async () => {
        const { stdout } = await pinnace("fleet", "lis", ...repository.flags);
        assertMatch(stdout, command);
        return command.exec(stdout)![1];
      }, { every: 300 });
    const run = async (command: string, { running }: typeof edge) => {
      const flags = command.includes("--config") ? [] : ["--config", running.config];
      const result = await pinnace(...command.split(" "), ...flags, "--store", running.store);
      assertEquals(result.code, 0, result.stderr);
    };
    await run(await printed(/first run `pinnace (snapshots confirm \w+)` on each machine/), edge);
    if (kind === "single") {
      await run(
        await printed(/: pinnace (snapshots confirm \w+ --config .*)$/m),
        repository.receiver,
      );
    } else {
      const id = await printed(
        /: kubectl annotate .*confirm=(\w+) --kubeconfig \S+ --context test$/m,
      );
      await run(`snapshots confirm ${id}`, repository.receiver);
    }
    await until("the removal has arrived", async () => (await repository.served()).size === 2);
  });

  fullTest(`check --files: each edge of an HA pair gets its turn (${kind})`, async () => {
    const from = [{ source: sourceOf("fra-*"), site: "fra", namespaces: ["shop"] }];
    await using repository = await Repository.open(kind, { from });
    const orders = service("orders");
    await repository.addSite("fra-1", [orders]);
    assertEquals(await repository.merge(), []);
    await repository.addSite("fra-2", [orders]);
    await until("the standby is listed", async () => (await repository.preview()).ok);
    assertEquals(await changesOf(repository), []);

    const both = { services: [orders, service("mail")] };
    for (const edge of ["fra-1", "fra-2"]) repository.propose(edge, both);
    assertEquals(await changesOf(repository), ["fra-1 shop/mail", "fra-2 shop/mail"]);
    repository.propose("fra-2", { services: [orders, service("till")] });
    assertEquals(await changesOf(repository), ["fra-1 shop/mail", "fra-2 shop/till"]);
    assertMatch((await repository.check()).stdout, /not known: whether this edge is the one/);
    repository.propose("fra-2", { services: [orders, service("till", { namespace: "lab" })] });
    assertEquals(await changesOf(repository), ["fra-2 fails", "fra-1 shop/mail"]);

    await repository.removeSite("fra-2");
    await until(
      "an edge that has left needs no folder",
      async () => (await repository.preview()).ok,
    );
  });
}

fullTest("check --files: a share waits for someone else's route", async () => {
  await using repository = await Repository.open("replicas");
  const host = "stock.shop.svc.cluster.local";
  repository.create("/apis/networking.istio.io/v1/namespaces/shop/virtualservices", "entrance", {
    hosts: ["shop.example.org"],
    gateways: ["public"],
    http: [{ route: [{ destination: { host } }] }],
  });
  await repository.addSite("fra", [service("stock", { toCluster: 0 })]);
  assertEquals(await repository.merge(), []);
  repository.propose("fra", { services: [service("stock", { toCluster: 20 })] });
  const { code, stdout } = await repository.check();
  assertMatch(stdout, /:\d+: ServiceEntry shop\/stock: `toCluster` waits at 0, .* shop\/entrance/);
  assertEquals([code, await repository.merge(["fra"])], [1, ["fra"]]);
});

fullTest("check --files: the printed grant of a kind ends the refusal", async () => {
  const previewWith = async (grants: object) => {
    const from = [{ source: sourceOf("*"), ...grants }];
    await using repository = await Repository.open("single", { from });
    await repository.addSite("ams", [service("mail")]);
    assertEquals(await repository.merge(), []);
    repository.propose("ams", { services: [service("mail", { timeout: "1s" })] });
    return await repository.check();
  };
  const refused = await previewWith({ kinds: ["ServiceEntry"] });
  assertEquals(refused.code, 1);
  const granted = await previewWith(load(/`(kinds: .*?)`/.exec(refused.stdout)[1]));
  assertMatch(granted.stdout, /~ shop\/mail +timeout: unset → 1s/);
  assertEquals(granted.code, 0);
});

Deno.test("check --files: rejects flags that do not go together", async () => {
  const cases = [
    [["--site", "ams", "a.yaml"], "--site needs --files"],
    [["-o", "markdown", "a.yaml"], "--format markdown needs --files"],
    [["--files", "sites", "a.yaml"], "--files takes the place of a configuration"],
    [["--files", ""], "--files must not be empty"],
    [["--files", "sites", "--context", "a", "--admin", "127.0.0.1:2"], "cannot be used with"],
  ] as const;
  for (const [args, message] of cases) {
    const { code, stderr } = await pinnace("check", ...args);
    assertStringIncludes(stderr, message);
    assertEquals(code, 2);
  }
});

Deno.test("check --files: the committed schema is current", async () => {
  assertEquals(await Deno.readTextFile("docs/api/preview.schema.json"), previewJsonSchema());
});
