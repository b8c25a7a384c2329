import { createMessage, DroverError } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, Context, PlanningDeps } from '../../fleet/context.ts'
import { approveHosts } from '../../hosts/enrolment/approve-hosts.ts'
import { asRemovedHost, disconnectRemovedHost } from '../../hosts/enrolment/remove-host.ts'
import { mapYielding } from '../../system/map-yielding.ts'
import { clearCloneFlag } from '../../hosts/sessions/detect-clone.ts'
import { readUnitLogs, searchLogs, toLogsQuery } from '../../hosts/queries/read-logs.ts'
import { refreshInventories } from '../../clusters/plans/refresh-hosts.ts'
import { requireClusterOf, throwIfHostAlive } from '../../clusters/replace-host.ts'
import { hostView } from '../views/host.ts'
import { createCachedHostViewBuilder } from '../views/cached-hosts.ts'
import { hostChecksView } from '../views/host-checks.ts'
import { firewallRulesView } from '../../health/status/ports.ts'
import type { HostRow } from '../../store/hosts.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import { planResponse } from './helpers/lookups.ts'
import { createHostHealthTest, filterHosts, healthLookupFor } from './helpers/select-hosts.ts'
import { selectPage } from '../responses/list-page.ts'
import type { Handlers } from '../types.ts'
import { requireHost } from '../../fleet/state/host-name.ts'
import { findingsWithoutCondition } from '../../fleet/state/host-conditions.ts'
import { planRecovery } from '../../clusters/recovery/plan-recovery.ts'

type Deps = ChangeDeps &
  PlanningDeps &
  Pick<Context, 'epoch' | 'pendingQueries' | 'backups' | 'log' | 'hostWaitTimeoutMs' | 'hub'>

/** Handlers for hosts: list, read, approve, remove, replace, checks and logs. */
export const hostHandlers: Handlers<'host'> = {
  'host.list': async (context, { query, principal }, reply) => {
    const { state, now } = context
    const healthOf = await healthLookupFor(context, query)
    const rows = filterHosts(state, query, principal.cluster)
    const isHealthy = createHostHealthTest(state, healthOf)
    const page = selectPage(context, { query, reply, rows, isHealthy })
    return mapYielding(page, createCachedHostViewBuilder(state, now()))
  },

  'host.read': async (context, { params }) =>
    hostView(context.state, requireHost(context.state, params.name), context.now()),

  'host.rules': async (context, { params }) =>
    firewallRulesView(context.state, requireHost(context.state, params.name)),

  'host.approve': async (context, { params, principal }) => {
    const active = await context.withLock(() =>
      approveHost(context, requireHost(context.state, params.name), principal.name),
    )
    return hostView(context.state, active, context.now())
  },

  'host.admit': (context, { body, principal }) =>
    context.withLock(async () => {
      const hosts = [...new Set(body.hosts)].map((id) => requireHost(context.state, id))
      return { admitted: (await approveHosts(context, hosts, principal.name)).map(({ name }) => name) }
    }),

  'host.remove': async (context, { params }) => {
    const removed = await context.withLock(() => removeHost(context, requireHost(context.state, params.name)))
    return hostView(context.state, removed, context.now())
  },

  'host.replace': async (context, { params, body, principal, ip }) => {
    const host = requireHost(context.state, params.name)
    const options = {
      hosts: [host.name],
      with: body.with === undefined ? [] : [body.with],
      shrinks: body.shrink === true,
      restores: 'never',
      by: principal.name,
      from: ip,
      among: principal.cluster === null ? 'all' : 'members',
    } as const
    const cluster = requireClusterOf(context, host)
    throwIfHostAlive(context, host)
    return planResponse(context, await planRecovery(context, cluster, options))
  },

  'host.checks': async (context, { params, query: { role, look } }) => {
    const { id } = requireHost(context.state, params.name)
    if (look === 'again') await refreshInventories(context, [id])
    return hostChecksView(context.state, requireHost(context.state, params.name), {
      now: context.now(),
      role,
    })
  },

  'host.logs': async (context, { params, query: { unit, lines, previous } }) => {
    const host = requireHost(context.state, params.name)
    const request = { host, unit, lines: Number(lines), ...(previous && { previous: true as const }) }
    return { host: host.name, unit, lines: await readUnitLogs(context, request) }
  },

  'host.component': async (context, { params, query }) =>
    searchLogs(
      context,
      [requireHost(context.state, params.name)],
      toLogsQuery(context, { component: params.component, ...query }),
    ),
}

/**
 * Approves everything that awaits the operator for a host: clears the warnings that it was cloned or rolled
 * back to an earlier state, and admits it.
 */
const approveHost = async (context: Deps, host: HostRow, by: string): Promise<HostRow> => {
  await approveHosts(
    context,
    [await acknowledgeRollback(context, await clearCloneFlag(context, host, by))],
    by,
  )
  return requireHost(context.state, host.id)
}

/**
 * Clears the warning that the host was rolled back to an earlier state, because the operator has now
 * acknowledged it.
 */
const acknowledgeRollback = async (context: Deps, host: HostRow): Promise<HostRow> => {
  const findings = findingsWithoutCondition(host, 'rolled-back')
  if (findings.length === host.findings.length) return host
  const row: HostRow = { ...host, findings }
  await commit(context, { hosts: [row] })
  return row
}

const removeHost = async (context: Deps, host: HostRow): Promise<HostRow> => {
  const cluster = clusterOfHost(context.state, host.id)
  if (cluster !== null)
    throw new DroverError('host.in-cluster', `${host.name} belongs to cluster ${cluster.name}`)
  const message = createMessage('host.removed', { host: host.name })
  await commit(context, {
    hosts: [asRemovedHost(host)],
    events: [{ at: context.now(), host: host.name, said: message }],
  })
  disconnectRemovedHost(context, host.id)
  return { ...host, state: 'revoked' }
}
