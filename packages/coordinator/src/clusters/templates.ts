import * as z from 'zod'
import { HostIdSchema } from '@drover/protocol'
import type { Template } from '@drover/protocol/templates'
import type { Rollout } from '../core/rollouts/rollout.ts'
import { assignBoxes, type Box, type BoxHost } from '../core/templates/assign-boxes.ts'
import type { HostRow } from '../store/hosts.ts'
import { STORED_TEMPLATE_REVISION } from '../store/json/template-schemas.ts'
import { memoizeByIdentity } from '../system/memoize.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import { hostNameOf } from '../fleet/state/host-name.ts'
import { clusterOfHost } from '../fleet/state/queries.ts'

const TemplateDraftSchema = z.object({
  /**
   * The revision's text and files are dropped once the rollout is approved, because the template then stores
   * them.
   */
  revision: STORED_TEMPLATE_REVISION,
  /** The template's last rollout when this one was planned, or null if there was no such template. */
  after: z.string().nullable(),
  isNew: z.boolean(),
  file: z.string(),
  /** The hosts to plan. */
  boxes: z.array(z.object({ host: HostIdSchema, cluster: z.string() })),
  /** Why no box could get the template's firewall. */
  firewallError: z.string().nullable().default(null),
  /** The baseline of each cluster that has failed with this same revision. */
  failed: z.record(z.string(), z.array(z.string()).readonly()).default({}),
  leftOut: z.array(z.object({ host: z.string(), text: z.string() })),
})

/** What a rollout of specs knows about the template that they are rendered from. */
export type TemplateDraft = z.infer<typeof TemplateDraftSchema>

const parseDraft = memoizeByIdentity((params: object) => ({
  draft: 'template' in params ? TemplateDraftSchema.parse(params.template) : null,
}))

export const templateDraftOf = ({ kind, params }: Rollout): TemplateDraft | null =>
  kind === 'apply' ? parseDraft(params as object).draft : null

export const openRolloutsOf = (
  { rollouts }: Pick<FleetState, 'rollouts'>,
  template: string,
): readonly Rollout[] =>
  [...rollouts.values()].filter((rollout) => templateDraftOf(rollout)?.revision.name === template)

/**
 * Lists the revisions of shared secrets that the template, its rollouts and its clusters have been approved
 * with.
 */
export const sharedSecretUsesOf = (
  state: Pick<FleetState, 'clusters' | 'templates' | 'rollouts'>,
  name: string,
): readonly Readonly<Record<string, number>>[] => {
  const { current, proven, fallback } = state.templates.get(name) ?? {}
  return [
    current,
    proven,
    fallback,
    ...openRolloutsOf(state, name).map((rollout) => templateDraftOf(rollout)?.revision),
    ...[...state.clusters.values()].map(({ resolved }) => resolved.template),
  ].flatMap((one) => (one?.name === name ? [one.secrets] : []))
}

const boxHostOf = (state: FleetState, host: HostRow): BoxHost => {
  const cluster = clusterOfHost(state, host.id)
  return {
    id: host.id,
    name: host.name,
    labels: host.labels,
    isAdmitted: host.state === 'active' && host.admittedBy !== undefined,
    cluster: cluster && {
      name: cluster.name,
      template: cluster.resolved.template?.name ?? null,
      server: cluster.resolved.seed,
      hostCount: Object.keys(cluster.resolved.roles).length,
    },
  }
}

/** Returns what a template may do with each of its hosts. `hosts` defaults to all. */
export const boxesOf = (
  state: FleetState,
  template: Template,
  hosts: readonly HostRow[] = [...state.hosts.values()],
): readonly Box[] =>
  assignBoxes({
    template,
    hosts: hosts.map((host) => boxHostOf(state, host)),
    // While two revisions are in use, both selectors claim their hosts.
    selectors: [...state.templates.values()].flatMap(({ current, proven, fallback }) => [
      current,
      proven ?? current,
      fallback ?? current,
    ]),
    serverOf: (name) => {
      const cluster = state.clusters.get(name)
      return cluster === undefined ? null : hostNameOf(state, cluster.resolved.seed)
    },
  })
