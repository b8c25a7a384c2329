import {
  type ClusterSpec,
  createMessage,
  DroverError,
  type Finding,
  type HostId,
  type RequestParams,
  type ResolvedConfig,
  type SnapshotFact,
} from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import { rehearsalSpecOf } from '../../core/planner/restore/rehearsal-spec.ts'
import type { PlanningDeps } from '../../fleet/context.ts'
import {
  finishRestoreOnto,
  hostsLostByRestore,
  type OntoInput,
  startRestoreOnto,
} from '../../core/planner/restore/resolve-onto.ts'
import { isRehearsal } from '../../fleet/state/recovery.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { intactBackupOf } from '../../backups/catalog/cluster-backups.ts'
import { hasNewNodeAddress } from '../../fleet/state/new-addresses.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import { hostNameOf, requireHost } from '../../fleet/state/host-name.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'
import { chooseSnapshot, type ChosenSnapshot } from '../../backups/snapshots/choose-snapshot.ts'
import { hasServerToken, withSnapshotToken } from '../../hosts/orders/secrets/cluster-tokens.ts'
import { currentDatastoreOf, serverIdsOf } from '../../backups/snapshots/restore-candidates.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import { createRequestPlan, type StoredPlan } from '../plans/create-plan.ts'
import { type PlanRequest, resolveSpec } from '../plans/resolve-spec.ts'
import type { RestoreOptions } from './restore-findings.ts'
import { hasRunAsServer } from '../plans/restore-conflicts.ts'
import { requireOfflineMemberId } from '../requests/plan-request.ts'

/** The spec, config and request for restoring a cluster from a backup onto a host that wasn't a server. */
type PreparedRestoreOntoHost = {
  readonly chosen: ChosenSnapshot
  readonly params: RequestParams<'restore'>
  readonly spec: ClusterSpec
  readonly resolved: ResolvedConfig
  readonly findings: readonly Finding[]
}

const isOnline = ({ state }: PlanningDeps, id: HostId): boolean => state.live.get(id)?.online === true

/** Returns the target host. Throws unless it is connected, and free or in this cluster. */
const requireTarget = (context: PlanningDeps, cluster: ClusterRow, name: string): HostRow => {
  const host = requireHost(context.state, name)
  const owner = clusterOfHost(context.state, host.id)
  if (owner !== null && owner.name !== cluster.name)
    throw new DroverError(
      'host.in-cluster',
      `${name} belongs to cluster ${owner.name}: restore onto an agent of ${cluster.name}, or a host in no cluster`,
    )
  if (!isOnline(context, host.id)) throw new DroverError('host.offline', `${name} isn't connected`)
  return host
}

/**
 * Throws if a server is connected, because the restore must then run on that server. The target of an
 * unfinished restore is listed as a server, but doesn't count until it has the data. A server that has lost
 * its address doesn't count either, because a restore in place would fail there. If the target is such a
 * server, those without a vote don't count.
 */
const requireServersLost = (context: PlanningDeps, cluster: ClusterRow, target: HostRow): void => {
  const hasData = hasRunAsServer(target)
  const hasMoved = (id: HostId): boolean => hasNewNodeAddress(cluster.resolved, context.state.hosts.get(id))
  const { voters } = quorumOfCluster(context.state, cluster, context.now())
  const isAlternative = (id: HostId): boolean =>
    id === target.id ? hasData : voters.some(({ host }) => host === id) || !hasMoved(target.id)
  const online = serverIdsOf(cluster).find(
    (id) => isOnline(context, id) && !hasMoved(id) && isAlternative(id),
  )
  if (online !== undefined)
    throw new DroverError(
      'resource.conflict',
      `${hostNameOf(context.state, online)}, a server of cluster ${cluster.name}, is connected: restore there, without --onto`,
    )
}

/**
 * Throws if the coordinator lacks the snapshot's server token. A k3s agent has no server token to check
 * against, so it would discover a wrong token only after it has been taken down.
 */
const requireTokenOf = async (
  context: PlanningDeps,
  { name }: ClusterRow,
  snapshot: SnapshotFact,
): Promise<void> => {
  if (!(await hasServerToken(context, name, snapshot.token)))
    throw new DroverError(
      'snapshot.token',
      `snapshot ${snapshot.name} needs server token ${snapshot.token}, which the coordinator doesn't have: choose another one from drover get snapshots ${name}`,
    )
}

