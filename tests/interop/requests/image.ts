/**
 * Builds `packaging/Containerfile` with the README's commands. There is no network, so the base
 * images are local, `docker` is Buildah, and a push writes an archive.
 *
 * @module
 */
import { globSync } from "node:fs";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { ROOT } from "../../../scripts/script.ts";
import { unpacked } from "../lib/debian.ts";
import { BUILDAH } from "../lib/node_peers.ts";
import { run } from "../lib/run_command.ts";
import { documented, REGISTRY } from "./manual.ts";
import { COMMANDS, execute, HOME, shell, write, writeScript } from "./programs.ts";

export const PAUSE_IMAGE = `${REGISTRY}/pause:1`;

const BASE = `${HOME}/base`;

const BASE_FILE = `FROM scratch
COPY . /
ENV PATH=/usr/local/bin:/usr/bin:/bin
CMD ["/bin/sleep", "inf"]`;

const DOCKER = `export STORAGE_DRIVER=overlay
case $1 in
  build) shift; exec buildah build --pull-never --format=docker --isolation=chroot \\
    --build-arg=BASE=localhost/base --build-arg=BUILDER=localhost/builder "$@" ;;
  push) exec buildah push "$2" "docker-archive:${HOME}/image-$$.tar:$2" ;;
  *) exit 2 ;;
esac`;

/** Returns the archives of Pinnace's image and of the pause image. */
export async function buildImages(): Promise<string[]> {
  await installDocker();
  await add(unpacked(BUILDAH, "/bin/busybox"), "/bin/sleep");
  await buildBase(PAUSE_IMAGE);
  await execute("docker", "push", PAUSE_IMAGE);
  await addLibraries();
  await buildBase("base");
  await addBuildTools();
  await buildBase("builder");
  for (const start of ["docker build", "docker push"]) {
    await execute("env", `--chdir=${ROOT}`, "sh", "-c", documented(start));
  }
  return globSync(`${HOME}/image-*.tar`);
}

async function installDocker(): Promise<void> {
  await write("/etc/containers/policy.json", { default: [{ type: "insecureAcceptAnything" }] });
  // For a RUN, Buildah starts itself without LD_LIBRARY_PATH. The change to /etc stays in memory.
  await execute("ldconfig", "-X", ...globSync(unpacked(BUILDAH, "/{usr/lib,lib}/*-linux-gnu")));
  await writeScript(`${COMMANDS}/docker`, DOCKER);
}

/** Adds what distroless has. */
async function addLibraries(): Promise<void> {
  const listing = await execute("ldd", Deno.execPath());
  // The image has no ld.so.conf, so a library from a folder such as /opt must go to a default one.
  for (const [, name, path] of listing.matchAll(/(?:(\S+) => )?(\/\S+)/g)) {
    await add(path!, name === undefined ? path : `/lib/${name}`);
  }
  await write(`${BASE}/etc/passwd`, "nonroot:x:65532:65532::/home/nonroot:/sbin/nologin");
}

/** Adds what Deno's image has, and the packages that the build would download. */
async function addBuildTools(): Promise<void> {
  await add(Deno.execPath(), "/usr/bin/deno");
  await add("/bin/sh");
  await add("/usr/share/doc/dash/copyright");
  await write(`${BASE}/etc/passwd`, "root:x:0:0::/root:/bin/sh");
  const { denoDir } = JSON.parse(await run(Deno.execPath(), "info", "--json"));
  await shell(`mkdir -p ${BASE}/tmp ${BASE}/root/.cache/deno`);
  await execute("cp", "-r", `${denoDir}/npm`, `${denoDir}/dl`, `${BASE}/root/.cache/deno`);
}

function add(source: string, path = source): Promise<void> {
  return cp(source, join(BASE, path), { dereference: true });
}

async function buildBase(tag: string): Promise<void> {
  await execute("chmod", "-R", "a+rX", BASE);
  await execute(
    "docker",
    "build",
    "-t",
    tag,
    "-f",
    await write(`${HOME}/Basefile`, BASE_FILE),
    BASE,
  );
}
