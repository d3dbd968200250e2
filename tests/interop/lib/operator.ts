/**
 * Simulates an operator who edits an edge's files and makes mistakes.
 *
 * @module
 */
import type { Chance } from "../validation/chance.ts";
import type { Pinnace } from "./pinnace.ts";
import { pause } from "./wait.ts";

interface ServiceFile {
  path: string;
  readonly services: string[];
  typo: boolean;
}

const INCLUDE = ["core/", "shop/*.yaml"];

/** After each action, {@link Operator.intended} is the state that the mesh should converge to. */
export class Operator {
  /** Endpoint addresses by service name. */
  readonly intended = new Map<string, string>();
  readonly #files: ServiceFile[] = [];
  #counter = 0;

  constructor(
    private readonly edge: Pinnace,
    private readonly settings: Record<string, unknown>,
    private readonly chance: Chance,
  ) {
    for (const folder of ["core", "shop", "core", "shop"]) {
      Deno.mkdirSync(`${edge.folder}/${folder}`, { recursive: true });
      const services = [this.#create(), this.#create(), this.#create()];
      this.#files.push({
        path: `${edge.folder}/${folder}/${services[0]}.yaml`,
        services,
        typo: false,
      });
    }
  }

  readonly actions: Record<string, () => unknown> = {
    "add a service": () => this.#edit((file) => file.services.push(this.#create())),
    "change an endpoint": () =>
      this.#edit(({ services: [name] }) => name && this.intended.set(name, this.#address())),
    "remove a service": () => this.#edit(({ services }) => this.intended.delete(services.pop()!)),
    "mistype a key": () => this.#edit((file) => file.typo = true),
    "mistype include": () =>
      this.#include(this.chance.of([["croe/", INCLUDE[1]!], [INCLUDE[0]!, "shpo/*.yaml"]])),
    "rename a file": () => {
      const file = this.chance.of(this.#files);
      const from = file.path;
      Deno.renameSync(from, file.path = from.replace(/[^/]*$/, `f${++this.#counter}.yaml`));
    },
    "move a service": () =>
      this.#edit((from) =>
        this.#edit((to) => {
          to.services.push(...from.services.splice(0, 1));
          to.typo ||= this.chance.once(2);
        })
      ),
    "truncate a file": () => {
      const { path } = this.chance.of(this.#files);
      Deno.truncateSync(
        path,
        this.chance.of([0, Deno.readTextFileSync(path).lastIndexOf("[") + 1]),
      );
    },
    "rewrite a file slowly": async () => {
      const file = this.chance.of(this.#files);
      using handle = await Deno.create(file.path);
      for (const line of this.#lines(file)) {
        await handle.write(new TextEncoder().encode(line));
        await pause(250);
      }
    },
  };

  /** Corrects every mistake. */
  async repair(): Promise<void> {
    for (const file of this.#files) this.#save(Object.assign(file, { typo: false }));
    await this.#include(INCLUDE);
  }

  #include(include: string[]): Promise<void> {
    // An inline service lets the edge start even if all other files are broken.
    const services = [{ name: "main", ports: [80], endpoints: ["10.9.9.9"] }];
    this.intended.set("main", "10.9.9.9");
    return this.edge.write({ ...this.settings, include, services });
  }

  #edit(change: (file: ServiceFile) => unknown): void {
    const file = this.chance.of(this.#files);
    change(file);
    this.#save(file);
  }

  #save(file: ServiceFile): void {
    Deno.writeTextFileSync(`${file.path}.new`, this.#lines(file).join(""));
    Deno.renameSync(`${file.path}.new`, file.path);
  }

  #lines({ services, typo }: ServiceFile): string[] {
    return [
      services.length === 0 ? "services: []\n" : "services:\n",
      ...services.map((name) =>
        `  - { name: ${name}, ports: [80], endpoints: [${this.intended.get(name)}] }\n`
      ),
      ...typo ? ["sevrices: []\n"] : [],
    ];
  }

  #create(): string {
    const name = `s${++this.#counter}`;
    this.intended.set(name, this.#address());
    return name;
  }

  #address(): string {
    return `10.0.${++this.#counter >> 8}.${this.#counter & 255}`;
  }
}
