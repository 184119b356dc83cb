// Refuses Knex's connections to any database but the throwaway one. See `fence.rs`.
const { writeFileSync } = require("node:fs");
const { join } = require("node:path");

const DIALECT = /\/knex\/lib\/dialects\/[^/]+\/index\.js$/;

/**
 * @typedef {Partial<Record<"connectionString" | "uri" | "database" | "filename", string>>} Settings
 * @typedef {{ connectionSettings: Settings | string, dialect: string }} Client
 */

/** @param {Client} client */
function check({ connectionSettings, dialect }) {
  /** @type {Settings} */
  const settings = typeof connectionSettings === "string" ? { uri: connectionSettings } : connectionSettings;
  const url = settings.connectionString ?? settings.uri;
  const given = url ? /^[^/]*\/\/[^/]*\/([^?@]*)(\?|$)/.exec(url)?.[1] : settings.database || settings.filename;
  // Without a name, PostgreSQL's driver reads this variable.
  const name = given || (!url && dialect === "postgresql" && process.env.PGDATABASE) || "";
  if (name !== process.env.LOCKSTEP_CAPTURE_DATABASE && name !== ":memory:") {
    writeFileSync(join(__dirname, "refused"), `"${name}"`);
    throw new Error(`${name} is not Lockstep's throwaway database`);
  }
}

const load = require.extensions[".js"];
require.extensions[".js"] = (loaded, path) => {
  load(loaded, path);
  const client = DIALECT.test(path) ? loaded.exports.prototype : undefined;
  const connect = client?.acquireRawConnection;
  if (connect) {
    /** @this {Client} */
    client.acquireRawConnection = async function () {
      check(this);
      return connect.call(this);
    };
    writeFileSync(join(__dirname, "installed"), "");
  }
};
