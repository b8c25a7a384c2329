import { expect } from 'vitest'
import {
  describeBlockedPods,
  describeForcedDrain,
  DRAIN_QUERIES,
  parseDrainOutput,
  parseEvictedPods,
  parseBudgets,
} from '../../../../packages/agent/src/core/kubernetes/drain-blockers.ts'
import { podWithDisruptionBudget } from '../../../kit/builders/pod-with-budget.ts'
import type { Host } from '../../../lab/host.ts'
import type { K3sCheck, K3sCheckGroup, K3sTestHosts } from '../site.ts'
import { pollUntil } from '../poll.ts'

const kubectl = (server: Host, args: readonly string[], stdin?: string): ReturnType<Host['exec']> =>
  server.exec(['/usr/local/bin/k3s', 'kubectl', ...args], stdin === undefined ? {} : { stdin })

const read = async (server: Host, args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await kubectl(server, args)
  if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${stderr}`)
  return stdout
}

const prepare = async ({ server, subject }: K3sTestHosts): Promise<void> => {
  const owner = ['get', 'configmap', 'kube-root-ca.crt', '-o', 'jsonpath={.metadata.uid}']
  const made = await kubectl(
    server,
    ['apply', '-f', '-'],
    podWithDisruptionBudget(server.name, await read(server, owner)),
  )
  expect(made.stderr).toBe('')
  if (subject.kind === 'k3s')
    await pollUntil(
      'the budget to count the pod that runs',
      async () =>
        (await read(server, ['get', 'pdb', 'web', '-o', 'jsonpath={.status.currentHealthy}'])) === '1',
    )
}

const drain = (server: Host, ...more: readonly string[]): ReturnType<Host['exec']> =>
  kubectl(server, [
    'drain',
    server.name,
    '--ignore-daemonsets',
    '--delete-emptydir-data',
    '--timeout=5s',
    ...more,
  ])

const blocked: K3sCheck = {
  name: 'an exhausted disruption budget blocks an eviction: kubectl names the pod, and the details can be queried',
  check: async ({ server }) => {
    const { code, stderr } = await drain(server)
    const words = parseDrainOutput(stderr)
    expect([code, words]).toEqual([1, { blocked: ['default/web-1'], withoutController: [] }])
    const pods = parseEvictedPods(
      await read(server, DRAIN_QUERIES.pods(server.name)),
      await read(server, DRAIN_QUERIES.volumes),
    )
    const budgets = parseBudgets(await read(server, DRAIN_QUERIES.budgets))
    expect(describeBlockedPods(words.blocked, { pods, budgets })).toMatch(
      /^PodDisruptionBudget default\/web \(disruptionsAllowed: 0 since 20\d\d-\S+Z\) holds default\/web-1$/,
    )
    expect(describeForcedDrain(pods)).toBe(
      '. Forcing it would delete default/web-1; lost with the host: data of default/web-1 (emptyDir cache)',
    )
  },
}

const forced: K3sCheck = {
  name: '--force with --disable-eviction deletes the pod anyway',
  check: async ({ server }) => {
    const { code, stderr } = await drain(server, '--force', '--disable-eviction')
    expect([code, parseDrainOutput(stderr)]).toEqual([0, { blocked: [], withoutController: [] }])
    expect(await read(server, DRAIN_QUERIES.pods(server.name))).not.toContain('web-1')
    await read(server, ['uncordon', server.name])
    await read(server, ['delete', 'pdb', 'web'])
  },
}

/** Checks how `kubectl drain` reports pods blocked by a PodDisruptionBudget, and what forcing it does. */
export const drainChecks: K3sCheckGroup = { title: 'a drain', prepare, facts: [blocked, forced] }
