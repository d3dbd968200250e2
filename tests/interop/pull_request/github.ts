/**
 * Stands in for GitHub: it stores the comments of one pull request, and runs the shell steps of the
 * example workflow.
 *
 * @module
 */
import { load } from "js-yaml";
import { runInNewContext } from "node:vm";
import { shellWords } from "../../../lib/base/util/shell.ts";
import type { Machine } from "../recipes/machine.ts";

const WORKFLOW = new URL("../../../docs/examples/git/github.yml", import.meta.url);

const REPOSITORY = "example/shops";

const BOT = { login: "github-actions[bot]" };

export class GitHub implements AsyncDisposable {
  readonly comments = [
    { id: 1, user: BOT, body: "Another workflow's comment" },
    { id: 2, user: { login: "reviewer" }, body: "**Pinnace preview:** a quotation" },
  ];
  secret = "";
  readonly #machine: Machine;
  readonly #server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    (request) => this.#answer(request),
  );

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  /** Returns the name and the output of each step that fails. `from` is the branch's repository. */
  async run(event: "pull_request" | "push", from = REPOSITORY): Promise<Map<string, string>> {
    const context = {
      github: {
        ...{ event_name: event, repository: REPOSITORY, token: "a-token" },
        event: { number: 7, pull_request: { head: { repo: { full_name: from } } } },
      },
      secrets: { PINNACE_KUBECONFIG: from === REPOSITORY ? this.secret : "" },
      cancelled: () => false,
    };
    // The workflow's expressions are also valid in JavaScript.
    const evaluate = (text) => runInNewContext(text.replace(/^\$\{\{(.*)\}\}$/, "$1"), context);
    const runner = {
      GITHUB_API_URL: `http://127.0.0.1:${this.#server.addr.port}`,
      GITHUB_REPOSITORY: REPOSITORY,
      RUNNER_TEMP: await Deno.makeTempDir({ dir: this.#machine.folder.path }),
    };
    const failures = new Map();
    const { steps } = load(await Deno.readTextFile(WORKFLOW)).jobs.sites;
    for (const { name, run, if: condition = "true", env = {} } of steps) {
      // The machine has this checkout's `pinnace` already.
      if (run === undefined || name === "Install Pinnace" || !evaluate(condition)) continue;
      if (failures.size > 0 && !condition.includes("cancelled()")) continue;
      const own = Object.entries(env).map(([key, value]) => [key, evaluate(value)]);
      const variables = [...Object.entries(runner), ...own].map((pair) => pair.join("="));
      const command = shellWords(["env", ...variables, "bash", "-eo", "pipefail", "-c", run]);
      const { code, output } = await this.#machine.attempt(command);
      if (code !== 0) failures.set(name, output);
    }
    return failures;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.shutdown();
  }

  async #answer(request: Request): Promise<Response> {
    const path = new URL(request.url).pathname.replace(`/repos/${REPOSITORY}/issues`, "");
    const route = `${request.method} ${path}`;
    if (route === "GET /7/comments") return Response.json(this.comments);
    const { body } = await request.json();
    if (route === "POST /7/comments") {
      this.comments.push({ id: this.comments.length + 1, user: BOT, body });
      return Response.json({}, { status: 201 });
    }
    const edited = this.comments.find(({ id }) => route === `PATCH /comments/${id}`);
    if (edited === undefined) return Response.json({}, { status: 404 });
    edited.body = body;
    return Response.json(edited);
  }
}
