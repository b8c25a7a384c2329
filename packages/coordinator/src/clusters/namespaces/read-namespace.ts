// Finds the snapshot that has a namespace, and has a server read it.
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import {
  Capability,
  createMessage,
  DroverError,
  errorMessageOf,
  formatNameList,
  type Snapshot,
  STEPS,
} from '@drover/protocol'
import type { NamespaceReport, NamespaceRestore } from '@drover/protocol/volumes'
import { openBackup, type OpenedBackup } from '../../backups/drills/open-backup.ts'
import { runOnBackup } from '../../backups/drills/run-on-backup.ts'
import { findDrillBinary, missingBinaryReason, onlineServersOf } from '../../backups/drills/servers.ts'
import { backupsByCluster, nearestSourcesOf } from '../../backups/drills/sources.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import { orderSnapshots } from '../../core/volumes/namespace-snapshots.ts'
import type { Context } from '../../fleet/context.ts'
import { orderFailureOf } from '../../core/run/order.ts'
import { inspectAnyServer, oldServersErrorOf } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'

export type NamespaceJob = NamespaceRestore & {
  readonly context: Context
  readonly cluster: ClusterRow
  readonly namespace: string
  readonly id: string
  readonly by: string
  readonly signal: AbortSignal
  readonly report: (message: string) => void
}

export type NamespaceReading = {
  readonly snapshot: Snapshot
  /** It has the objects to create. */
  readonly host: HostRow
  readonly report: NamespaceReport
  /** When the namespace was created again, if newer snapshots were skipped for that. */
  readonly recreatedAt: number | undefined
}

const MAX_TERMINATING_MS = 120_000

const conflict = (message: string): DroverError => new DroverError('resource.conflict', message)

export const requireReaders = ({ state }: Context, cluster: ClusterRow): readonly HostRow[] => {
  const online = onlineServersOf(state, cluster)
  const able = online.filter(({ capability }) => capability >= Capability.heldWork)
  if (able.length > 0) return able
  if (online.length > 0)
    throw new DroverError(
      'host.old-agent',
      `the Drover agent on ${formatNameList(online.map(({ name }) => name))} would run a restored namespace's Jobs again: run drover upgrade agents`,
    )
  throw (
    oldServersErrorOf(state, cluster) ??
    new DroverError('host.offline', `no server of ${cluster.name} is reachable`)
  )
}

/** Returns the snapshots that have a backup, newest first. */
export const requireSnapshots = (
  { state }: Context,
  cluster: ClusterRow,
  name?: string,
): readonly Snapshot[] => {
  const backups = backupsByCluster(state).get(cluster.uid) ?? []
  const all = backups.flatMap(({ manifest }) => manifest.cluster?.snapshot ?? [])
  if (all.some((one) => one.name === (name ?? one.name)))
    return [...new Map(all.map((one) => [one.sha256, one])).values()]
  const which = name === undefined ? '' : ` of a snapshot ${name}`
  throw new DroverError('copy.unknown', `${cluster.name} has no backup${which}: see drover get backups`)
}

/** Returns when the namespace was created, or undefined if it doesn't exist. Waits for its deletion to end. */
const readCreationTime = async (job: NamespaceJob): Promise<number | undefined> => {
  const { context, cluster, namespace } = job
  const servers = requireReaders(context, cluster)
  for (const began = context.now(); context.now() - began < MAX_TERMINATING_MS;) {
    const { report, error } = await inspectAnyServer(context, servers, {
      topic: 'namespace',
      params: { namespace },
    })
    if (error !== null) throw conflict(`the namespace ${namespace} can't be read: ${error}`)
    if (report?.isTerminating !== true) return report?.createdAt
    job.report(`Waiting for Kubernetes to finish deleting ${namespace}`)
    await delay(1000, undefined, { signal: job.signal })
  }
  throw conflict(
    `${namespace} is still Terminating, and nothing can be created in it. To see what it waits for: kubectl describe namespace ${namespace}`,
  )
}

const unreadable = ({ cluster, namespace }: NamespaceJob, { name }: Snapshot, reasons: readonly string[]) =>
  conflict(
    `snapshot ${name} can't be read (${reasons.join('; ') || 'no copy of its backup is reachable'}). ` +
      `To use another one: drover restore ${cluster.name} -n ${namespace} --snapshot NAME`,
  )

const openNearest = async (job: NamespaceJob, snapshot: Snapshot, folder: string): Promise<OpenedBackup> => {
  const { context, cluster, signal } = job
  const reasons: string[] = []
  for (const source of nearestSourcesOf(context.state, cluster, snapshot))
    try {
      return await openBackup(context, source, { folder, signal })
    } catch (error) {
      reasons.push(errorMessageOf(error))
    }
  throw unreadable(job, snapshot, reasons)
}

/** Returns null if the snapshot lacks the namespace. One that can't be read is never skipped. */
const readOnAnyServer = async (job: NamespaceJob, snapshot: Snapshot, backup: OpenedBackup) => {
  const { context, cluster, namespace, id, start } = job
  const reasons: string[] = []
  for (const host of requireReaders(context, cluster)) {
    const k3s = await findDrillBinary(context, cluster, { host, snapshot })
    if (k3s === null) throw unreadable(job, snapshot, [missingBinaryReason(snapshot)])
    const why = createMessage('why.namespace.restore', { who: job.by })
    const action = makeAction(
      ['namespace.read', host.id],
      { snapshot, k3s, namespace, id, ...(start && { start }) },
      why,
    )
    const onOrder = (): void => job.report(`Reading snapshot ${snapshot.name} on ${host.name}`)
    const end = await runOnBackup(context, action, { ...job, backup, work: 'operation', onOrder })
    if (end === null) throw conflict(`a run has started on ${cluster.name}: try again once it has ended`)
    if (end.kind === 'done') {
      const { report } = STEPS['namespace.read'].result.parse(end.result)
      return report && { snapshot, host, report }
    }
    if (end.kind === 'failed' && end.code === 'namespace.size')
      throw conflict(
        `${end.message}. To restore its volumes: drover volume restore ${cluster.name} -n ${namespace}`,
      )
    reasons.push(`${host.name}: ${orderFailureOf(end) ?? 'the step was withdrawn'}`)
  }
  throw unreadable(job, snapshot, reasons)
}

export const readNamespace = async (job: NamespaceJob): Promise<NamespaceReading> => {
  const { context, cluster, namespace } = job
  const createdAt = await readCreationTime(job)
  const all = requireSnapshots(context, cluster, job.snapshot)
  const ordered = orderSnapshots(all, { ...job, createdAt, now: context.now() })
  const clusterFolder = join(context.dataDir.root, 'namespaces', cluster.uid)
  // Removes what a killed coordinator has left.
  await rm(clusterFolder, { recursive: true, force: true })
  const folder = join(clusterFolder, job.id)
  for (const [index, snapshot] of ordered.entries())
    try {
      const found = await readOnAnyServer(job, snapshot, await openNearest(job, snapshot, folder))
      const hasSkipped = ordered.slice(index).some(({ at }) => at > snapshot.at)
      if (found !== null) return { ...found, recreatedAt: hasSkipped ? createdAt : undefined }
    } finally {
      await rm(folder, { recursive: true, force: true })
    }
  throw conflict(
    `${job.snapshot === undefined ? `no backup of ${cluster.name} has` : `snapshot ${job.snapshot} doesn't have`} a namespace ${namespace}. ` +
      `To restore only its volumes: drover volume restore ${cluster.name} -n ${namespace}`,
  )
}
