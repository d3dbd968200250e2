/**
 * Structured logging. A {@link Logger} is always injected; there is no global logger. The methods
 * match those of `@std/log`, so its handlers or a replacement can be used.
 */
import {
  BaseHandler,
  type LevelName,
  Logger as StdLogger,
  LogLevels,
  type LogRecord,
} from "@std/log";
import type { LogLevel, LogSettings } from "../model/settings.ts";
import type { Fields } from "./fields.ts";
import { formatJson, formatText, type Line } from "./format.ts";
import { PRIORITIES } from "./journal.ts";
import type { LogSink } from "./stream_sink.ts";

export { type Fields, formatErrorChain as explain } from "./fields.ts";
export {
  type ByteWriter,
  type LogSink,
  StreamSink,
  type StreamSinkOptions,
} from "./stream_sink.ts";
export { STATE_CHANGES, suppressedField, Throttle, type ThrottleOptions } from "./throttle.ts";

const LEVELS: Readonly<Record<LogLevel, LevelName>> = {
  debug: "DEBUG",
  info: "INFO",
  warn: "WARN",
  error: "ERROR",
};

export interface LogOptions extends LogSettings {
  readonly sink: LogSink;
  /** Whether to colour text output. Enable this only for a terminal. Default: false. */
  readonly colours?: boolean;
  /** Whether to start each line with its priority for the journal. Default: false. */
  readonly priorities?: boolean;
}

/** The shared output of all loggers in a process, with one level and one format. */
export class Log {
  readonly #handler: LineHandler;
  readonly #loggers = new Map<string, StdLogger>();
  #hasConnections = false;

  constructor(options: LogOptions) {
    this.#handler = new LineHandler(options);
    this.configure(options);
  }

  /** Whether tunnelled connections are to be logged. */
  get hasConnections(): boolean {
    return this.#hasConnections;
  }

  /** Applies new settings to every logger immediately. */
  configure(settings: LogSettings): void {
    this.#handler.configure(settings);
    this.#hasConnections = settings.connections ?? false;
  }

  /**
   * Returns a logger for `category`, a dotted path from general to specific. Use a small, fixed set
   * of categories, and put variable data such as the peer in fields.
   */
  logger(category: string, fields: Fields = {}): Logger {
    return new Logger(this, category, fields);
  }

  /** Returns whether `level` is enabled. */
  enabled(level: LogLevel): boolean {
    return this.#handler.enabled(level);
  }

  /** Writes a line. Called by {@link Logger}. */
  write(level: LogLevel, category: string, message: string, fields: Fields): void {
    let logger = this.#loggers.get(category);
    if (logger === undefined) {
      logger = new StdLogger(category, "DEBUG", { handlers: [this.#handler] });
      this.#loggers.set(category, logger);
    }
    logger[level](message, fields);
  }

  /** Writes a line that a setting of its own has asked for, even below the minimum level. */
  writeAtAnyLevel(level: LogLevel, category: string, message: string, fields: Fields): void {
    const line = { time: new Date(), level, category, message, fields };
    this.#handler.log(this.#handler.formatLine(line));
  }
}

/** Logs messages under a category and adds its fields to every line. */
export class Logger {
  readonly category: string;
  readonly #log: Log;
  readonly #fields: Fields;

  /** Use {@link Log.logger} to create a logger. */
  constructor(log: Log, category: string, fields: Fields) {
    this.#log = log;
    this.category = category;
    this.#fields = fields;
  }

  /** Returns a logger for a subcategory, with additional fields. */
  child(category: string, fields: Fields = {}): Logger {
    return new Logger(this.#log, `${this.category}.${category}`, { ...this.#fields, ...fields });
  }

  /** Returns a logger for the same category with additional fields, such as the peer. */
  with(fields: Fields): Logger {
    return new Logger(this.#log, this.category, { ...this.#fields, ...fields });
  }

  /** Returns whether `level` is enabled. Check this before computing expensive fields. */
  enabled(level: LogLevel): boolean {
    return this.#log.enabled(level);
  }

  /** Logs detail that is useful only for troubleshooting. */
  debug(message: string, fields?: Fields): void {
    this.#emit("debug", message, fields);
  }

  /** Logs normal operation. */
  info(message: string, fields?: Fields): void {
    this.#emit("info", message, fields);
  }

  /** Logs a problem that needs attention but does not stop the process from working. */
  warn(message: string, fields?: Fields): void {
    this.#emit("warn", message, fields);
  }

  /** Logs a failure. */
  error(message: string, fields?: Fields): void {
    this.#emit("error", message, fields);
  }

  #emit(level: LogLevel, message: string, fields: Fields | undefined): void {
    if (!this.#log.enabled(level)) return;
    const all = fields === undefined ? this.#fields : { ...this.#fields, ...fields };
    this.#log.write(level, this.category, message, all);
  }
}

/** Formats records and passes them to the sink. */
class LineHandler extends BaseHandler {
  readonly #sink: LogSink;
  readonly #colours: boolean;
  readonly #priorities: boolean;
  #json = false;

  constructor(options: LogOptions) {
    super(LEVELS[options.level]);
    this.#sink = options.sink;
    this.#colours = options.colours ?? false;
    this.#priorities = options.priorities ?? false;
  }

  configure(settings: LogSettings): void {
    this.levelName = LEVELS[settings.level];
    this.#json = settings.format === "json";
  }

  enabled(level: LogLevel): boolean {
    return LEVEL_NUMBERS[level] >= this.level;
  }

  override format(record: LogRecord): string {
    return this.formatLine({
      time: record.datetime,
      level: record.levelName.toLowerCase() as LogLevel,
      category: record.loggerName,
      message: record.msg,
      fields: record.args[0] as Fields,
    });
  }

  formatLine(line: Line): string {
    const text = this.#json ? formatJson(line) : formatText(line, this.#colours);
    return this.#priorities ? PRIORITIES[line.level] + text : text;
  }

  override log(line: string): void {
    this.#sink(line);
  }
}

const LEVEL_NUMBERS: Readonly<Record<LogLevel, number>> = {
  debug: LogLevels.DEBUG,
  info: LogLevels.INFO,
  warn: LogLevels.WARN,
  error: LogLevels.ERROR,
};
