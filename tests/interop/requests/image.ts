/**
 * Builds `packaging/Containerfile` without a network. A local base replaces distroless, and a script
 * that runs the bundle with the binary's flags replaces the binary.
 *
 * @module
 */
import { globSync } from "node:fs";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { VERSION } from "../../../lib/base/version.ts";
import { ENTRY, PERMISSIONS, V8_FLAGS } from "../../../scripts/compile.ts";
import { NOTICES } from "../../../scripts/notices.ts";
import { ROOT } from "../../../scripts/script.ts";
import { sharedBundle } from "../../program.ts";
import { unpacked } from "../lib/debian.ts";
import { BUILDAH } from "../lib/node_peers.ts";
import { execute, HOME, write } from "./programs.ts";

export const REPOSITORY = "images.test/pinnace";
export const PAUSE_IMAGE = "images.test/pause:1";

const BASE = `${HOME}/base`;
const CONTEXT = `${HOME}/context`;

const BASE_FILE = `FROM scratch
COPY . /
ENV PATH=/usr/local/bin:/bin DENO_NO_UPDATE_CHECK=1
CMD ["/bin/sleep", "inf"]`;

const FLAGS = ["--quiet", "--no-config", "--no-lock", "--no-prompt", V8_FLAGS, ...PERMISSIONS];

const LAUNCHER = `#!/bin/sh
exec /opt/deno run ${FLAGS.join(" ")} /opt/bundle/${ENTRY} "$@"`;

/** Returns the archives of Pinnace's image and of the pause image. */
export async function buildImages(): Promise<string[]> {
  await write("/etc/containers/policy.json", { default: [{ type: "insecureAcceptAnything" }] });
  const baseFile = await write(`${HOME}/Basefile`, BASE_FILE);
  for (const path of ["/bin/sh", "/bin/sleep"]) {
    await addToBase(unpacked(BUILDAH, "/bin/busybox"), path);
  }
  await build("pause", baseFile, BASE);

  await addRuntime();
  await build("base", baseFile, BASE);

  await writeContext();
  await build(
    "pinnace",
    join(ROOT, "packaging/Containerfile"),
    "--build-arg=BASE=localhost/base",
    CONTEXT,
  );
  return [await save("pause", PAUSE_IMAGE), await save("pinnace", `${REPOSITORY}:${VERSION}`)];
}

async function addRuntime(): Promise<void> {
  const libraries = (await execute("ldd", Deno.execPath())).match(/\/\S+/g)!;
  for (const library of libraries) await addToBase(library, library);
  await addToBase(Deno.execPath(), "/opt/deno");
  await addToBase(sharedBundle()!, "/opt/bundle");
  await write(`${BASE}/etc/passwd`, "nonroot:x:65532:65532::/home/nonroot:/sbin/nologin");
  await execute("chmod", "-R", "a+rX", BASE);
}

async function writeContext(): Promise<void> {
  await write(`${CONTEXT}/dist/pinnace`, LAUNCHER);
  await write(`${CONTEXT}/dist/${NOTICES}`, "This image is for tests only.");
  for (const path of ["LICENSE", "packaging/store"]) {
    await cp(join(ROOT, path), join(CONTEXT, path), { recursive: true });
  }
}

function addToBase(source: string, path: string): Promise<void> {
  return cp(source, join(BASE, path), { recursive: true, dereference: true });
}

async function build(tag: string, file: string, ...args: readonly string[]): Promise<void> {
  const flags = ["--pull-never", "--format=docker", "--isolation=chroot"];
  await buildah("build", ...flags, `--tag=${tag}`, `--file=${file}`, ...args);
}

async function save(tag: string, name: string): Promise<string> {
  const archive = `${HOME}/${tag}.tar`;
  await buildah("push", tag, `docker-archive:${archive}:${name}`);
  return archive;
}

function buildah(...args: readonly string[]): Promise<string> {
  const libraries = globSync(unpacked(BUILDAH, "/{usr/lib,lib}/*-linux-gnu")).join(":");
  return execute("env", `LD_LIBRARY_PATH=${libraries}`, "buildah", "--storage-driver=vfs", ...args);
}
