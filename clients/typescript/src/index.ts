/** Sessions and releases for applications whose schema is changed by Lockstep. */

export { CallError, LeaseOver, type Reason } from "./errors.js";
export { type Guard, Phase } from "./guard.js";
export type { Options } from "./options.js";
export type { Gap, Plan, Problem, Risk } from "./plan.js";
export { Release, type ReleaseOptions } from "./release.js";
export { Session } from "./session.js";
export { Tenants, type TenantsOptions } from "./tenants.js";
