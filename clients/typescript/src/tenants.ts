/** Tenants, for the code that signs customers up. */

import { Agents, RETRY_MS, services } from "./agents.js";
import { now } from "./clock.js";
import type { ClusterServiceClient } from "./generated/lockstep/v1/ClusterService.js";
import type { CreateNodeResponse__Output as Created } from "./generated/lockstep/v1/CreateNodeResponse.js";
import { checkOptions } from "./options.js";

/** For copying the template, and for the node to catch up. */
const CREATION_MS = 300_000;

/** Where the cluster is. */
export interface TenantsOptions {
  /** Agents that have a template, as `host:port`. */
  endpoints: readonly string[];
  /** With the role operator. */
  token: string;
  /** The certificate of the cluster's authority (PEM), for a token without a fingerprint. */
  caFile?: string;
}

/** Creates tenants. Failed calls reject with `CallError`. */
export class Tenants {
  readonly #agents: Agents<ClusterServiceClient>;

  constructor(options: TenantsOptions) {
    const named = { ...options, app: "tenants" };
    checkOptions(named);
    this.#agents = new Agents(named, services.ClusterService);
  }

  /** Resolves once the tenant's node is active: to false if its database already existed. Safe to repeat. */
  async create(name: string, { template = "" } = {}): Promise<boolean> {
    const answer = await this.#agents.call<Created>(
      "CreateNode",
      now() + RETRY_MS,
      (client, ...rest) => client.CreateNode({ name, template }, ...rest),
      CREATION_MS,
    );
    return answer.isNew;
  }

  /** Closes the connections. A later call opens them again. */
  close(): void {
    this.#agents.disconnect();
  }
}
