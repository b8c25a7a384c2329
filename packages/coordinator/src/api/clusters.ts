import { DroverError } from '@drover/protocol'
import type { Context } from '../context.ts'
import { inPieces } from '../in-pieces.ts'
import { checkNetwork, findBlockedJoins } from '../intake/check-network.ts'
import { logsAsked, membersWith, searchLogs } from '../intake/search-logs.ts'
import { specOfRunning } from '../loop/adoption.ts'
import { awaitOrders } from '../loop/await-orders.ts'
import { lookAgain } from '../loop/look-again.ts'
import { measureRoundTrips } from '../loop/measure-round-trips.ts'
import { askOfReturned } from '../loop/ask-of-returned.ts'
import { findUsedAddresses } from '../loop/find-used-addresses.ts'
import { draft, makeForecast } from '../loop/make-forecast.ts'
import { readSpec } from '../loop/read-spec.ts'
import { askRotation } from '../loop/rotate.ts'
import { askDeletion, askKubeconfig, showRequest } from '../loop/requests.ts'
import { showEtcd } from '../show/etcd.ts'
import { showPorts } from '../show/ports.ts'
import { showApprovedSpec } from '../show/spec-text.ts'
import { showTopology } from '../show/topology.ts'
import { showCluster } from '../show/cluster.ts'
import { showKnownCluster } from '../show/known-clusters.ts'
import { showFinding } from '../show/wait.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { writeSpecText } from '../store/forecast-notes.ts'
import { readPendingForecasts } from '../store/forecasts.ts'
import { FaultsError } from './error-handler.ts'
import { foundCluster, shownForecast } from './found.ts'
import type { Handlers } from './types.ts'

/**
 * Handlers for clusters: list, read, members, plan a spec, adopt, delete, rotate and request a kubeconfig.
 */
export const clusters: Handlers<'cluster'> = {
  'cluster.list': async (context) => {
    const [pending, now] = [await readPendingForecasts(context.db), context.now()]
    return inPieces([...context.world.clusters.values()], (cluster) =>
      showKnownCluster(context.world, cluster, { now, pending: pending.get(cluster.name) ?? null }),
    )
  },

  'cluster.read': async (context, { params }) => shown(context, foundCluster(context, params.name)),

  'cluster.members': async (context, { params }) => {
    const cluster = foundCluster(context, params.name)
    const etcd = showEtcd(context.world, cluster, context.now())
    if (etcd === null)
      throw new DroverError('etcd.none', `cluster ${cluster.name} runs on SQLite, so it has no etcd members`)
    return etcd
  },

  'cluster.ports': async (context, { params, query }) =>
    showPorts(context.world, foundCluster(context, params.name), query.from),

  'cluster.topology': async (context, { params }) =>
    showTopology(context.world, foundCluster(context, params.name)),

  'cluster.check-network': async (context, { params }) => {
    const cluster = foundCluster(context, params.name)
    const { findings, ...checked } = await checkNetwork(context, cluster)
    return {
      cluster: cluster.spec.cluster,
      ...checked,
      findings: findings.map((one) => showFinding(context.world, one)),
    }
  },

  'cluster.component': async (context, { params: { name, component }, query }) =>
    searchLogs(
      context,
      membersWith(context, foundCluster(context, name), component),
      logsAsked(context, { component, ...query }),
    ),

  'cluster.forecast': async (context, { params, query, body, principal, ip }) => {
    const parsed = await readSpec(context, body.spec, {
      upgrade: query.upgrade === 'yes',
      files: body.files,
    })
    if (parsed.spec === null) throw new FaultsError(parsed.faults)
    const { spec, notes, versionWord } = parsed
    const isAdoption = query.adopt === 'yes'
    if (spec.cluster !== params.name)
      throw new DroverError(
        'request.invalid',
        `the spec is for cluster ${spec.cluster}, but the route is for ${params.name}`,
      )
    // A cluster-scoped token must not see or use unassigned hosts.
    const among = principal.cluster === null ? 'all' : 'members'
    const [used, blocked] = await Promise.all([
      findUsedAddresses(context, spec, among),
      isAdoption ? [] : findBlockedJoins(context, spec, draft(context, spec, among)),
      lookAgain(context, spec, among),
      measureRoundTrips(context, spec, among),
      awaitOrders(context, spec.cluster),
    ])
    const made = await makeForecast(
      context,
      {
        spec,
        by: principal.name,
        from: ip,
        among,
        notes: [...notes, ...used, ...blocked],
        versionWord,
        isAdoption,
        followsAddresses: true,
      },
      askOfReturned(context.world, spec.cluster),
    )
    await writeSpecText(context.db, made.row.id, { text: body.spec, files: body.files ?? {} })
    return shownForecast(context, made)
  },

  'cluster.spec': async (context, { params }) =>
    showApprovedSpec(context, foundCluster(context, params.name)),

  'cluster.adopt': async (context, { params, body }) => ({
    spec: await specOfRunning(context, params.name, body.from),
  }),

  'cluster.delete': async (context, { params, body, principal }) => {
    const cluster = foundCluster(context, params.name)
    if (body.confirm !== cluster.name)
      throw new DroverError('request.invalid', `confirm must be the cluster's name, ${cluster.name}`)
    const { without, release } = body
    return shownForecast(
      context,
      await askDeletion(context, cluster, { by: principal.name, without, release }),
    )
  },

  'cluster.rotate': async (context, { params, body, principal }) => {
    const cluster = foundCluster(context, params.name)
    return shownForecast(context, await askRotation(context, cluster, { ...body, by: principal.name }))
  },

  'cluster.kubeconfig': async (context, { params, body, principal }) => {
    const cluster = foundCluster(context, params.name)
    return showRequest(await askKubeconfig(context, cluster, { ...body, by: principal.name }))
  },
}

const shown = async (context: Context, cluster: ClusterRow): Promise<ReturnType<typeof showCluster>> => {
  const pending = await readPendingForecasts(context.db, cluster.name)
  return showCluster(context.world, cluster, {
    now: context.now(),
    pending: pending.get(cluster.name) ?? null,
  })
}
