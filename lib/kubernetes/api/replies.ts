/** Reads the replies of one API server, and limits the size of each reply and of all open ones. */
import { limitJson, parseJson } from "../../base/util/bounded_json.ts";
import { errorMessage } from "../../base/util/error_message.ts";
import { BodyBudget } from "../../core/net/http/body_budget.ts";
import { ReplyError } from "./errors.ts";
import type { Shape } from "./reply_shapes.ts";
import { CHECK_SERVER } from "./route.ts";

/** The longest reply or watch event, in UTF-16 code units. The server stores at most 3 MiB. */
const MAX_REPLY = 32 * 1024 * 1024;

/** Each method throws a {@link ReplyError} for a reply that cannot be used. */
export class Replies {
  readonly #bodies = new BodyBudget();

  constructor(private readonly server: string) {}

  async read(body: AsyncIterable<string>): Promise<string> {
    try {
      return await this.#bodies.read(limitJson(body), MAX_REPLY);
    } catch (error) {
      throw error instanceof RangeError ? this.#tooLarge(error.message) : error;
    }
  }

  /** Yields the complete lines that are not empty. */
  async *lines(body: AsyncIterable<string>): AsyncGenerator<string, void, void> {
    let line = "";
    try {
      for await (const piece of body) {
        for (const [index, part] of piece.split("\n").entries()) {
          if (index > 0 && line !== "") {
            yield line;
            this.#bodies.release(line);
            line = "";
          }
          line = this.#bodies.append(line, part, MAX_REPLY);
        }
      }
    } catch (error) {
      throw error instanceof RangeError ? this.#tooLarge(error.message) : error;
    } finally {
      this.#bodies.release(line);
    }
  }

  parse<T>(text: string, shape: Shape): T {
    let value: unknown;
    try {
      value = parseJson(text);
    } catch (error) {
      if (error instanceof RangeError) throw this.#tooLarge(error.message);
      throw this.malformed(errorMessage(error));
    }
    const path = shape(value);
    if (path === undefined) return value as T;
    if (path.length === 0) throw this.malformed("the response is not a JSON object");
    throw this.malformed(`the response has no valid ${path.join(".")}`);
  }

  malformed(reason: string): ReplyError {
    return new ReplyError(this.server, "malformed", { reason, remedy: CHECK_SERVER });
  }

  #tooLarge(reason: string): ReplyError {
    return new ReplyError(this.server, "tooLarge", { reason });
  }
}
