import { createHash } from 'node:crypto'
import * as z from 'zod'
import { canonicalJson, type ClusterSpec, HostIdSchema, type Json } from '@drover/protocol'
import type { Rollout, RolloutItem } from '../../../core/rollouts/rollout.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { StoredMessageSchema, StringListSchema } from '../../../store/json/schema-helpers.ts'
import { memoizeByIdentity } from '../../../system/memoize.ts'
import type { Target } from '../../../core/templates/target.ts'

const ApplyParamsSchema = z.object({
  /** The number of specs that the rollout has once it is complete. */
  specs: z.number(),
  upgrade: z.boolean(),
  /** The address that the specs were sent from. */
  from: z.string(),
})
export type ApplyParams = z.infer<typeof ApplyParamsSchema>

/** What the summary shows of one cluster's plan. */
const OutlineSchema = z.object({
  hash: z.string(),
  /** Equal for clusters with the same change. */
  group: z.string(),
  does: z.array(StoredMessageSchema),
  steps: z.number(),
  disruptedHosts: z.number(),
  destructive: StringListSchema,
  inputs: StringListSchema.default([]),
  warnings: z.array(StoredMessageSchema),
  adminOnly: z.string().nullable(),
  unhealthy: z.string().nullable(),
})
export type SpecOutline = z.infer<typeof OutlineSchema>

const SpecParamsSchema = z.object({
  file: z.string(),
  errors: z.array(z.object({ line: z.number().nullable(), text: z.string() })),
  /** The digests of the cluster's spec when it was planned (null for a new cluster), and of the new spec. */
  base: z.string().nullable(),
  target: z.string().nullable(),
  estimated: z.array(HostIdSchema),
  /** The add-ons that have `managed: false` in the new spec. */
  handsOver: StringListSchema.default([]),
  /** Set for an upgrade of k3s that has to wait for a maintenance window. */
  window: z.object({ window: z.string(), timeZone: z.string() }).nullable(),
  /** Null if the spec is invalid. */
  outline: OutlineSchema.nullable(),
})
export type SpecParams = z.infer<typeof SpecParamsSchema>

export const openSpecRollouts = ({ rollouts }: FleetState): readonly Rollout[] =>
  [...rollouts.values()].filter(({ kind }) => kind === 'apply')

export const applyParamsOf = ({ params }: Rollout): ApplyParams => ApplyParamsSchema.parse(params)

const parseSpecParams = memoizeByIdentity((params: object) => SpecParamsSchema.parse(params))

export const specParamsOf = ({ params }: RolloutItem): SpecParams => parseSpecParams(params as object)

export const digestOf = (value: unknown): string =>
  createHash('sha256')
    .update(canonicalJson(value as Json))
    .digest('hex')

export const specDigestOf = memoizeByIdentity((spec: ClusterSpec) => digestOf(spec))

export const currentSpecDigestOf = ({ clusters }: FleetState, name: string): string | null => {
  const spec = clusters.get(name)?.spec
  return spec === undefined ? null : specDigestOf(spec)
}

/**
 * True if the cluster's current spec is neither the spec that it had when the item was planned, nor the spec
 * that the item applies.
 */
export const hasNewerSpec = (state: FleetState, item: RolloutItem): boolean => {
  const { base, target } = specParamsOf(item)
  const current = currentSpecDigestOf(state, item.name)
  return current !== base && current !== target
}

/**
 * True if a person or a later revision has given a cluster another spec since its target was planned. What
 * Drover changes by itself, such as the host's name in a replacement, doesn't count.
 */
export const isTargetOverridden = (
  state: FleetState,
  cluster: string,
  { template, revision, base }: Pick<Target, 'template' | 'revision' | 'base'>,
): boolean => {
  const applied = state.clusters.get(cluster)?.resolved.template
  const hasChanged = currentSpecDigestOf(state, cluster) !== base
  if (applied?.name !== template) return hasChanged
  return applied.revision > revision || (hasChanged && applied.isEdited === true)
}
