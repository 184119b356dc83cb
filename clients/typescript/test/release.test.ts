import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { Release, Tenants } from "lockstep-client";
import { Cluster } from "./cluster.js";

const cluster = new Cluster();
let token = "";
before(async () => {
  await cluster.start();
  token = (await cluster.run("token", "create", "--name", "pipeline", "--role", "operator")).token;
});
after(() => cluster.stop());

const release = (app: string) => new Release({ endpoints: cluster.endpoints, token, app, version: "1" });
const newFolder = () => mkdtempSync(join(cluster.directory, "migrations-"));

test("plans, submits and awaits a release", async () => {
  const [folder, notes] = [newFolder(), release("notes")];
  mkdirSync(join(folder, "0001_notes"));
  writeFileSync(join(folder, "0001_notes/up.sql"), "\ufeffCREATE TABLE notes (id integer PRIMARY KEY);\r\n");
  const plan = await notes.plan(folder);
  assert.deepEqual([plan.problems, plan.pendingFiles, plan.isRehearsed], [[], ["0001_notes"], true]);

  const change = await notes.submit(plan);
  await notes.wait(120_000);
  assert.deepEqual([await notes.check(), await notes.submit(plan)], [[], change]);
  await cluster.untilStatus(change, "settled");
  // The command line computes the same hash.
  await cluster.run("release", "prepare", "notes", "1", folder, "--yes");
  await notes.deployed();
  notes.close();
});

test("does not submit a plan with a problem", async () => {
  const [folder, wrong] = [newFolder(), release("wrong")];
  writeFileSync(join(folder, "0001_wrong.sql"), "\nALTER TABLE nothing ADD COLUMN a text;");
  const plan = await wrong.plan(folder);
  assert.deepEqual(
    plan.problems.map(({ file, line }) => [file, line]),
    [["0001_wrong.sql", 2]],
  );
  await assert.rejects(wrong.submit(plan), { reason: "PLAN_REFUSED" });
  wrong.close();
});

test("lets a file that cannot be planned run as written", async () => {
  const [folder, scratch] = [newFolder(), release("scratch")];
  writeFileSync(join(folder, "0001_scratch.sql"), "CREATE TEMPORARY VIEW scratch AS SELECT 1 AS id;");
  assert.equal((await scratch.plan(folder)).problems.length, 1);
  const plan = await scratch.plan(folder, { asWritten: true });
  assert.deepEqual([plan.problems, plan.decisions.map(({ code }) => code)], [[], ["as_written"]]);
  scratch.close();
});

test("refuses links that leave the folder", async () => {
  for (const target of ["../outside.sql", ".token"]) {
    const folder = newFolder();
    writeFileSync(join(folder, target), "secret");
    symlinkSync(target, join(folder, "0001_a.sql"));
    await assert.rejects(release("links").plan(folder), /is a link/);
  }
});

test("reads a folder from Windows", async () => {
  const folder = newFolder();
  writeFileSync(join(folder, "0001_wide.SQL"), "\ufeffCREATE TABLE wide (id integer PRIMARY KEY);", "utf16le");
  const plan = await release("windows").plan(folder);
  assert.deepEqual([plan.problems, plan.pendingFiles], [[], ["0001_wide"]]);
});

test("an existing tenant is not new, and a new one needs a template", async () => {
  const tenants = new Tenants({ endpoints: cluster.endpoints, token });
  assert.equal(await tenants.create("shard-1"), false);
  await assert.rejects(tenants.create("tenant_a"), { reason: "NOT_CREATED" });
  tenants.close();
});
