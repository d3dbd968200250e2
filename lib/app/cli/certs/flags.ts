/** Subcommands and flags of `pinnace certs`. */
import { type Command, InvalidArgumentError, Option } from "commander";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { collect, formatOption } from "../flags.ts";
import type { CreateCaFlags, IssueFlags, RenewFlags } from "./certs.ts";
import { CA_DAYS, CA_FOLDER, CERTIFICATE_DAYS } from "./defaults.ts";

const MAX_DAYS = 36_500;

export function addCertsCommands(program: Command, exit: Exit): void {
  const certs = program.command("certs").helpCommand(false)
    .description("Create a CA, and issue, renew or show certificates");
  withExamples(
    certs,
    ["Create a CA in ca/", "certs ca"],
    ["Issue a receiver's certificate", "certs issue tls/receiver receiver.example.org --server"],
    ["Issue an edge's certificate", "certs issue tls/edge spiffe://example.org/edge/fra --client"],
  );

  withExamples(
    certs.command("ca").description("Create a CA: ca.crt and ca.key"),
    ["Create a CA in ca/", "certs ca"],
    ["Choose its folder, name and lifetime", "certs ca edge-ca --name 'Edge CA' --days 1825"],
  ).argument("[dir]", `Folder to write (default: ${CA_FOLDER})`, notEmpty)
    .option("--name <name>", "Common name (default: Pinnace CA, with a random suffix)")
    .addOption(daysOption(CA_DAYS))
    .action(async (folder: string | undefined, flags: CreateCaFlags) =>
      exit(await (await import("./certs.ts")).createCa(folder ?? CA_FOLDER, flags))
    );

  const issue = withExamples(
    certs.command("issue").description("Write a TLS folder: tls.crt, tls.key and ca.crt"),
    [
      "For a receiver, with every name that is dialled",
      "certs issue tls/receiver receiver.example.org 192.0.2.1 --server",
    ],
    ["For an edge", "certs issue tls/edge spiffe://example.org/edge/fra --client"],
    [
      "With an existing CA",
      "certs issue tls/edge fra.example.org --client --ca root.pem --ca-key root-key.pem",
    ],
  ).argument("<dir>", "Folder to write, or a folder from `init`", notEmpty)
    .argument("<name...>", "DNS names, IP addresses and at most one SPIFFE ID")
    .option("--server", "For a receiver or a listener")
    .option("--client", "For an edge or another client")
    .option("--force", "Replace the files in the folder, including the key");
  addCaOptions(issue).addOption(daysOption(CERTIFICATE_DAYS))
    .action(async (folder: string, names: string[], flags: IssueFlags) =>
      exit(await (await import("./certs.ts")).issue(folder, names, flags))
    );

  const renew = withExamples(
    certs.command("renew").description("Renew certificates, keeping their keys and names"),
    ["Renew two certificates", "certs renew receiver/tls fra/tls"],
    ["With a CA in another folder", "certs renew tls/edge --ca /secure/ca --days 90"],
  ).argument("<dir...>", "TLS folders, or folders from `init`", allNotEmpty);
  addCaOptions(renew).addOption(daysOption(`as before, at least ${CERTIFICATE_DAYS}`))
    .action(async (folders: string[], flags: RenewFlags) =>
      exit(await (await import("./certs.ts")).renew(folders, flags))
    );

  withExamples(
    certs.command("show").description("Show the names, usage and expiry of certificates"),
    ["Show a TLS folder, and check that its key matches", "certs show tls/edge"],
    ["Show one file as JSON", "certs show ca/ca.crt --format json"],
  ).argument("<file|dir...>", "PEM files or TLS folders", allNotEmpty)
    .addOption(formatOption("json"))
    .action(async (paths: string[], { format = "text" }: { format?: string }) =>
      exit(await (await import("./show.ts")).show(paths, format))
    );
}

/** Adds the flags that select the CA to sign with. */
export function addCaOptions(command: Command): Command {
  return command.option(
    "--ca <file|dir>",
    `CA certificate, or a folder with ca.crt and ca.key (default: ${CA_FOLDER})`,
    notEmpty,
  ).option("--ca-key <file>", "CA key (default: the .key file beside the certificate)", notEmpty);
}

/** An unset shell variable expands to "", which as a path would mean the current directory. */
export function notEmpty(text: string): string {
  if (text === "") throw new InvalidArgumentError("It must not be empty.");
  return text;
}

function allNotEmpty(text: string, before?: readonly string[]): string[] {
  return collect(notEmpty(text), before);
}

function daysOption(byDefault: number | string): Option {
  return new Option("--days <number>", `Lifetime in days (default: ${byDefault})`).argParser(
    (text) => {
      const days = /^\d+$/.test(text) ? Number(text) : 0;
      if (days >= 1 && days <= MAX_DAYS) return days;
      throw new InvalidArgumentError(`Use a whole number from 1 to ${MAX_DAYS}.`);
    },
  );
}
