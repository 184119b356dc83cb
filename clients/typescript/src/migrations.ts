/** Reads a folder of migrations for an agent, which knows the layouts. */

import { readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { extname, join, sep } from "node:path";
import type { MigrationFile } from "./generated/lockstep/v1/MigrationFile.js";

/** One more than any layout has, so that the agent can name what lies deeper. */
const DEPTH_MAX = 3;

const TEXT_FILE = /(\.sql|\.toml|\.sql\.conf|_journal\.json)$/i;

/** By byte order mark. */
const ENCODINGS: Record<string, string> = { fffe: "UTF-16LE", feff: "UTF-16BE" };

export function readMigrations(folder: string): MigrationFile[] {
  return [...files(realpathSync(folder), [])];
}

function* files(root: string, parents: string[]): Generator<MigrationFile> {
  for (const name of readdirSync(join(root, ...parents)).filter((name) => !name.startsWith("."))) {
    const parts = [...parents, name];
    const path = join(root, ...parts);
    const target = realpathSync(path);
    const isFolder = statSync(target).isDirectory();
    // A pull request can add links, and an error may quote the file.
    if (!target.startsWith(root + sep) || (!isFolder && extname(target) !== extname(path))) {
      throw new TypeError(`${path} is a link that leads out of the folder, or to another kind of file`);
    }
    if (isFolder && parts.length < DEPTH_MAX) yield* files(root, parts);
    else yield { path: parts.join("/"), text: TEXT_FILE.test(name) ? text(path) : "" };
  }
}

/** With its line endings and byte order mark: the cluster keeps a hash of it. */
function text(path: string): string {
  const bytes = readFileSync(path);
  const encoding = ENCODINGS[bytes.toString("hex", 0, 2)] ?? "UTF-8";
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new TypeError(`${path} is not ${encoding} text; save it as UTF-8`);
  }
}
