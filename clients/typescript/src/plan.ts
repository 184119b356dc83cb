/** The plan of a release's pending migrations. */

import type { Risk__Output as RiskMessage } from "./generated/lockstep/v1/Risk.js";
import type { UpgradePlan__Output as PlanMessage } from "./generated/lockstep/v1/UpgradePlan.js";

/** Something that keeps a plan from being submitted. */
export interface Problem {
  readonly code: string;
  readonly message: string;
  readonly hints: readonly string[];
  /** Empty unless it is about one statement. */
  readonly file: string;
  readonly line: number;
}

/** A step that the new release needs, and that can only run after the old release has left. */
export interface Gap {
  readonly code: string;
  readonly file: string;
  readonly line: number;
  readonly reason: string;
  readonly remedy: string;
}

/** All hazards, or all approvals, that have one code. */
export interface Risk {
  readonly code: string;
  /** Where, and what can go wrong. */
  readonly occurrences: readonly string[];
}

/** What `Release.submit` would do. */
export interface Plan {
  /** Empty if there are problems. */
  readonly id: string;
  readonly problems: readonly Problem[];
  /** Why the old and the new release cannot both run. */
  readonly gaps: readonly Gap[];
  /** The risks before the deployment. `Release.submit` must allow each code. */
  readonly decisions: readonly Risk[];
  readonly laterHazards: readonly Risk[];
  readonly pendingFiles: readonly string[];
  readonly steps: readonly string[];
  readonly stepsBeforeDeployment: number;
  readonly isRehearsed: boolean;
}

export function planOf({ change, decisions, laterHazards, ...rest }: PlanMessage): Plan {
  const risk = ({ code, occurrences }: RiskMessage): Risk => ({
    code,
    occurrences: occurrences.map(({ place, text }) => `${place}: ${text}`),
  });
  const steps = change?.steps.map((step) => step.name) ?? [];
  return { ...rest, decisions: decisions.map(risk), laterHazards: laterHazards.map(risk), steps };
}
