import { createMessage, formatMessage, type HostId, remedyFor, isBelowFloor } from '@drover/protocol'
import type { EtcdProblem, EtcdStatusResponse } from '@drover/protocol/etcd'
import { oldAgentsMessage } from '../planner/agent-support.ts'

/** What a server has reported about its etcd member. */
export type EtcdServer = Omit<EtcdStatusResponse['members'][number], 'diskFreeMb'> & {
  readonly hostId: HostId
  readonly capability: number
  /** k3s is up, and no longer counts as crash-looping. */
  readonly isK3sUp: boolean
}

/** A cluster's etcd, as far as its space and defragmentation are concerned. */
export type EtcdCluster = {
  readonly name: string
  readonly servers: readonly EtcdServer[]
  /** How many members etcd lists. 0 if no server says. */
  readonly listed: number
  /** etcd refuses writes for lack of space. */
  readonly isFull: boolean
  readonly isCorrupt: boolean
  /** A run is changing the cluster. One that has stopped or is stalled doesn't count. */
  readonly isChanging: boolean
}

const PROBLEMS = {
  unreachable: ['etcd.problem.unreachable', 'etcd.remedy.unreachable'],
  stopped: ['etcd.problem.stopped', 'etcd.remedy.stopped'],
  unhealthy: ['etcd.problem.unhealthy', 'etcd.remedy.unhealthy'],
  foreign: ['etcd.problem.foreign', 'etcd.remedy.foreign'],
  corrupt: ['etcd.problem.corrupt', 'etcd.remedy.corrupt'],
  busy: ['etcd.problem.busy', 'etcd.remedy.busy'],
  'not-up': ['etcd.problem.not-up', 'etcd.remedy.not-up'],
  superseded: ['etcd.problem.superseded', 'etcd.remedy.superseded'],
} as const

export const etcdProblem = (
  name: keyof typeof PROBLEMS,
  args: Readonly<Record<string, string>>,
): EtcdProblem => ({
  message: formatMessage(createMessage(PROBLEMS[name][0], args)),
  remedy: formatMessage(createMessage(PROBLEMS[name][1], args)),
})

const oldAgentProblem = (name: string): EtcdProblem => {
  const message = oldAgentsMessage([{ name }])
  return { message: formatMessage(message), remedy: remedyFor(message) ?? '' }
}

/** A full etcd makes k3s exit again and again, so its members count as up while systemd restarts them. */
const serverProblem = ({ name: cluster, isFull }: EtcdCluster, server: EtcdServer): EtcdProblem | null => {
  const { host, state } = server
  if (state === 'unreachable') return etcdProblem('unreachable', { cluster, host })
  if (isBelowFloor(server)) return oldAgentProblem(host)
  if (state === 'down') return etcdProblem('stopped', { cluster, host })
  const isUp = state === 'healthy' || (isFull && state !== 'learner')
  return isUp ? null : etcdProblem('unhealthy', { cluster, host })
}

/**
 * Returns why etcd mustn't be defragmented now, or null. While etcd is full, a run in progress doesn't block
 * the defragmentation.
 */
export const findDefragRefusal = (etcd: EtcdCluster): EtcdProblem | null => {
  const args = { cluster: etcd.name }
  if (etcd.isCorrupt) return etcdProblem('corrupt', args)
  if (etcd.isChanging && !etcd.isFull) return etcdProblem('busy', args)
  const problem = etcd.servers.map((server) => serverProblem(etcd, server)).find((one) => one !== null)
  return problem ?? (etcd.listed > etcd.servers.length ? etcdProblem('foreign', args) : null)
}

/** Returns the first server whose k3s hasn't returned yet from the exits that a full etcd caused, or null. */
export const findServerNotUp = ({ name: cluster, servers }: EtcdCluster): EtcdProblem | null => {
  const host = servers.find(({ state, isK3sUp }) => state !== 'healthy' || !isK3sUp)?.host
  return host === undefined ? null : etcdProblem('not-up', { cluster, host })
}
