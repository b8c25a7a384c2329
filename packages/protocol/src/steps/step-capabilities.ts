import { Capability, CAPABILITY_FLOOR, SELF_UPDATE_CAPABILITY } from '../base/capability.ts'
import type { Json } from '../base/json.ts'
import type { StepKind } from './index.ts'

/** The capability level that a Drover agent needs to run a step. Agents reject unknown steps and parameters. */
type StepCapability = {
  /** Set if the step itself was added above the floor. */
  readonly min?: number
  /**
   * Parameters that were added later than the step, by dotted path, each with the capability level it needs.
   * If one is set, the agent must have that level.
   */
  readonly required?: Readonly<Record<string, number>>
  /**
   * Top-level parameters that were added later than the step, each with the capability level it needs. They
   * are left out when the step is sent to an older agent.
   */
  readonly optional?: Readonly<Record<string, number>>
}

/** The steps and parameters that were added above the floor. */
export const STEP_CAPABILITIES: Readonly<Partial<Record<StepKind, StepCapability>>> = {
  'k3s.restore': {
    optional: { hides: Capability.currentAfterRestore, revokedUsers: Capability.currentAfterRestore },
  },
  'volume.rebind': {
    required: { 'bindings.0.source': Capability.currentAfterRestore },
    optional: { uncovers: Capability.currentAfterRestore },
  },
  'volume.backup': { optional: { eviction: Capability.smallShadowCopies } },
  'node.label': { required: { kept: Capability.keptLabels } },
  'namespace.read': { min: Capability.heldWork },
  'namespace.restore': { required: { emptied: Capability.heldWork } },
  'volume.keep': { min: Capability.chartChanges },
}

/** True for the only steps that a Drover agent below the floor gets. */
export const isUpdateStep = (kind: string | undefined): boolean =>
  kind === 'agent.update' || kind === 'agent.rekey'

type Step = { readonly kind: StepKind; readonly params: unknown }

/**
 * Reads a parameter by its dotted path. The last segment may be a value instead of a key, and then matches
 * only if the parameter has that value.
 */
const valueAt = (params: unknown, path: string): unknown =>
  path
    .split('.')
    .reduce(
      (value, key) => (value === key ? value : (value as Record<string, unknown> | undefined)?.[key]),
      params,
    )

/** The capability that an agent needs to run a step with these parameters. */
export const requiredCapability = ({ kind, params }: Step): number => {
  if (isUpdateStep(kind)) return SELF_UPDATE_CAPABILITY
  const { min = CAPABILITY_FLOOR, required = {} } = STEP_CAPABILITIES[kind] ?? {}
  const used = Object.entries(required).filter(([path]) => valueAt(params, path) !== undefined)
  return Math.max(min, ...used.map(([, capability]) => capability))
}

/** The parameters of a step without the optional ones that an agent of this capability doesn't know. */
export const paramsForAgent = ({ kind, params }: Step, capability: number): Json => {
  const { optional = {} } = STEP_CAPABILITIES[kind] ?? {}
  const entries = Object.entries(params as Record<string, Json>)
  return Object.fromEntries(entries.filter(([name]) => (optional[name] ?? 0) <= capability))
}
