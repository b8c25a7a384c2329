import { DroverError, hasPermission } from '@drover/protocol'
import { readClaims } from '../../backups/volumes/read-claims.ts'
import { prefetchForPlan } from '../../hosts/releases/share-releases.ts'
import { mapYielding } from '../../system/map-yielding.ts'
import { checkNetwork } from '../../hosts/queries/check-network.ts'
import { toLogsQuery, hostsRunningComponent, searchLogs } from '../../hosts/queries/read-logs.ts'
import { generateAdoptionSpec } from '../../clusters/generate-adoption-spec.ts'
import { planSpec } from '../../clusters/plans/plan-spec.ts'
import { findPendingSpecs } from '../../automation/rollouts/specs/draft.ts'
import { checkPendingHandOvers } from '../../automation/rollouts/specs/pending-hand-overs.ts'
import { planRotation } from '../../clusters/plan-rotation.ts'
import {
  planClusterDeletion,
  requestKubeconfig,
  toRequestResponse,
} from '../../clusters/requests/requests.ts'
import { etcdView } from '../../health/status/etcd.ts'
import { portsView } from '../../health/status/ports.ts'
import { approvedSpecView, withTextChange } from '../views/spec-text.ts'
import { topologyView } from '../../health/status/topology.ts'
import { clusterView } from '../../health/status/cluster.ts'
import { cachedClusterView, withReportTimes } from '../../health/status/cached-clusters.ts'
import { findingView } from '../../clusters/plans/plan-view.ts'
import { readPendingPlans } from '../../store/plans.ts'
import { specToPlan } from './helpers/spec-to-plan.ts'
import { requireCluster, planResponse } from './helpers/lookups.ts'
import { namesIn, selectPage } from '../responses/list-page.ts'
import { healthLookupFor } from './helpers/select-hosts.ts'
import type { Handlers } from '../types.ts'
import { fetchNewestReleases } from '../../hosts/releases/newest-releases.ts'
import { versionsView } from '../views/versions.ts'
import { certificatesView } from '../../health/status/certificates.ts'
import { readRequest } from '../../store/requests.ts'
import { pendingPlansOf } from '../../fleet/state/pending-plans.ts'
import { findValidKubeconfigs } from '../../clusters/kubeconfigs/records.ts'
import { planRecovery } from '../../clusters/recovery/plan-recovery.ts'
import { clusterRecoveryView } from '../views/cluster-recovery.ts'

