import { k3sAddonName } from '@drover/protocol'
import * as z from 'zod'
import { LabelSelectorSchema } from '../kubernetes/label-selector.ts'
import type { KubeTableRow } from '../kubernetes/table.ts'
import { ConditionsSchema, MetadataSchema, type WORKLOAD_KINDS } from '../kubernetes/workload.ts'

export type WorkloadKind = (typeof WORKLOAD_KINDS)[number]

export const workloadsPathOf = (kind: WorkloadKind) => `/apis/apps/v1/${kind.toLowerCase()}s` as const

const count = () => z.number().default(0)

export const WatchedWorkloadSchema = z.lazy(() =>
  z.object({
    metadata: MetadataSchema,
    spec: z.object({ replicas: z.number().default(1), selector: LabelSelectorSchema.prefault({}) }),
    status: z
      .object({
        readyReplicas: count(),
        numberReady: count(),
        desiredNumberScheduled: count(),
        conditions: ConditionsSchema,
      })
      .prefault({}),
  }),
)
type WorkloadObject = z.infer<typeof WatchedWorkloadSchema>

export const podCountsOf = (kind: WorkloadKind, { spec, status }: WorkloadObject) =>
  kind === 'DaemonSet'
    ? { ready: status.numberReady, wanted: status.desiredNumberScheduled }
    : { ready: status.readyReplicas, wanted: spec.replicas }

/** True for a row of `kubectl get` whose workload wants pods, and has no ready one. */
export const isRowDown = (row: KubeTableRow): boolean =>
  /^0\/[1-9]/.test(row('Ready')) || (row('Ready') === '0' && row('Desired') !== '0')

/** What is kept of a workload that has no ready pod. */
export type DownWorkload = {
  readonly kind: WorkloadKind
  readonly namespace: string
  readonly name: string
  readonly uid: string
  readonly selector: string
  /** Why its ReplicaSet can't create pods. */
  readonly refusal: string | undefined
  readonly addon: string | undefined
}

const EXPRESSIONS: Readonly<Record<string, (key: string, values: string) => string>> = {
  In: (key, values) => `${key} in (${values})`,
  NotIn: (key, values) => `${key} notin (${values})`,
  Exists: (key) => key,
  DoesNotExist: (key) => `!${key}`,
}

const selectorOf = ({ spec: { selector } }: WorkloadObject): string =>
  [
    ...Object.entries(selector.matchLabels).map(([key, value]) => `${key}=${value}`),
    ...selector.matchExpressions.flatMap(
      ({ key, operator, values }) => EXPRESSIONS[operator]?.(key, values.join()) ?? [],
    ),
  ].join()

const addonOf = ({ metadata: { annotations } }: WorkloadObject): string | undefined => {
  const owner = annotations['meta.helm.sh/release-name'] ?? annotations['objectset.rio.cattle.io/owner-name']
  const prefix = k3sAddonName('')
  return /^[\w.-]{1,200}$/.test(owner ?? '') && owner?.startsWith(prefix) === true
    ? owner.slice(prefix.length) || undefined
    : undefined
}

/** Returns null for a workload that has a ready pod, is scaled to zero, or is being deleted. */
export const toDownWorkload = (kind: WorkloadKind, workload: WorkloadObject): DownWorkload | null => {
  const { ready, wanted } = podCountsOf(kind, workload)
  const { namespace, name, uid, deletionTimestamp } = workload.metadata
  if (ready > 0 || wanted === 0 || deletionTimestamp !== undefined) return null
  const refusal = workload.status.conditions.find(({ type }) => type === 'ReplicaFailure')?.message
  return { kind, namespace, name, uid, selector: selectorOf(workload), refusal, addon: addonOf(workload) }
}
