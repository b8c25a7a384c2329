import { isDeepStrictEqual } from 'node:util'
import type { HostOverview, Overview } from '@drover/protocol'
import type { Occupant } from '@drover/protocol/summary'
import { probeHost } from '../../clusters/declare-off/probe-host.ts'
import { isAnswer } from '../../core/health/declare-off.ts'
import { isReadingDue, mayHaveLostPods, outageFrom, type Suspect } from '../../core/health/outage.ts'
import { volumeLossOfHost } from '../../backups/loss/volume-data.ts'
import { describeVolumeLosses } from '../../core/loss/describe-loss.ts'
import type { Context } from '../../fleet/context.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { findAddressHolder, findReinstalled, isFreeHost } from '../../fleet/state/reinstalled-hosts.ts'
import { isReconnecting } from '../../hosts/sessions/reconnecting.ts'
import type { Task } from '../../fleet/task.ts'
import type { HostRow } from '../../store/hosts.ts'
import { overviewFeedOf } from '../overview/feed.ts'
import { outageReadingsOf } from './outage-readings.ts'
import { inspectTwoServers } from '../../hosts/queries/inspect-cluster.ts'

/** Limits the clusters that are asked in one round. The others follow in the next. */
const MAX_CONCURRENT = 100
const MAX_VOLUME_NAMES = 5
const MAX_PROBED_HOSTS = 10
const MAX_PROBERS = 2
/** A new host may be a lost one after a reinstall. It reports its addresses within this time. */
const NEW_HOST_MS = 30_000

/** Returns the hosts whose pods may be gone, by cluster. */
const findSuspects = (
  { clusters, hosts, startedAt }: Overview,
  now: number,
): ReadonlyMap<string, readonly HostOverview[]> => {
  const troubled = hosts.filter(
    ({ silentSince, others }) => silentSince !== null || others.node === 'notReady',
  )
  if (troubled.length === 0) return new Map()
  const runs = new Map(clusters.map(({ name, run }) => [name, run]))
  const suspects = troubled.filter(
    (host) =>
      host.cluster !== null && mayHaveLostPods(host, { run: runs.get(host.cluster) ?? null, startedAt, now }),
  )
  return Map.groupBy(suspects, ({ cluster }) => cluster ?? '')
}

const subjectOf = (suspects: readonly HostOverview[]): string =>
  suspects.map(({ name, others }) => `${name} ${String(others.node)}`).join()

const findOccupant = ({ state }: Context, member: HostRow): Occupant | undefined => {
  const reinstalled = findReinstalled(state, member)
  const host = reinstalled ?? findAddressHolder(state, member)
  return host && { host: host.name, isReinstalled: host === reinstalled, isFree: isFreeHost(state, host) }
}

const readOutage = async (
  context: Context,
  name: string,
  suspects: readonly HostOverview[],
): Promise<void> => {
  const { state } = context
  const cluster = state.clusters.get(name)
  if (cluster === undefined) return
  const online = new Map(suspects.map((host) => [host.name, host.silentSince === null]))
  const suspectOf = async (host: HostRow, index: number): Promise<Suspect> => {
    const isOnline = online.get(host.name) === true
    const occupant = findOccupant(context, host)
    const probes =
      isOnline || occupant !== undefined || index >= MAX_PROBED_HOSTS
        ? []
        : await probeHost(context, cluster, { host, maxProbers: MAX_PROBERS })
    const now = context.now()
    const volumes = describeVolumeLosses(
      volumeLossOfHost({ state, now }, cluster, host.id),
      now,
      MAX_VOLUME_NAMES,
    )
    return {
      host: host.name,
      node: nodeNameOfHost(cluster.resolved, host),
      isOnline,
      answers: probes.some(isAnswer),
      occupant,
      volumes,
    }
  }
  const hosts = await Promise.all(
    memberHostsOf(state, cluster.resolved.roles)
      .filter((host) => online.has(host.name))
      .map(suspectOf),
  )
  const nodes = hosts.map(({ node }) => node)
  const inspected = await inspectTwoServers(context, cluster, {
    topic: 'host-loss',
    params: { nodes, together: true },
  })
  const outage = outageFrom(hosts, inspected)
  const before = outageReadingsOf(state).get(name)
  const subject = subjectOf(suspects)
  outageReadingsOf(state).set(name, {
    subject,
    since: before?.subject === subject ? before.since : context.now(),
    at: context.now(),
    outage: before !== undefined && isDeepStrictEqual(before.outage, outage) ? before.outage : outage,
  })
}

/** Asks the servers of each cluster that has lost a host which workloads are affected. Others aren't asked. */
export const readOutages = async (context: Context): Promise<void> => {
  const outages = outageReadingsOf(context.state)
  const overview = await overviewFeedOf(context).latest()
  const suspects = findSuspects(overview, context.now())
  const hasNewHost = overview.hosts.some(({ enrolledAt }) => context.now() - enrolledAt < NEW_HOST_MS)
  for (const name of outages.keys()) if (!suspects.has(name)) outages.delete(name)
  const isDue = (name: string, hosts: readonly HostOverview[]): boolean => {
    const last = outages.get(name)
    return last?.subject !== subjectOf(hosts) || hasNewHost || isReadingDue(last, context.now())
  }
  const readAt = (name: string): number => outages.get(name)?.at ?? 0
  await Promise.all(
    [...suspects]
      .filter(([name, hosts]) => !isReconnecting(context, name) && isDue(name, hosts))
      .toSorted(([a], [b]) => readAt(a) - readAt(b))
      .slice(0, MAX_CONCURRENT)
      .map(([name, hosts]) => readOutage(context, name, hosts)),
  )
}

export const READ_OUTAGES_TASK: Task = {
  name: 'read-outages',
  summary: 'Asks servers which workloads a lost host has stopped',
  everyMs: 5_000,
  run: readOutages,
}
