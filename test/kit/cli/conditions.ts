import type { ClusterConditions, Condition } from '@drover/protocol'
import { FAKE_CLOCK_START } from './fake-io.ts'

/** Builds a condition that has been True for three minutes. */
export const buildSampleCondition = (type: Condition['type'], patch: Partial<Condition> = {}): Condition => ({
  type,
  status: 'True',
  reason: 'Passed',
  message: 'The check passed.',
  evidence: null,
  remedy: null,
  command: null,
  hosts: [],
  lastTransitionTime: FAKE_CLOCK_START - 180_000,
  muted: null,
  ...patch,
})

/** The condition of a host on which k3s was stopped. */
export const k3sStoppedOn = (host: string): Condition =>
  buildSampleCondition('K3sRunning', {
    status: 'False',
    reason: 'K3sStopped',
    message: `k3s is stopped on ${host}.`,
    evidence: 'k3s.service is inactive',
    remedy: 'To fix it, run `drover apply home`.',
    command: 'drover apply home',
    hosts: [host],
  })

/** The conditions of cluster `home` with hosts node-1 to node-N, where k3s is stopped on some. */
export const buildSampleConditions = (
  count: number,
  isStopped: (host: string) => boolean = () => false,
): ClusterConditions => {
  const names = Array.from({ length: count }, (_, at) => `node-${String(at + 1)}`)
  const stopped = names.filter(isStopped)
  const effect: Partial<Condition> = {
    status: 'False',
    reason: 'NodeNotReady',
    message: "A Node isn't Ready.",
    causedBy: 'K3sStopped',
    hosts: stopped,
  }
  return {
    cluster: 'home',
    healthy: stopped.length === 0,
    conditions: [buildSampleCondition('NodesReady', stopped.length === 0 ? {} : effect)],
    hosts: names.map((name) => ({
      name,
      conditions: [
        buildSampleCondition('DiskAvailable'),
        isStopped(name) ? k3sStoppedOn(name) : buildSampleCondition('K3sRunning'),
      ],
    })),
  }
}
