import {
  createMessage,
  DroverError,
  type Finding,
  formatNameList,
  type HostId,
  type Plan,
  type ResolvedConfig,
  type Snapshot,
  type Time,
} from '@drover/protocol'
import type { Context, OperationDeps } from '../../fleet/context.ts'
import type { HostSnapshot } from '../../core/backups/choose-backups.ts'
import { unappliedBindingsOf, withRestore } from '../../core/backups/restore-history.ts'
import {
  PRE_ENCRYPTION_SNAPSHOT,
  withEncryptionOfSnapshot,
} from '../../core/planner/encryption/change-encryption.ts'
import { finding } from '../../core/planner/finding.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { intactBackupOf } from '../../backups/catalog/cluster-backups.ts'
import { snapshotsOnHost } from '../../backups/snapshots/reported-snapshots.ts'
import {
  assertMayRecover,
  assertNoActiveRun,
  planWhenIdle,
  type RequestToPlan,
  requireNoRunningOrders,
  requireOfflineMemberId,
  storeAndPlanRequest,
} from '../requests/plan-request.ts'
import { chooseSnapshot } from '../../backups/snapshots/choose-snapshot.ts'
import { withSnapshotToken } from '../../hosts/orders/secrets/cluster-tokens.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { candidateViewOf, type PlanRequest } from '../plans/resolve-spec.ts'
import { prepareRestoreOntoHost } from './restore-onto-host.ts'
import { findLostServers, restoreFindings, type RestoreOptions } from './restore-findings.ts'
import { withSnapshotK3sVersion } from './restore-k3s-version.ts'
import { wantsEncryption } from '../../core/planner/desired-state/secrets-encryption.ts'
import { findPlan, readPlanIds } from '../../store/plans.ts'
import { hostNameOf, nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { isHostOnline, memberIdsIn, serverHostsOf } from '../../fleet/state/queries.ts'
import { noteVolumesOfRestore } from '../volumes/backup-notes.ts'
import { planClaims } from '../../backups/recovery/plan-claims.ts'
import { pastRestoresOf } from '../../fleet/state/served-data.ts'
import { isRehearsal } from '../../fleet/state/recovery.ts'
import { nextIncarnationOf } from '../../core/planner/cluster-state/host-state.ts'
import { checkLonghornRestore } from '../../core/planner/addons/check-longhorn-risks.ts'
import { knownLonghornVolumesOf } from '../../fleet/state/longhorn-volumes.ts'
import {
  inspectAnyServer,
  type InspectDeps,
  inspectingServersOf,
  isApiReady,
} from '../../hosts/queries/inspect-cluster.ts'
import { type ClaimBinding, claimNameOf } from '@drover/protocol/volumes'
import { readClaims } from '../../backups/volumes/read-claims.ts'
import { volumesOf } from '../../backups/volumes/volume-state.ts'
import { bindingsNewerThan } from '../../core/volumes/bindings.ts'

/**
 * True if a snapshot has encrypted Secrets, by the spec that was approved when it was taken. If that plan is
 * no longer stored, the current spec decides.
 */
const wasEncryptedAt = async (
  { db }: Pick<Context, 'db'>,
  { name: cluster, uid, spec }: ClusterRow,
  snapshot: Pick<Snapshot, 'name' | 'at'>,
): Promise<boolean> => {
  if (snapshot.name.startsWith(PRE_ENCRYPTION_SNAPSHOT)) return false
  const [id = ''] = await readPlanIds(db, { cluster, uid, isApproved: true, before: snapshot.at, limit: 1 })
  return wantsEncryption((await findPlan(db, id))?.spec ?? spec)
}

/** Stores a request to delete a snapshot and creates the plan that must be approved to execute it. */
export const planSnapshotDeletion = (
  context: OperationDeps,
  cluster: ClusterRow,
  options: { readonly snapshot: string; readonly by: string },
): Promise<StoredPlan> =>
  planWhenIdle(context, cluster, () => {
    // On etcd, every server takes each scheduled snapshot, so several may have this name.
    const [found, ...others] = snapshotsOnHosts(context, cluster).filter(
      ({ snapshot }) => snapshot.name === options.snapshot,
    )
    if (found === undefined)
      throw new DroverError('snapshot.unknown', `cluster ${cluster.name} has no snapshot ${options.snapshot}`)
    const params = { snapshot: options.snapshot, ...(others.length === 0 ? { host: found.host } : {}) }
    return storeAndPlanRequest(context, cluster, { kind: 'delete-snapshot', params, by: options.by })
  })

/** Returns what a restore's plan says about Longhorn. Call it without the global lock. */
const findLonghornRisks = async (
  context: InspectDeps,
  cluster: ClusterRow,
  snapshotAt: Time,
): Promise<readonly Finding[]> => {
  const servers = inspectingServersOf(context, cluster).filter(isApiReady).slice(0, 1)
  const { report } = await inspectAnyServer(context, servers, {
    topic: 'longhorn-risks',
    params: { snapshotAt },
  })
  return checkLonghornRestore(report, knownLonghornVolumesOf(context.state, cluster))
}

/** Returns the claims that have got their volumes since a snapshot. Call it without the global lock. */
const readNewerBindings = async (
  context: OperationDeps,
  cluster: ClusterRow,
  snapshotAt: Time,
): Promise<readonly ClaimBinding[]> => {
  if (inspectingServersOf(context, cluster).some(isApiReady)) await readClaims(context, cluster)
  return bindingsNewerThan(volumesOf(context.state, cluster).bindings, snapshotAt)
}

const noteBindings = (resolved: ResolvedConfig): readonly Finding[] => {
  const claims = unappliedBindingsOf(resolved, resolved.incarnation).map(({ claim }) => claimNameOf(claim))
  return claims.length === 0
    ? []
    : [finding('note', createMessage('finding.volumes-rebound', { claims: formatNameList(claims) }))]
}

/**
 * The options of a restore and who requests it. `snapshot` is null for the newest good one, and `without`
 * names permanently lost hosts.
 */
type RestoreRequestOptions = RestoreOptions & Pick<PlanRequest, 'by' | 'from'>

/**
 * Stores a request to restore a snapshot and creates the plan for the operator to approve. The restore raises
 * the cluster's restore counter (incarnation).
 */
export const planSnapshotRestore = async (
  context: OperationDeps,
  cluster: ClusterRow,
  options: RestoreRequestOptions,
): Promise<StoredPlan> => {
  const assertMayStart = options.recovery === undefined ? assertNoActiveRun : assertMayRecover
  await requireNoRunningOrders(context, cluster.name)
  assertMayStart(context, cluster)
  // Prepare outside the global lock, because `--onto` and `--with-k3s` may download the checksums of a k3s
  // release.
  const { target, asked, snapshot } = await (options.onto === undefined
    ? restoreInPlace(context, cluster, options)
    : restoreOnto(context, cluster, { ...options, onto: options.onto }))
  const { findings, ...config } = withEncryptionOfSnapshot(
    target,
    await wasEncryptedAt(context, cluster, snapshot),
  )
  const newer = await readNewerBindings(context, cluster, snapshot.at)
  const resolved = withRestore(config.resolved, pastRestoresOf(context.state, cluster), snapshot, newer)
  const longhorn = await findLonghornRisks(context, cluster, snapshot.at)
  const recovery = await planLostVolumes(context, cluster, { ...options, target, asked, snapshot })
  return context.withLock(() => {
    assertMayStart(context, cluster)
    requireBackup(context, asked.params.fetch)
    const all = [
      ...(asked.findings ?? []),
      ...findings,
      ...(recovery === undefined ? noteVolumesOfRestore(context, cluster) : []),
      ...noteBindings(resolved),
      ...longhorn,
    ]
    return storeAndPlanRequest(
      context,
      { ...target, ...config, resolved },
      { ...asked, findings: all, recovery },
    )
  })
}

/** A restore onto another host gives hosts up, so it is a recovery. A rehearsal restores its volumes itself. */
const planLostVolumes = async (
  context: OperationDeps,
  cluster: ClusterRow,
  { onto, recovery, target, asked, snapshot }: Omit<RestoreOptions, 'snapshot'> & PreparedRestore,
): Promise<Plan['recovery']> => {
  if (onto === undefined || isRehearsal(context.state)) return undefined
  const dropped = (asked.params.without ?? []).map((id) => hostNameOf(context.state, id))
  const { hosts = dropped, reinstalled = [] } = recovery ?? {}
  return planClaims(context, cluster, { hosts, reinstalled, target, snapshotAt: snapshot.at })
}

/**
 * Throws snapshot.unknown if the backup was removed during planning. Once the restore request is stored, the
 * backup is safe from pruning.
 */
const requireBackup = ({ state }: OperationDeps, backup: Snapshot | undefined): void => {
  const all = [...state.backups.values(), ...state.earlierBackups.values()]
  if (backup !== undefined && !all.some(({ snapshot }) => snapshot.sha256 === backup.sha256))
    throw new DroverError('snapshot.unknown', `the backup of snapshot ${backup.name} has just been removed`)
}

/** A restore request, and the cluster's spec and config while it is executed. */
type PreparedRestore = {
  readonly target: ClusterRow
  readonly asked: RequestToPlan<'restore'>
  readonly snapshot: Snapshot
}

/**
 * A restore in place keeps the lost servers as members, and removing one would remove the Node of its
 * successor.
 */
const assertNoPredecessor = ({ state }: OperationDeps, { resolved }: ClusterRow, seed: HostId): void => {
  const { roles, node, lost = {} } = resolved
  const absent = serverHostsOf(state, roles).filter((host) => !isHostOnline(state, host))
  const old = absent.find(
    (host) =>
      Object.hasOwn(lost, host.id) &&
      (node[host.id]?.ip === node[seed]?.ip || nodeNameOfHost(resolved, host) === hostNameOf(state, seed)),
  )
  if (old !== undefined)
    throw new DroverError(
      'resource.conflict',
      `${hostNameOf(state, seed)} has yet to take the place of ${old.name}: to restore the cluster there, run drover replace host ${absent.map(({ name }) => name).join(' ')}`,
    )
}

const restoreInPlace = async (
  context: OperationDeps,
  cluster: ClusterRow,
  options: RestoreRequestOptions,
): Promise<PreparedRestore> => {
  const chosen = await chooseSnapshot(context, cluster, { name: options.snapshot, earlier: options.earlier })
  const { snapshot, seed } = chosen
  assertNoPredecessor(context, cluster, seed)
  const fetch = chosen.fetch ?? intactBackupOf(context.state, snapshot)
  const ifConnected = 'it is stopped and joins again like the others'
  const without = (options.without ?? [])
    .map((name) => requireOfflineMemberId(context, cluster, { name, role: 'server', ifConnected }))
    .toSorted()
  if (without.includes(seed)) {
    const names = without.map((id) => hostNameOf(context.state, id))
    throw new DroverError(
      'resource.conflict',
      `no server besides ${formatNameList(names)} has k3s to restore ${cluster.name} with: run drover replace host ${names.join(' ')}`,
    )
  }
  const params = {
    snapshot: snapshot.name,
    sha256: snapshot.sha256,
    ...(fetch === null ? {} : { fetch }),
    ...(without.length === 0 ? {} : { without }),
  }
  const base =
    options.withK3s === true
      ? await withSnapshotK3sVersion(context, cluster, { snapshot, by: options.by })
      : cluster
  const { move: _move, leaving: wereLeaving = [], ...others } = base.resolved
  // The server that was to stay may be lost, and a leaving one is never started.
  const leaving = wereLeaving.filter((id) => id !== seed)
  const kept = { ...others, ...(leaving.length > 0 && { leaving }) }
  // Without the lost servers, no apply can bring a restored database up to date first.
  const view = candidateViewOf(context, cluster.name, 'members')
  const incarnation =
    without.length === 0 ? cluster.resolved.incarnation + 1 : nextIncarnationOf({ ...cluster, view })
  const resolved = await withSnapshotToken(context, cluster.name, {
    resolved: { ...kept, incarnation, seed },
    fingerprint: snapshot.token,
  })
  const findings = [
    ...restoreFindings(context, chosen, options),
    ...findLostServers(context, cluster, options),
    ...findChangedFirstServer(context, cluster, seed),
    ...('findings' in base ? base.findings : []),
  ]
  return {
    target: { ...cluster, spec: base.spec, resolved },
    asked: { kind: 'restore', params, by: options.by, findings },
    snapshot,
  }
}

/** Returns a note if the restore runs on a server other than the cluster's first server. */
const findChangedFirstServer = (
  { state }: OperationDeps,
  { resolved }: ClusterRow,
  seed: HostId,
): readonly Finding[] => {
  const args = { host: hostNameOf(state, seed), seed: hostNameOf(state, resolved.seed) }
  return seed === resolved.seed ? [] : [finding('note', createMessage('finding.restore-seed', args), [seed])]
}

const snapshotsOnHosts = (context: OperationDeps, cluster: ClusterRow): readonly HostSnapshot[] =>
  memberIdsIn(cluster.resolved.roles)
    .flatMap((host) => snapshotsOnHost(context.state, host).map((snapshot) => ({ host, snapshot })))
    .filter(({ snapshot }) => snapshot.cluster === cluster.name)

const restoreOnto = async (
  context: OperationDeps,
  cluster: ClusterRow,
  options: RestoreRequestOptions & { readonly onto: string },
): Promise<PreparedRestore> => {
  const prepared = await prepareRestoreOntoHost(context, cluster, options)
  const { params, spec, resolved } = prepared
  const { notes } = options.recovery ?? {}
  const findings = [
    ...(notes ?? []),
    ...restoreFindings(context, prepared.chosen, options),
    ...prepared.findings.filter(({ said }) => notes === undefined || said.code !== 'finding.restore-onto'),
  ]
  const asked = { kind: 'restore', params, by: options.by, findings, hosts: 'all' } as const
  return { target: { ...cluster, spec, resolved }, asked, snapshot: prepared.chosen.snapshot }
}
