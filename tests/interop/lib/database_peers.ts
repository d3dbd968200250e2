/**
 * The real database servers, and their clients in Python.
 *
 * @module
 */
import type { InstalledPeer } from "./installs.ts";

/** A server needs its libraries and its other programs, so the whole environment is kept. */
function condaServer(binary: string, what: string, folder: string): InstalledPeer {
  return {
    binary,
    what,
    folder,
    tool: ["micromamba", "--version"],
    missing: "micromamba is not installed (https://mamba.readthedocs.io)",
    steps: [[
      ...["micromamba", "create", "--yes", "--quiet", "--prefix", "./env"],
      ...["--override-channels", "--channel", "conda-forge", "--file", "packages.txt"],
    ]],
    run: [`@/env/bin/${binary}`],
  };
}

export const POSTGRES: InstalledPeer = condaServer("postgres", "PostgreSQL", "peers/postgresql");

export const MYSQL: InstalledPeer = condaServer("mysqld", "MySQL", "peers/mysql");

export const DATABASE_PYTHON: InstalledPeer = {
  binary: "database-python",
  what: "Python with Patroni, psycopg and its pool, PyMySQL and redis-py",
  folder: "peers/database-python",
  tool: ["python3", "--version"],
  missing: "Python 3 is not installed",
  steps: [
    ["python3", "-m", "venv", "venv"],
    [
      ...["venv/bin/pip", "install", "--quiet", "--disable-pip-version-check"],
      "--requirement=requirements.txt",
    ],
  ],
  run: ["@/venv/bin/python"],
};
