import { DroverError, say } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { gone, turnAway } from '../enrol/gone.ts'
import { inPieces } from '../in-pieces.ts'
import { endClone } from '../intake/clone.ts'
import { readLogs } from '../intake/read-logs.ts'
import { logsAsked, searchLogs } from '../intake/search-logs.ts'
import { lookAgainAt } from '../loop/look-again.ts'
import { replaceHost } from '../loop/replace-host.ts'
import { showHost } from '../show/host.ts'
import { showKnownHosts } from '../show/known-hosts.ts'
import { showHostChecks } from '../show/host-checks.ts'
import { showRules } from '../show/ports.ts'
import type { HostRow } from '../store/hosts.ts'
import { clusterOf, hostByName } from '../world/world.ts'
import { shownForecast } from './found.ts'
import { refuseAlive } from './refuse-alive.ts'
import type { Handlers } from './types.ts'

/** Handlers for hosts: list, read, approve, remove, replace, checks and logs. */
export const hosts: Handlers<'host'> = {
  'host.list': async ({ world, now }) =>
    inPieces(
      [...world.hosts.values()].filter((host) => host.state !== 'revoked'),
      showKnownHosts(world, now()),
    ),

  'host.read': async (context, { params }) =>
    showHost(context.world, found(context, params.name), context.now()),

  'host.rules': async (context, { params }) => showRules(context.world, found(context, params.name)),

  'host.approve': async (context, { params, principal }) => {
    const active = await context.turn(() => accept(context, found(context, params.name), principal.name))
    return showHost(context.world, active, context.now())
  },

  'host.remove': async (context, { params }) => {
    const removed = await context.turn(() => remove(context, found(context, params.name)))
    return showHost(context.world, removed, context.now())
  },

  'host.replace': async (context, { params, body, principal, ip }) => {
    const among = principal.cluster === null ? 'all' : 'members'
    const asked = { other: body.with, by: principal.name, from: ip, among } as const
    const host = found(context, params.name)
    refuseAlive(context, host)
    return shownForecast(context, await replaceHost(context, host, asked))
  },

  'host.checks': async (context, { params, query: { role, look } }) => {
    const { id } = found(context, params.name)
    if (look === 'again') await lookAgainAt(context, [id])
    return showHostChecks(context.world, found(context, params.name), { now: context.now(), role })
  },

  'host.logs': async (context, { params, query: { unit, lines } }) => {
    const host = found(context, params.name)
    return { host: host.name, unit, lines: await readLogs(context, { host, unit, lines: Number(lines) }) }
  },

  'host.component': async (context, { params, query }) =>
    searchLogs(
      context,
      [found(context, params.name)],
      logsAsked(context, { component: params.component, ...query }),
    ),
}

const found = (context: Context, name: string): HostRow => {
  const host = hostByName(context.world, name)
  if (host === null) throw new DroverError('resource.unknown', `there is no host called ${name}`)
  return host
}

/**
 * Approves everything that is pending for a host: a detected clone, a rollback finding, and its enrolment.
 */
const accept = async (context: Context, host: HostRow, by: string): Promise<HostRow> =>
  letIn(context, await seen(context, await endClone(context, host, by)), by)

/** Clears the host's rolled-back finding, because the operator has now acknowledged it. */
const seen = async (context: Context, host: HostRow): Promise<HostRow> => {
  const findings = host.findings.filter(({ code }) => code !== 'host.rolled-back')
  if (findings.length === host.findings.length) return host
  const row: HostRow = { ...host, findings }
  await commit(context, { hosts: [row] })
  return row
}

const letIn = async (context: Context, host: HostRow, by: string): Promise<HostRow> => {
  if (host.state === 'active') return host
  if (host.state !== 'pending') throw new DroverError('resource.conflict', `${host.name} is ${host.state}`)
  const active: HostRow = { ...host, state: 'active' }
  const said = say('host.approved', { host: host.name, who: by })
  await commit(context, { hosts: [active], events: [{ at: context.now(), host: host.name, said }] })
  context.hub().close(active.id, 4409)
  context.wake(null)
  return active
}

const remove = async (context: Context, host: HostRow): Promise<HostRow> => {
  const cluster = clusterOf(context.world, host.id)
  if (cluster !== null)
    throw new DroverError('host.in-cluster', `${host.name} belongs to cluster ${cluster.name}`)
  const said = say('host.removed', { host: host.name })
  await commit(context, { hosts: [gone(host)], events: [{ at: context.now(), host: host.name, said }] })
  turnAway(context, host.id)
  return { ...host, state: 'revoked' }
}
