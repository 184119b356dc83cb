/** A release of an application, for the pipeline that deploys it. */

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Agents, RETRY_MS, services } from "./agents.js";
import { now } from "./clock.js";
import type { GetStartBlockersResponse__Output as Start } from "./generated/lockstep/v1/GetStartBlockersResponse.js";
import type { PlanUpgradeResponse__Output as Planned } from "./generated/lockstep/v1/PlanUpgradeResponse.js";
import type { ReleaseName } from "./generated/lockstep/v1/ReleaseName.js";
import type { ReleaseServiceClient } from "./generated/lockstep/v1/ReleaseService.js";
import type { SubmitPlanResponse__Output as Submitted } from "./generated/lockstep/v1/SubmitPlanResponse.js";
import type { Upgrade } from "./generated/lockstep/v1/Upgrade.js";
import type { UpgradeServiceClient } from "./generated/lockstep/v1/UpgradeService.js";
import { readMigrations } from "./migrations.js";
import { checkOptions } from "./options.js";
import { type Plan, planOf } from "./plan.js";

/** An agent gives up planning after 300 seconds. */
const PLANNING_MS = 310_000;
const CHECK_INTERVAL_MS = 250;

/** Which release, and where its cluster is. */
export interface ReleaseOptions {
  /** Agents, as `host:port`. */
  endpoints: readonly string[];
  /** With the role operator. */
  token: string;
  /** The application, e.g. `shop`. */
  app: string;
  /** Its version, e.g. `1.43`. */
  version: string;
  /** The certificate of the cluster's authority (PEM), for a token without a fingerprint. */
  caFile?: string;
}

/** Plans and submits a release's migrations. Failed calls reject with `CallError`. */
export class Release {
  readonly #upgrades: Agents<UpgradeServiceClient>;
  readonly #releases: Agents<ReleaseServiceClient>;
  readonly #name: ReleaseName;
  readonly #planned = new WeakMap<Plan, Upgrade>();

  constructor(options: ReleaseOptions) {
    checkOptions(options);
    this.#upgrades = new Agents(options, services.UpgradeService);
    this.#releases = new Agents(options, services.ReleaseService);
    this.#name = { app: options.app, version: options.version };
  }

  /**
   * Has an agent plan the files that the cluster does not have yet. Changes nothing.
   *
   * With `asWritten`, a file that cannot be planned runs as it is written, which is the decision `as_written`.
   */
  async plan(folder: string, { rehearse = true, asWritten = false } = {}): Promise<Plan> {
    const upgrade = { release: this.#name, files: readMigrations(folder), skipsRehearsal: !rehearse, asWritten };
    const answer = await this.#upgrades.call<Planned>(
      "PlanUpgrade",
      now() + RETRY_MS,
      (client, ...rest) => client.PlanUpgrade({ upgrade }, ...rest),
      PLANNING_MS,
    );
    if (!answer.plan) throw new TypeError("the agent's answer has no plan");
    const plan = planOf(answer.plan);
    this.#planned.set(plan, upgrade);
    return plan;
  }

  /** Declares the release and starts its upgrade. Returns the name of the change. Safe to repeat. */
  async submit(plan: Plan, { allow = [] }: { allow?: readonly string[] } = {}): Promise<string> {
    const upgrade = this.#planned.get(plan);
    if (!upgrade) throw new TypeError("the plan does not come from this release's plan()");
    const request = { requestId: randomUUID(), planId: plan.id, upgrade, allow: [...allow] };
    const answer = await this.#upgrades.call<Submitted>(
      "SubmitPlan",
      now() + RETRY_MS,
      (client, ...rest) => client.SubmitPlan(request, ...rest),
      PLANNING_MS,
    );
    return answer.changeName;
  }

  /** Why the release must not start now. Empty: it may. */
  async check(): Promise<string[]> {
    const answer = await this.#releases.call<Start>("GetStartBlockers", now() + RETRY_MS, (client, ...rest) =>
      client.GetStartBlockers({ release: this.#name }, ...rest),
    );
    return answer.blockers.map(({ name, reason }) => `${name}: ${reason}`);
  }

  /** Waits until the release may start. Rejects with the reasons once the time has passed. */
  async wait(timeoutMs: number): Promise<void> {
    for (const giveUpAt = now() + timeoutMs; ; await sleep(CHECK_INTERVAL_MS)) {
      const blockers = await this.check();
      if (blockers.length === 0) return;
      if (now() >= giveUpAt) throw new Error(`the release must not start yet: ${blockers.join("; ")}`);
    }
  }

  /** Records that the release has replaced the one before it. */
  async deployed(): Promise<void> {
    const request = { requestId: randomUUID(), release: this.#name, mark: "MARK_DEPLOYED" } as const;
    await this.#releases.call("MarkRelease", now() + RETRY_MS, (client, ...rest) => client.MarkRelease(request, ...rest));
  }

  /** Closes the connections. A later call opens them again. */
  close(): void {
    this.#upgrades.disconnect();
    this.#releases.disconnect();
  }
}