/**
 * A restore onto a member adds no hosts, and keeps the approved k3s files. The member has them, and a
 * recovered coordinator may have neither its cache nor the internet.
 */
const scopeOf = (
  { resolved, onto }: OntoInput,
  { recovery }: OntoOptions,
): Pick<PlanRequest, 'among' | 'artifacts'> => {
  const { servers = [], agents = [] } = recovery?.others ?? {}
  const addsHosts =
    resolved.roles[onto] === undefined ||
    servers.length + agents.length + (recovery?.reinstalled.length ?? 0) > 0
  return addsHosts ? {} : { among: 'members', artifacts: resolved.artifacts }
}

type OntoOptions = Pick<RestoreOptions, 'without' | 'recovery'> &
  Pick<PlanRequest, 'by' | 'from'> & { readonly onto: string }

const ontoInputOf = (
  context: PlanningDeps,
  cluster: ClusterRow,
  { onto, from, without = [], recovery }: OntoOptions,
): OntoInput => {
  const target = requireTarget(context, cluster, onto)
  if (recovery === undefined) requireServersLost(context, cluster, target)
  const now = context.now()
  const ifConnected = "it isn't lost: leave it out of --without"
  return {
    spec: isRehearsal(context.state) ? rehearsalSpecOf(cluster.spec) : cluster.spec,
    operator: from === undefined ? undefined : unmapIpv4(from),
    resolved: cluster.resolved,
    view: buildPlannerView(context.state, { cluster: cluster.name, hosts: 'all', now }),
    now,
    onto: target.id,
    others: recovery?.others,
    without: without.map((name) => requireOfflineMemberId(context, cluster, { name, ifConnected })),
    datastore: currentDatastoreOf(context, cluster),
  }
}

const resolveOnto = async (context: PlanningDeps, input: OntoInput, options: OntoOptions) => {
  const { by, from } = options
  const { spec, previous, findings: renumbered } = startRestoreOnto(input)
  const resolution = await resolveSpec(
    context,
    {
      spec,
      by,
      ...(from === undefined ? {} : { from }),
      versionWord: previous.versionWord,
      isRestore: true,
      ...scopeOf(input, options),
    },
    previous,
  )
  const { resolved, findings } = finishRestoreOnto(input, resolution.resolved)
  return { spec, resolved, findings: [...renumbered, ...resolution.findings, ...findings] }
}

/** Prepares the restore of a cluster that has lost all its servers onto a host that becomes its only server. */
export const prepareRestoreOntoHost = async (
  context: PlanningDeps,
  cluster: ClusterRow,
  options: RestoreOptions & OntoOptions,
): Promise<PreparedRestoreOntoHost> => {
  const input = ontoInputOf(context, cluster, options)
  const { onto } = input
  const chosen = await chooseSnapshot(context, cluster, {
    name: options.snapshot,
    onto,
    earlier: options.earlier,
  })
  const { snapshot } = chosen
  if (input.view.hosts[onto]?.own.k3s?.role === 'agent') await requireTokenOf(context, cluster, snapshot)
  const fetch = chosen.fetch ?? intactBackupOf(context.state, snapshot)
  const { spec, resolved, findings } = await resolveOnto(context, input, options)
  return {
    chosen,
    spec,
    resolved: await withSnapshotToken(context, cluster.name, { resolved, fingerprint: snapshot.token }),
    findings,
    params: {
      snapshot: snapshot.name,
      sha256: snapshot.sha256,
      ...(fetch === null ? {} : { fetch }),
      without: [...hostsLostByRestore(input)],
      onto,
    },
  }
}

/** Plans the same change of servers without a backup, so that the cluster starts empty. */
export const planEmptyStart = async (
  context: PlanningDeps,
  cluster: ClusterRow,
  options: OntoOptions,
): Promise<StoredPlan> => {
  const { findings, ...config } = await resolveOnto(context, ontoInputOf(context, cluster, options), options)
  const warning = createMessage('finding.starts-empty', { cluster: cluster.name, host: options.onto })
  return createRequestPlan(context, {
    cluster: { ...cluster, ...config },
    requests: [],
    by: options.by,
    hosts: 'all',
    adminOnly: ["the cluster's data"],
    findings: [
      finding('asks', warning),
      ...findings.filter(({ said }) => said.code !== 'finding.restore-onto'),
    ],
  })
}
