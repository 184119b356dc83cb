// Refuses the connections of Knex, and of the drivers pg, mysql and mysql2, to any database but the throwaway one. See `fence.rs`.
const { writeFileSync } = require("node:fs");
const { registerHooks } = require("node:module");
const { join } = require("node:path");

/**
 * @typedef {Partial<Record<"connectionString" | "uri" | "database" | "filename", string>>} Settings
 * @typedef {{ connectionSettings: Settings | string, dialect: string }} KnexClient
 */

/** @param {string | undefined} name */
function check(name = "") {
  if (name !== process.env.LOCKSTEP_CAPTURE_DATABASE && name !== ":memory:") {
    writeFileSync(join(__dirname, "refused"), `"${name}"`);
    throw new Error(`${name} is not Lockstep's throwaway database`);
  }
}

/** @param {KnexClient} client */
function databaseOfKnex({ connectionSettings, dialect }) {
  /** @type {Settings} */
  const settings = typeof connectionSettings === "string" ? { uri: connectionSettings } : connectionSettings;
  const url = settings.connectionString ?? settings.uri;
  const given = url ? /^[^/]*\/\/[^/]*\/([^?@]*)(\?|$)/.exec(url)?.[1] : settings.database || settings.filename;
  // Without a name, PostgreSQL's driver reads this variable.
  return given || (!url && dialect === "postgresql" && process.env.PGDATABASE) || "";
}

/**
 * Each has a module, the method of its class that connects, and the database of an instance. The class of mysql2 connects in its constructor.
 * @type {[{ test(path: string): boolean }, string, (instance: never) => string | undefined][]}
 */
const CLASSES = [
  [/\/knex\/lib\/dialects\/[^/]+\/index\.js$/, "acquireRawConnection", databaseOfKnex],
  [/\/pg\/lib\/(native\/)?client\.js$/, "_connect", (/** @type {Settings} */ client) => client.database],
  [/\/mysql\/lib\/Connection\.js$/, "connect", (/** @type {{ config: Settings }} */ { config }) => config.database],
  [/\/mysql2\/lib\/(base\/)?connection\.js$/, "constructor", (/** @type {{ config: Settings }} */ { config }) => config.database],
];

/** @param {NodeJS.Module} loaded @param {number} position */
function patch(loaded, position) {
  const [, method, databaseOf] = CLASSES[position];
  const connect = loaded.exports.prototype?.[method];
  if (!connect) {
    return;
  }
  if (method === "constructor") {
    loaded.exports = new Proxy(connect, {
      construct(target, parameters, subclass) {
        check(databaseOf(/** @type {never} */ (parameters[0])));
        return Reflect.construct(target, parameters, subclass);
      },
    });
  } else {
    /** @this {never} @param {unknown[]} parameters */
    loaded.exports.prototype[method] = function (...parameters) {
      check(databaseOf(this));
      return connect.apply(this, parameters);
    };
  }
  writeFileSync(join(__dirname, "installed"), "");
}

// Each of those modules patches itself in its last line. That also works under the loaders that compile TypeScript.
Object.assign(globalThis, { lockstepPatch: patch });
registerHooks({
  load(url, context, next) {
    const [loaded, position] = [next(url, context), CLASSES.findIndex(([module]) => module.test(url))];
    if (position < 0 || !loaded.source) {
      return loaded;
    }
    const source = typeof loaded.source === "string" ? loaded.source : new TextDecoder().decode(loaded.source);
    return { ...loaded, source: `${source}\n;globalThis.lockstepPatch(module, ${position});` };
  },
});
