/**
 * Previews random pull requests, merges them, and compares the verdict and the changes with what has
 * happened. `PREVIEW_SEEDS=1,2,3` tries other seeds.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { seeded } from "../../../chaos/random.mjs";
import { fullTest, scaled } from "../../../scale.ts";
import { RECEIVERS, Repository } from "./repository.ts";

const SEEDS = (Deno.env.get("PREVIEW_SEEDS") ?? "1").split(",").map(Number);
const REQUESTS = scaled(16, 5);

/** The last has a tunnel. */
const SITES = ["ams", "fra", "lis"];

type Files = Record<string, Record<string, unknown>[]>;

class Author {
  files: Files;
  #count = 10;

  constructor(readonly random: ReturnType<typeof seeded>, readonly patroniPort: number) {
    this.files = {
      ams: [this.#service("orders"), this.#shared(), this.#database("ams-db")],
      fra: [this.#service("stock", { toCluster: 0 }), this.#shared()],
      lis: [this.#service("till"), this.#service("mail", { ports: ["25/TCP"] })],
    };
  }

  /** Makes one or two edits, and returns the sites that they change. */
  edit(): string[] {
    const before = this.files;
    this.files = structuredClone(before);
    for (let edits = this.#pick([1, 2]); edits > 0; edits--) this.#editOnce();
    return SITES.filter((site) =>
      JSON.stringify(before[site]) !== JSON.stringify(this.files[site])
    );
  }

  #editOnce(): void {
    const own = this.files[this.#pick(SITES)];
    const other = this.#pick(Object.values(this.files).filter((one) => one !== own));
    const add = (to, service) => to.some(({ name }) => name === service.name) || to.push(service);
    const name = `new-${++this.#count}`;
    const some = this.#pick(own);
    const plain = this.#pick(own.filter((one) => one.name !== "pos" && !one.healthCheck));
    const take = (service) => own.length > 1 && own.splice(own.indexOf(service), 1);
    this.#pick([
      () =>
        add(own, this.#service(name, this.#pick([{}, { timeout: "5s" }, { ports: ["25/TCP"] }]))),
      () => add(own, this.#shared()),
      () => add(own, this.#database(name)),
      () => take(some),
      () => plain && take(plain) && add(other, plain),
      () => some.healthCheck || (some.endpoints = [this.#address()]),
      () => some.healthCheck || some.endpoints.push(this.#address()),
      () => plain?.ports[0] === "80/HTTP" && (plain.toCluster = this.#pick([0, 20, undefined])),
      () => plain && add(other, this.#service(plain.name, { hosts: [`${name}.example`] })),
      () => add(own, this.#service(name, { namespace: "lab" })),
      () => own.filter((one) => one.name === "pos").forEach((one) => one.ports = ["81/HTTP"]),
    ])();
  }

  #service(name: string, more = {}) {
    return { name, ports: ["80/HTTP"], endpoints: [this.#address()], ...more };
  }

  #shared() {
    return this.#service("pos");
  }

  /** Only the first endpoint answers its check. */
  #database(name: string) {
    const healthCheck = { http: "/primary", port: this.patroniPort, primary: true, interval: "1s" };
    const endpoints = ["127.0.0.1", this.#address()];
    return this.#service(name, { ports: ["5432/TCP"], endpoints, healthCheck });
  }

  #address(): string {
    return `127.0.9.${++this.#count}`;
  }

  #pick<T>(all: readonly T[]): T {
    return all[this.random.below(all.length)];
  }
}

/** Returns whether the request has passed. */
async function previewAndMerge(repository: Repository, files: Files, changed: string[]) {
  const known = SITES.map((site) => Deno.readTextFileSync(repository.fileOf(site))).join();
  for (const site of changed) repository.propose(site, { services: files[site] });
  const before = await repository.served();
  const report = await repository.preview();
  const context = `${JSON.stringify(files)}\n${JSON.stringify(report, null, 1)}`;
  assertEquals(await repository.served(), before, "the preview changes nothing");
  // A move in one step fails for the gap between two fetches, which leaves nothing blocked.
  const failing = report.sites.filter(({ problems }) =>
    problems.some(({ code }) => code !== "move")
  )
    .map(({ name }) => name);
  const isMove = report.sites.some(({ problems }) => problems.some(({ code }) => code === "move"));
  const blocked = await repository.merge(failing);
  assertEquals(report.ok, blocked.length === 0 && !isMove, `blocked: ${blocked}\n${context}`);
  // Of two sites that want one name at once, either may get it.
  if (failing.length > 0 && changed.length > 1) return false;
  assertEquals(failing, blocked, context);

  const after = await repository.served();
  const happened = [...new Set([...before.keys(), ...after.keys()])]
    .filter((key) => before.get(key) !== after.get(key));
  const predicted = report.sites.flatMap(({ services }) => services.flatMap((one) => one.objects))
    .flatMap(({ kind, added, changed, removed }) =>
      [...added, ...changed, ...removed].map(({ name }) => `${kind} ${name}`)
    );
  assertEquals([...new Set(predicted)].sort(), happened.sort(), context);
  for (const site of report.sites.filter(({ result }) => result === "changes")) {
    const addresses = files[site.name].flatMap(({ endpoints }) => endpoints as string[]);
    for (const address of addresses.filter((one) => !known.includes(one))) {
      assertStringIncludes(JSON.stringify(site.services), address, context);
    }
  }
  return failing.length === 0;
}

for (const kind of RECEIVERS) {
  for (const seed of SEEDS) {
    fullTest(`check --files: foretells random pull requests (${kind}, seed ${seed})`, async () => {
      await using patroni = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen() {} },
        () => new Response(),
      );
      const merge = { merge: "endpoints", mergeSameName: true };
      await using repository = await Repository.open(kind, merge);
      const author = new Author(seeded(seed), patroni.addr.port);
      for (const site of SITES) {
        await repository.addSite(site, author.files[site], site === "lis" ? { tunnel: true } : {});
      }
      const blocked = await repository.merge();
      assertEquals(blocked, [], (await repository.check()).stdout);
      for (let request = 0; request < REQUESTS; request++) {
        const accepted = author.files;
        const changed = author.edit();
        if (await previewAndMerge(repository, author.files, changed)) continue;
        author.files = accepted;
        await previewAndMerge(repository, accepted, changed);
      }
    });
  }
}
