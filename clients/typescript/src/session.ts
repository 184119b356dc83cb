import { setTimeout as sleep } from "node:timers/promises";
import { Agents, services, CALL_MS, RETRY_MS } from "./agents.js";
import { type CallError, LeaseOver } from "./errors.js";
import type { Guard } from "./guard.js";
import { Lease } from "./lease.js";
import { checkOptions, DEFAULT_TTL_MS, type Options, warn } from "./options.js";

/** Tells Lockstep that this process runs, and what it understands. It keeps the process alive until it is closed. */
export class Session implements AsyncDisposable {
  readonly #agents: Agents;
  readonly #options: Options;
  readonly #closing = new AbortController();
  #lease: Lease;
  #reopening: Promise<void> | undefined;

  /**
   * Opens a session. Rejects with `CallError` if the cluster refuses, or if the attempts begun within `timeoutMs`
   * fail; with `TypeError` if the options cannot work.
   */
  static async open(options: Options, timeoutMs = RETRY_MS): Promise<Session> {
    checkOptions(options);
    const agents = new Agents(options, services.SessionService);
    try {
      return new Session(agents, options, await Lease.open(agents, options, timeoutMs));
    } catch (error) {
      agents.disconnect();
      throw error;
    }
  }

  private constructor(agents: Agents, options: Options, lease: Lease) {
    this.#agents = agents;
    this.#options = options;
    this.#lease = lease;
    void this.#supervise(lease);
  }

  /** The id that `lockstep session list` shows. It changes when the session is reopened. */
  get id(): number {
    return this.#lease.id;
  }

  /** Time until the lease may expire. Zero without a lease, also while the session carries on. */
  get leaseRemainingMs(): number {
    return this.#lease.remainingMs;
  }

  /** Begins a unit of work; release the guard when it ends. Throws `LeaseOver` once the lease may have expired. */
  guard(): Guard {
    return this.#lease.guard();
  }

  /** Runs a unit of work under a guard. */
  async run<T>(work: (guard: Guard) => T | Promise<T>): Promise<T> {
    const guard = this.guard();
    try {
      return await work(guard);
    } finally {
      guard.release();
    }
  }

  /** Opens a new session unless this one is live. Rejects as `open` does, and with `LeaseOver` after `close`. */
  async reopen(timeoutMs = RETRY_MS): Promise<void> {
    if (this.#closing.signal.aborted) throw new LeaseOver("closed");
    if (!this.#lease.refusal()) return;
    this.#reopening ??= Lease.open(this.#agents, this.#options, timeoutMs)
      .then((lease) => {
        this.#lease = lease;
        void this.#supervise(lease);
      })
      .finally(() => (this.#reopening = undefined));
    await this.#reopening;
  }

  /**
   * Refuses new guards, waits for those that are held, and ends the session for good.
   *
   * Rejects with `CallError` if no agent could be notified. Call it again then: a session that carries on does not
   * expire.
   */
  async close(): Promise<void> {
    this.#closing.abort();
    if (this.#reopening) await this.#reopening.catch(() => {});
    try {
      await this.#lease.close();
    } finally {
      this.#agents.disconnect();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #supervise(lease: Lease): Promise<void> {
    const reason = await lease.untilRefused();
    if (reason !== "closed") warn(this.#options, `session ${lease.id}: ${new LeaseOver(reason).message}`);
    const { autoReopen = true, ttlMs = DEFAULT_TTL_MS } = this.#options;
    const { signal } = this.#closing;
    for (let errors = 0; !signal.aborted; errors++) {
      try {
        if (reason === "evicted") await lease.close();
        if (reason === "expired" && autoReopen) await this.reopen(CALL_MS);
        return;
      } catch (error) {
        const { message, retryable } = error as CallError;
        if (errors === 0) warn(this.#options, `${message}; retrying`);
        await sleep(retryable ? 1_000 : ttlMs, undefined, { signal }).catch(() => {});
      }
    }
  }
}
