/**
 * Runs Deno for Windows under Wine. It needs Wine 10, and Debian 12 has Wine 8. So the packages of
 * Debian 13 are laid over `/usr`, in namespaces that end with the command. That needs root.
 *
 * @module
 */
import { join } from "node:path";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { unpackDebian } from "../interop/lib/debian.ts";
import { step } from "../interop/lib/installs.ts";
import { fetchOnce, foreignDeno, sourceOptions } from "./downloads.ts";

const RELEASE = "trixie";

/** Wine, and those of its libraries that a program without windows needs. */
const PACKAGES = [
  ...["wine", "wine64", "libwine"],
  ...["libc6", "libgcc-s1", "liblzma5", "libunwind8", "libz-mingw-w64"],
];

/** With a process namespace, Wine's background processes end too, and release the pipes. */
const NAMESPACES = ["--net", "--mount", "--pid", "--mount-proc", "--kill-child"];

/** Takes Wine's `/usr` and a Windows command. The server saves the registry when it is stopped. */
const SESSION = `set -e
export PATH="$PATH:/usr/sbin:/usr/lib/wine"
ip link set lo up
mount -t overlay overlay -o "lowerdir=$1:/usr" /usr
shift
wineserver --persistent
wine64 wineboot
wine64 "$@"
wineserver --kill
wineserver --wait`;

/** In bytes. */
const DOS_HEADER_SIZE = 64;

/** The longest that a command may run, in seconds. */
const TIMEOUT = 900;

/** A Windows installation with `C:\deno.exe`. Disposing it removes its files. */
export class Wine implements AsyncDisposable {
  readonly #root: string;
  readonly #prefix: TempFolder;

  private constructor(root: string, prefix: TempFolder) {
    this.#root = root;
    this.#prefix = prefix;
  }

  /** `mirror` is the address of a mirror of Debian. */
  static async create(mirror: string): Promise<Wine> {
    const deno = await foreignDeno("@deno/win32-x64", "deno.exe");
    const root = await fetchOnce("wine", [RELEASE, PACKAGES], async (path) => {
      await using folder = await TempFolder.create();
      await unpackDebian(PACKAGES, path, await sourceOptions(folder.path, mirror, RELEASE));
      await addZlib(path);
    });
    const wine = new Wine(root, await TempFolder.create());
    await Deno.mkdir(wine.onDriveC("."));
    await Deno.copyFile(deno, wine.onDriveC("deno.exe"));
    return wine;
  }

  /** Returns this machine's path for a path on the drive `C:`. */
  onDriveC(path: string): string {
    return join(this.#prefix.path, "drive_c", path);
  }

  /** Runs Deno, and returns its standard output. Throws if it fails. */
  deno(args: readonly string[]): Promise<string> {
    const environment = [
      `PATH=${Deno.env.get("PATH")}`,
      `HOME=${this.#prefix.path}`,
      `WINEPREFIX=${this.#prefix.path}`,
      "WINEDEBUG=-all",
      // Otherwise Wine offers to download .NET and a browser.
      "WINEDLLOVERRIDES=mscoree,mshtml=",
      "LANG=C.UTF-8",
      "NO_COLOR=1",
      "DENO_NO_UPDATE_CHECK=1",
    ];
    return step(this.onDriveC("."), "env", [
      ...["--ignore-environment", ...environment],
      ...["timeout", "--foreground", "--signal=KILL", String(TIMEOUT), "unshare", ...NAMESPACES],
      ...["sh", "-c", SESSION, "sh", join(this.#root, "usr"), "C:\\deno.exe", ...args],
    ]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#prefix[Symbol.asyncDispose]();
  }
}

/** Debian leaves this to an install script. Wine knows its own libraries by a mark in the header. */
async function addZlib(root: string): Promise<void> {
  const library = await Deno.readFile(join(root, "usr/x86_64-w64-mingw32/lib/zlib1.dll"));
  library.set(new TextEncoder().encode("Wine builtin DLL".padEnd(32, "\0")), DOS_HEADER_SIZE);
  const folder = join(root, "usr/lib/x86_64-linux-gnu/wine/x86_64-windows");
  await Deno.writeFile(join(folder, "zlib1.dll"), library);
}
