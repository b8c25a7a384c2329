import { DroverError, k3sUnitOf, type Role, type StepKind } from '@drover/protocol'
import { isExiting } from '../../core/k3s/log-lines.ts'
import { withStartProgress } from '../../core/k3s/start-progress.ts'
import type { HostReader } from '../../host/host.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'
import { readOpenPorts } from '../../host/read/network.ts'
import type { StepContext } from '../shared/step.ts'
import { logCursorOfOrder } from './start-k3s.ts'
import { type K3sStartLog, openStartLog } from './wait-until-up.ts'
import { notVotingReason } from '../../core/etcd/membership.ts'
import { readEtcdMemberFact } from '../../facts/readers/etcd.ts'
import { isK3sUp } from '../../host/read/services.ts'

/** The role to check and, for a server, its datastore. */
type ReadinessTarget = { readonly role: Role; readonly datastore: 'sqlite' | 'etcd' }

/** Returns why k3s isn't ready, or null if it is. A server on etcd is only ready once its member is a voter. */
export const k3sNotReadyReason = async (
  host: HostReader,
  { role, datastore }: ReadinessTarget,
): Promise<string | null> => {
  const unit = await host.units.state(k3sUnitOf(role))
  if (!(await isK3sUp(host, role, unit))) return `its service is ${unit.active}`
  if (role === 'agent') return null
  const response = await host.kube.getAsAdmin('/readyz')
  if (response === null) return "/readyz isn't responding"
  if (response.status !== 200 || response.body.trim() !== 'ok') {
    const failed = response.body.match(/^\[-\].*/gm)?.join(' ') ?? response.body
    return `/readyz returns ${String(response.status)} ${failed.slice(0, 200)}`
  }
  return datastore === 'etcd' ? notVotingReason(await readEtcdMemberFact(host)) : null
}

/** Each poll starts processes, so a k3s that works is only watched once a second. */
const POLL_INTERVAL_MS = { waiting: 500, watching: 1_000 } as const
const MAX_POLLS = 120

/**
 * After a restart, k3s must stay up for three seconds. Its kubelet and controllers start after it reports
 * ready.
 */
export const POLLS_AFTER_RESTART = 4

/** `polls` is how many polls in a row must find k3s and its kubelet working. With 0, only k3s is checked. */
export type StabilityTarget = ReadinessTarget & { readonly polls: number }

const NO_KUBELET = "its kubelet isn't responding yet"

const KUBELET_HEALTH_PORT = 10_248

/** An open health port also counts, in case the request doesn't reach the kubelet's address. */
const isKubeletUp = async (host: HostReader): Promise<boolean> =>
  (await host.kube.isKubeletHealthy()) || (await readOpenPorts(host)).has(KUBELET_HEALTH_PORT)

/** Returns why k3s isn't working, or null. Throws if its log shows that waiting won't help. */
const findProblem = async (
  host: HostReader,
  target: StabilityTarget,
  log: K3sStartLog,
): Promise<string | null> => {
  let problem = await k3sNotReadyReason(host, target)
  if (problem === null && target.polls > 0) {
    await log.read()
    if (isExiting(log.diagnostic)) problem = 'it is exiting'
    else return (await isKubeletUp(host)) ? null : NO_KUBELET
  }
  if (problem !== null) await log.poll(await host.units.state(k3sUnitOf(target.role)))
  return problem
}

/** Waits up to a minute until a k3s that has reported ready really works. Throws a k3s.* error otherwise. */
export const waitUntilK3sStable = async (
  host: HostReader,
  context: Pick<StepContext<StepKind>, 'order' | 'elapsed' | 'reportProgress' | 'signal'>,
  target: StabilityTarget,
): Promise<void> => {
  const log = openStartLog(host, target.role, await logCursorOfOrder(host, target.role, context.order.id))
  const report = skipRepeatedMessages(context.reportProgress)
  let good = 0
  let polledAt = 0
  const until = (): boolean => good >= Math.max(1, target.polls)
  // The observation period begins when the first successful poll ends. The duration of each later poll is
  // subtracted from the pause that follows it.
  const intervalMs = (): number =>
    good === 0
      ? POLL_INTERVAL_MS.waiting
      : Math.max(0, POLL_INTERVAL_MS.watching - (good > 1 ? context.elapsed() - polledAt : 0))
  const options = { intervalMs, retries: MAX_POLLS, signal: context.signal, until }
  const problem = await poll(host, options, async () => {
    polledAt = context.elapsed()
    const found = await findProblem(host, target, log)
    good = found === null ? good + 1 : 0
    if (found !== null) report(withStartProgress(found, log.lines))
    return found
  })
  // An unresponsive kubelet isn't an error, because k3s exits if its kubelet fails. The kubelet may be
  // importing images or have no health port, and the run still waits for the Node.
  if (problem === null || problem === NO_KUBELET) return
  throw new DroverError('k3s.start', withStartProgress(problem, log.lines), {
    evidence: log.lines.slice(-40).join('\n'),
  })
}
