// The one claim of the cluster `edge`, and a workload that writes to it whenever it isn't stopped.
import type { ErrorCode, Json, Order } from '@drover/protocol'
import type { Claim, ClaimBinding } from '@drover/protocol/volumes'
import type { Machine } from './machine.ts'

export type ModelVolume = {
  name: string
  node: string
  /** Each volume that a step has bound the claim to, oldest first. */
  readonly bindings: { readonly at: number; readonly name: string; readonly node: string }[]
  isStopped: boolean
  /** A user has deleted its namespace. */
  isDeleted: boolean
  /** The Nodes on which its pod doesn't fit, and those on which it doesn't become ready. */
  unfit?: readonly string[]
  failsOn?: readonly string[]
  /** Rises each time that the workload stops or starts. */
  generation: number
  /** The generation at which each move's steps ran, by `KIND VOLUME`. */
  readonly marks: Record<string, number>
}

const FIRST_NAME = 'pvc-data'

export const newVolume = (): ModelVolume => ({
  name: FIRST_NAME,
  node: 'edge-2',
  bindings: [{ at: -Infinity, name: FIRST_NAME, node: 'edge-2' }],
  isStopped: false,
  isDeleted: false,
  generation: 0,
  marks: {},
})

const claimOf = ({ name, node }: ModelVolume): Claim => ({
  template: {
    namespace: 'shop',
    name: 'data',
    labels: {},
    annotations: {},
    storageClass: 'local-path',
    capacity: '1Gi',
    accessModes: ['ReadWriteOnce'],
    reclaimPolicy: 'Delete',
  },
  uid: name,
  isDeleting: false,
  volume: {
    name,
    local: { node, path: `/var/lib/rancher/k3s/storage/${name}` },
    restore: name === FIRST_NAME ? null : 'complete',
  },
  pods: 0,
  barePod: null,
})

/** Answers the topics `claims` and `claim-pods`. */
export const inspectVolume = (volume: ModelVolume, { site }: Machine, params: Json): Json => {
  const { nodes } = params as { readonly nodes?: readonly string[] }
  if (nodes !== undefined) {
    const node = nodes.find((name) => volume.unfit?.includes(name) !== true) ?? null
    const isDown = volume.isStopped || volume.failsOn?.includes(volume.node) === true
    return { groups: [{ claims: ['shop/data'], node, unready: isDown ? 'no pod' : null }] }
  }
  return {
    claims: volume.node.startsWith(site) && !volume.isDeleted ? [claimOf(volume)] : [],
    hasMore: false,
    hasStopped: volume.isStopped,
  }
}

/** What the namespace lacks, compared with any snapshot: a Secret, and perhaps the claim. */
export const namespaceReportOf = ({ isDeleted }: ModelVolume): Json => ({
  groups: [{ outcome: 'created', kind: 'Secret', count: 1, names: ['mail'] }],
  claims: [
    { name: 'data', live: isDeleted ? 'missing' : 'same', getsWorkload: isDeleted, retainedVolume: null },
  ],
})

type Params = {
  readonly volume: string
  readonly node: string
  readonly from?: string
  readonly pass?: string
  readonly moves?: true
  readonly bindings?: readonly ClaimBinding[]
}
export type VolumeFailure = { readonly code: ErrorCode; readonly message: string }

export const scale = (volume: ModelVolume, isStopped: boolean): void => {
  volume.generation += Number(volume.isStopped !== isStopped)
  volume.isStopped = isStopped
}

/** A snapshot names the volume that the claim had at its time. */
export const restoreBinding = (volume: ModelVolume, snapshotAt: number): void => {
  const { name, node } = volume.bindings.findLast(({ at }) => at <= snapshotAt) ?? volume
  Object.assign(volume, { name, node })
}

export const hasOlderVolume = ({ name, bindings }: ModelVolume): boolean => name !== bindings.at(-1)?.name

type Site = { readonly losses: string[]; readonly now: number }

const bind = (
  volume: ModelVolume,
  { volume: name, node, moves }: Params,
  { losses, now }: Site,
): VolumeFailure | null => {
  if (volume.name === name) return null
  const isCurrent = (kind: string): boolean => volume.marks[`${kind} ${name}`] === volume.generation
  if (moves && !isCurrent('workload.stop'))
    return { code: 'volume.outdated', message: `run drover volume move edge shop/data --onto ${node}` }
  if (volume.isDeleted) volume.isDeleted = false
  else if (!moves) losses.push('shop/data')
  else if (!isCurrent('volume.backup') || !isCurrent('volume.restore')) losses.push('writes in a move')
  Object.assign(volume, { name, node })
  volume.bindings.push({ at: now, name, node })
  return null
}

/** Applies a step to the claim and its workload, with the same guards as the real step. */
export const applyVolumeStep = (volume: ModelVolume, order: Order, site: Site): VolumeFailure | null => {
  const { kind, run } = order
  const params = order.params as Params
  if (kind === 'volume.bind') return bind(volume, params, site)
  for (const { volume: name, node } of params.bindings ?? []) Object.assign(volume, { name, node })
  if (kind === 'workload.stop' && params.from !== volume.name)
    return { code: 'volume.workload', message: `run drover cancel ${String(run)}` }
  if (kind.startsWith('workload.')) scale(volume, kind === 'workload.stop')
  if (kind === 'workload.stop' || params.pass === 'final')
    volume.marks[`${kind} ${params.volume}`] ??= volume.generation
  return null
}
