import { HeldWorkListSchema } from '@drover/protocol'
import * as z from 'zod'
import { listOneTimeWork, ONE_TIME_WORK_PREFIXES } from './one-time-work.ts'
import { storedFieldOf, type StoredObject } from './stored-objects.ts'

export const SnapshotWorkloadsSchema = z.object({
  incarnation: z.int(),
  /** No pod in the snapshot has a later resourceVersion. */
  revision: z.int(),
  /** The number of ready pods of each workload that had any, by a name such as `Deployment shop/web`. */
  ready: z.record(z.string(), z.int()),
  /** The one-time work that the restore holds. It is missing if that can't be read. */
  held: HeldWorkListSchema.optional(),
  /** Set once the datastore was edited for that. Its file has this time until k3s uses it. */
  edited: z.object({ datastore: z.enum(['sqlite', 'etcd']), modifiedMs: z.number() }).optional(),
})
/** What a restored snapshot says about its workloads (/var/lib/drover/restored-workloads.json). */
export type SnapshotWorkloads = z.infer<typeof SnapshotWorkloadsSchema>

/** Each kind's prefix in the datastore, and the field of its status that counts the ready pods. */
const KINDS = [
  { kind: 'Deployment', prefix: '/registry/deployments/', readyField: 7 },
  { kind: 'StatefulSet', prefix: '/registry/statefulsets/', readyField: 3 },
  { kind: 'DaemonSet', prefix: '/registry/daemonsets/', readyField: 4 },
] as const

/** The objects that {@link summarizeWorkloads} needs. */
export const WORKLOAD_PREFIXES: readonly string[] = [
  ...KINDS.map(({ prefix }) => prefix),
  ...ONE_TIME_WORK_PREFIXES,
]

const STATUS_FIELD = 3
/** Keeps a step's result within the size of one message. */
const MAX_HELD_CHARS = 40_000

const readyPodsOf = (value: Uint8Array, readyField: number): number =>
  storedFieldOf(value, [STATUS_FIELD, readyField])?.value ?? 0

export const summarizeWorkloads = (
  objects: readonly StoredObject[],
): Omit<SnapshotWorkloads, 'incarnation'> => {
  const counts = KINDS.flatMap(({ kind, prefix, readyField }) =>
    objects
      .filter(({ key }) => key.startsWith(prefix))
      .map(
        ({ key, value }) => [`${kind} ${key.slice(prefix.length)}`, readyPodsOf(value, readyField)] as const,
      ),
  )
  const work = listOneTimeWork(objects)
  let chars = 0
  const named = work?.filter((one) => (chars += JSON.stringify(one).length) <= MAX_HELD_CHARS) ?? []
  return {
    ...(work !== null && { held: { named, more: work.length - named.length } }),
    revision: objects.reduce((newest, { revision }) => Math.max(newest, revision), 0),
    ready: Object.fromEntries(counts.filter(([, ready]) => ready > 0)),
  }
}