/** Handlers for clusters, and for their versions, certificates and requests. */
export const clusterHandlers: Handlers<'cluster' | 'version' | 'certificate' | 'request'> = {
  'cluster.list': async (context, { query, principal }, reply) => {
    const { state, now } = context
    const pending = await pendingPlansOf(context)
    const healthOf = await healthLookupFor(context, query)
    const named = namesIn(query)?.flatMap((name) => state.clusters.get(name) ?? [])
    const page = selectPage(context, {
      query,
      reply,
      rows: (named ?? [...state.clusters.values()]).filter(
        ({ name }) => name === (principal.cluster ?? name),
      ),
      isHealthy: ({ name }) => healthOf(name)?.isHealthy === true,
    })
    return mapYielding(page, (cluster) => {
      const view = cachedClusterView(state, cluster, {
        now: now(),
        pending: pending.get(cluster.name) ?? null,
      })
      return withReportTimes(state, cluster, view)
    })
  },

  'cluster.read': async (context, { params }) => {
    const cluster = requireCluster(context, params.name)
    const pending = (await readPendingPlans(context.db, cluster.name)).get(cluster.name) ?? null
    return clusterView(context.state, cluster, { now: context.now(), pending })
  },

  'cluster.members': async (context, { params }) => {
    const cluster = requireCluster(context, params.name)
    const etcd = etcdView(context.state, cluster, context.now())
    if (etcd === null)
      throw new DroverError('etcd.none', `cluster ${cluster.name} runs on SQLite, so it has no etcd members`)
    return etcd
  },

  'cluster.ports': async (context, { params, query }) =>
    portsView(context.state, requireCluster(context, params.name), query.from),

  'cluster.topology': async (context, { params }) =>
    topologyView(context.state, requireCluster(context, params.name)),

  'cluster.check-network': async (context, { params }) => {
    const cluster = requireCluster(context, params.name)
    const { findings, ...checked } = await checkNetwork(context, cluster)
    return {
      cluster: cluster.spec.cluster,
      ...checked,
      findings: findings.map((one) => findingView(context.state, one)),
    }
  },

  'cluster.component': async (context, { params: { name, component }, query }) =>
    searchLogs(
      context,
      hostsRunningComponent(context, requireCluster(context, name), component),
      toLogsQuery(context, { component, ...query }),
    ),

  'cluster.forecast': async (context, { params, query, body, principal, ip }) => {
    const call = { ...body, name: params.name, upgrade: query.upgrade === 'yes' }
    const { spec, notes, versionWord, written, revision } = await specToPlan(context, call)
    const isAdoption = query.adopt === 'yes'
    if (spec.cluster !== params.name)
      throw new DroverError(
        'request.invalid',
        `the spec is for cluster ${spec.cluster}, but the route is for ${params.name}`,
      )
    // A cluster-scoped token must not see or use unassigned hosts.
    const among = principal.cluster === null ? 'all' : 'members'
    const stored = await planSpec(
      context,
      {
        spec,
        by: principal.name,
        from: ip,
        among,
        notes: [...notes, ...checkPendingHandOvers(context.state, spec)],
        checkCompleted: (completed) => findPendingSpecs(context.state, completed),
        versionWord,
        isAdoption,
        baseRevision: query.base ?? revision,
        isEdit: query.base !== undefined,
        discardClaims: body.discardClaims,
        isDryRun: query.dryRun === 'yes',
        isJustEnrolled: query.justEnrolled === 'yes',
      },
      written,
    )
    await prefetchForPlan(context, stored.row.id, stored.plan)
    return withTextChange(context, planResponse(context, stored))
  },

  'cluster.spec': async (context, { params }) =>
    approvedSpecView(context, requireCluster(context, params.name)),

  'cluster.adopt': async (context, { params, body }) => ({
    spec: await generateAdoptionSpec(context, params.name, body.from),
  }),

  'cluster.delete': async (context, { params, body, principal }) => {
    const cluster = requireCluster(context, params.name)
    if (body.confirm !== cluster.name)
      throw new DroverError('request.invalid', `confirm must be the cluster's name, ${cluster.name}`)
    const { without, release } = body
    if (release !== true) await readClaims(context, cluster)
    const findings = release === true ? findValidKubeconfigs(context, cluster) : []
    return planResponse(
      context,
      await planClusterDeletion(context, cluster, { by: principal.name, without, release, findings }),
    )
  },

  'cluster.recover': async (context, { params, body, principal, ip }) => {
    const options = {
      ...body,
      shrinks: body.shrink === true,
      restores: hasPermission(principal.role, 'admin') ? 'allowed' : 'forbidden',
      by: principal.name,
      from: ip,
      among: principal.cluster === null ? 'all' : 'members',
    } as const
    return planResponse(context, await planRecovery(context, requireCluster(context, params.name), options))
  },

  'cluster.recovery': (context, { params }) =>
    clusterRecoveryView(context, requireCluster(context, params.name)),

  'cluster.rotate': async (context, { params, body, principal }) => {
    const cluster = requireCluster(context, params.name)
    return planResponse(context, await planRotation(context, cluster, { ...body, by: principal.name }))
  },

  'cluster.kubeconfig': async (context, { params, body, principal }) => {
    const cluster = requireCluster(context, params.name)
    return toRequestResponse(await requestKubeconfig(context, cluster, { ...body, by: principal.name }))
  },

  /** Lists the k3s and Drover versions that hosts run, and whether a newer k3s release exists. */
  'version.list': async (context) =>
    versionsView(context.state, { own: context.version, newest: await fetchNewestReleases(context) }),

  /** Lists the expiry dates of all certificates, including the coordinator's own. */
  'certificate.list': async ({ state, keys }) => certificatesView(state, keys.tlsCertificate),

  /** Reads a one-off request, such as for a snapshot or kubeconfig, even after it has ended. */
  'request.read': async ({ db }, { params }) => {
    const row = await readRequest(db, params.id)
    if (row === null) throw new DroverError('resource.unknown', `there is no request ${params.id}`)
    return toRequestResponse(row)
  },
}
