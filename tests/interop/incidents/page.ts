/** Reads the commands and the quoted answers of docs/incidents.md. */
import { assert } from "@std/assert";
import { unwrapped } from "../../app/cli/admin/pasting.ts";
import { blocks, section } from "../lib/guide.ts";

const PAGE = new URL("../../../docs/incidents.md", import.meta.url);

/** One section of the page. It records which of its answers a test has seen. */
export class Incident {
  readonly #answers: readonly string[];
  readonly #unseen: Set<string>;

  private constructor(readonly title: string, readonly text: string) {
    const firstCells = [...text.matchAll(/^\| ([^|]+)\|/gm)].map(([, cell]) => cell!);
    this.#answers = [...firstCells.join().matchAll(/`([^`]+)`/g)].map(([, quote]) => quote!);
    this.#unseen = new Set(this.#answers);
  }

  /** Returns the answers that only a single receiver gives. */
  static async ofSingleReceiver(): Promise<Incident> {
    return new Incident("A single receiver", await section("single-receiver.md", "Incidents"));
  }

  /** Returns all sections by their titles. */
  static async readAll(): Promise<Map<string, Incident>> {
    const incidents = new Map<string, Incident>();
    for (const [, title] of (await Deno.readTextFile(PAGE)).matchAll(/^## (.+)$/gm)) {
      incidents.set(title!, new Incident(title!, await section("incidents.md", title!)));
    }
    return incidents;
  }

  /** The lines of all `sh` blocks, in order. */
  get commands(): string[] {
    return blocks(this.text, "sh").flatMap((block) => block.trimEnd().split("\n"));
  }

  get unseen(): string[] {
    return [...this.#unseen];
  }

  /** Returns a command that the text names outside a block. */
  inline(command: string): string {
    const text = this.text.replace(/\s+/g, " ");
    assert(text.includes(`\`${command}\``), `"${this.title}" lacks ${command}`);
    return command;
  }

  /** Throws unless the table quotes each answer, and the output has it. `…` stands for any text. */
  assertAnswers(output: string, answers: readonly string[]): void {
    for (const answer of answers) {
      assert(this.#answers.includes(answer), `"${this.title}" does not quote ${answer}`);
      const pattern = new RegExp(answer.split("…").map(RegExp.escape).join(".*"));
      assert(pattern.test(unwrapped(output)), `the output lacks ${answer}:\n${output}`);
    }
    for (const answer of answers) this.#unseen.delete(answer);
  }
}
