// An operator finds a cluster with a blocked change, a backfill and a canary, and brings it to rest.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import axe from "axe-core";
import { chromium } from "playwright-core";

const { CHROMIUM, DASHBOARD, DATABASE, LOCKSTEP_PROGRAM, LOCKSTEP_SCREENSHOTS, LOCKSTEP_TOKEN, OLD_SESSION } = process.env;
const [EMAIL, ORDERS, INVOICES] = ["0001_users_email", "0002_order_totals", "0003_invoice_totals"];
const DESKTOP = { width: 1200, height: 1060 };
const PHONE = { width: 360, height: 740 };

const lockstep = (command) => execFileSync(LOCKSTEP_PROGRAM, command.split(" "));
const sql = (statement) => execFileSync("psql", [DATABASE, "-c", statement]);

const browser = await chromium.launch({ executablePath: CHROMIUM, args: ["--disable-quic", "--disable-gpu"] });
const context = await browser.newContext({ baseURL: DASHBOARD, viewport: DESKTOP, permissions: ["clipboard-read", "clipboard-write"] });
context.setDefaultTimeout(90_000);
const page = await context.newPage();
const problems = [];
page.on("pageerror", (error) => problems.push(error.message));
page.on("console", (message) => message.text().includes("Content Security Policy") && problems.push(message.text()));
page.on("request", (request) => request.url().startsWith(DASHBOARD) || problems.push(request.url()));

/** Waits until the page, by updating itself, shows this. */
const sees = (text, within = "main") => page.locator(within).getByText(text).first().waitFor();

/** The page fits a desktop in light and a phone in dark, and breaks no rule of accessibility on either. */
async function inspect(name) {
  await page.evaluate(axe.source);
  for (const [device, viewport, colorScheme] of [["-phone", PHONE, "dark"], ["", DESKTOP, "light"]]) {
    await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme });
    const { violations } = await page.evaluate(() => axe.run({ resultTypes: ["violations"] }));
    problems.push(...violations.map(({ help, nodes }) => `${name}${device}: ${help}: ${nodes[0].html}`));
    if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) problems.push(`${name}${device} is too wide`);
    if (LOCKSTEP_SCREENSHOTS) await page.screenshot({ path: `${LOCKSTEP_SCREENSHOTS}/dashboard-${name}${device}.png`, fullPage: viewport === PHONE });
  }
}

async function visit(path, name, text) {
  await page.goto(path);
  await sees(text);
  await inspect(name);
}

/** Opens the form of an action and sends it, with the keyboard alone. */
async function act(label, subject, picture) {
  await page.getByRole("link", { name: `${label} ${subject}`, exact: true }).first().press("Enter");
  await page.waitForURL("**/actions/**");
  if (picture) await inspect(picture);
  for (const field of await page.locator(".question").getByRole("textbox").all()) {
    await field.pressSequentially((await field.getAttribute("name")) === "reason" ? "agreed with the team" : subject);
  }
  await page.locator(".question button").press("Enter");
  await page.waitForURL((url) => !url.pathname.startsWith("/actions/"));
}

async function story() {
  await visit(`/changes/${EMAIL}`, "sign-in", "Sign in");
  await page.keyboard.type(`${LOCKSTEP_TOKEN}\n`);
  await sees("awaiting approval");
  await act("Approve", EMAIL, "approve");
  lockstep("release add shop 1.41");
  lockstep("release deployed shop 1.41");

  await page.goto("/");
  for (const text of ["1 change is blocked", "shop 1.41", "/web-2)", "Median of the others", /[0-9] rows\/s/]) await sees(text);
  await inspect("blocked");
  await page.getByRole("button", { name: /^Copy lockstep session evict/ }).click();
  await sees(/^Copied lockstep/, "#news");
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), `lockstep session evict ${OLD_SESSION} --reason ...`);

  // An update changes the numbers, and leaves elements, focus and open details alone.
  await page.goto(`/changes/${ORDERS}`);
  const summary = await page.locator("summary").first().elementHandle();
  await summary.press("Enter");
  const bar = await page.locator("#way progress").first().elementHandle();
  await page.waitForFunction(([bar, before]) => bar.value !== before, [bar, await bar.evaluate((bar) => bar.value)]);
  assert(await summary.evaluate((summary) => summary === document.activeElement && summary.parentElement.open));
  await inspect("change");
  await act("Pause", ORDERS);
  await sees("paused", "#title");
  await act("Resume", ORDERS);

  await visit("/history", "history", "Probe latency");
  assert.equal(await page.locator("figure", { hasText: /Rows written|waiting for locks|Probe latency/ }).locator("svg").count(), 3);
  await visit("/changes", "changes", "blocked");
  await visit("/nodes", "nodes", "shard-3");
  await visit("/clients", "clients", "shop 1.41");
  await act("Evict", OLD_SESSION);
  for (const change of [ORDERS, INVOICES]) {
    await page.goto("/");
    await act("Cancel", change, change === ORDERS && "cancel");
  }
  await page.goto(`/changes/${ORDERS}`);
  await sees("reverted", "#title");
  await act("Roll back", ORDERS);
  lockstep("release retire shop 1.41 --reason replaced");
  await visit("/", "calm", "Nothing is waiting");
  await visit("/audit", "audit", "agreed with the team");

  sql("CREATE INDEX by_hand ON users (name)");
  lockstep("node repair shard-3");
  await visit("/drift", "drift", "by_hand");
  await visit("/nodes/shard-3", "node", "drifted");
  sql("DROP INDEX by_hand");

  // A page that is out of date says so.
  await context.setOffline(true);
  await sees("The agent does not answer", "#stale");
  await context.setOffline(false);
  await page.locator("#stale:empty").waitFor({ state: "attached" });
  await page.getByRole("button", { name: "Sign out" }).click();
  await sees("Sign in");
}

try {
  await story();
  assert.deepEqual(problems, []);
} catch (error) {
  console.error(page.url(), await page.locator("body").innerText(), problems);
  throw error;
} finally {
  await browser.close();
}
