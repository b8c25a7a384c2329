// Lets Helm upgrade a chart whose objects Drover has patched. Helm 4 refuses to change a field that another
// field manager owns, and every Helm resets the replicas unless its values have them.
import { FAST_RECONNECT_ENV } from '@drover/protocol/failover'
import * as z from 'zod'
import { spreadConstraintOf } from './spread.ts'

/** The API server's name for a client without a User-Agent. */
const OWN_MANAGER = 'unknown'

export type ChartSettings = Readonly<Record<string, string | number>>

const REPLICAS = 'deployment.replicas'
/** A stopping Traefik goes on accepting requests until every Node has taken it out of the Service. */
const GRACEFUL_STOP = {
  'ports.web.transport.lifeCycle.requestAcceptGraceTimeout': '10s',
  'ports.websecure.transport.lifeCycle.requestAcceptGraceTimeout': '10s',
}
const OWN_SETTINGS = [REPLICAS, ...Object.keys(GRACEFUL_STOP)]
const OWN_STOP_OR_PORTS = /lifecycle|terminationGrace|\bweb(?:secure)?"?: *(?:null|~)/i

/** Returns what Drover adds to Traefik's HelmChart. It would override the user's values, so those are checked. */
export const chartSettingsFor = (replicas: string | undefined, chartValues: string): ChartSettings => {
  // The chart refuses ACME with more than one replica.
  if (replicas === undefined || /^[^#\n]*\.acme\./m.test(chartValues)) return {}
  return { [REPLICAS]: Number(replicas), ...(OWN_STOP_OR_PORTS.test(chartValues) ? {} : GRACEFUL_STOP) }
}

export const FieldOwnersSchema = z.object({
  metadata: z.object({
    resourceVersion: z.string(),
    managedFields: z.array(z.looseObject({ manager: z.string().optional() })).default([]),
  }),
})

/** Returns the patch that leaves Drover's fields as they are, but without an owner. Null if it owns none. */
export const disownPatchOf = ({ metadata }: z.infer<typeof FieldOwnersSchema>): object | null => {
  const managedFields = metadata.managedFields.filter(({ manager }) => manager !== OWN_MANAGER)
  return managedFields.length === metadata.managedFields.length
    ? null
    : { metadata: { ...metadata, managedFields } }
}

export const ChartSettingsSchema = z.object({
  metadata: z.object({ resourceVersion: z.string() }),
  spec: z.object({ set: z.record(z.string(), z.unknown()).default({}) }),
})

/** Returns the patch that gives k3s's HelmChart the wanted ones of Drover's settings, and removes the others. */
export const chartPatchOf = (
  { metadata, spec }: z.infer<typeof ChartSettingsSchema>,
  wanted: ChartSettings,
): object | null => {
  const changes = OWN_SETTINGS.filter((key) => spec.set[key] !== wanted[key]).map(
    (key) => [key, wanted[key] ?? null] as const,
  )
  return changes.length === 0 ? null : { metadata, spec: { set: Object.fromEntries(changes) } }
}

/**
 * Returns the patch that makes Traefik's first installation create the pods that Drover wants, so that they
 * aren't replaced twice. An older k3s ignores `values`. If the user's own values arrive first, the patch
 * takes all that back, because the two may not fit together.
 */
export const firstChartPatchOf = (
  chart: z.infer<typeof ChartSettingsSchema>,
  hasUserValues: boolean,
): object | null => {
  const isPrepared = REPLICAS in chart.spec.set
  if (hasUserValues) {
    const set = Object.fromEntries(OWN_SETTINGS.map((key) => [key, null]))
    return isPrepared ? { metadata: chart.metadata, spec: { set, values: null } } : null
  }
  if (isPrepared) return null
  const spread = spreadConstraintOf({ matchLabels: { 'app.kubernetes.io/name': 'traefik' } })
  const values = { env: FAST_RECONNECT_ENV, topologySpreadConstraints: [spread] }
  return { metadata: chart.metadata, spec: { set: chartSettingsFor('1', ''), values } }
}

/**
 * True if a new job may upgrade a release with this status. k3s would uninstall a failed one. A pending
 * upgrade counts as interrupted only if the last job has skipped it, because it may be the user's own `helm
 * upgrade`.
 */
export const canUpgrade = (status: string | undefined, wasSkipped: boolean): boolean =>
  status === 'deployed' || (status === 'pending-upgrade' && wasSkipped)

/** True if a release has failed over a field that Drover owned. */
export const isOwnConflict = (helmError: string): boolean =>
  new RegExp(`conflicts? with "${OWN_MANAGER}"`).test(helmError)

const ExitSchema = z.object({
  state: z.object({ terminated: z.object({ message: z.string().default('') }).prefault({}) }),
})
export const HelmPodSchema = z.object({
  status: z.object({ containerStatuses: z.array(ExitSchema).default([]) }),
})

/** True if k3s's job has ended without running Helm, because an earlier pod made a revision meanwhile. */
export const hasSkippedHelm = ({ status }: z.infer<typeof HelmPodSchema>): boolean =>
  status.containerStatuses.some(({ state }) =>
    state.terminated.message.includes('does not match expected revision'),
  )
