import { expect } from 'vitest'
import { readDrain } from '../../../../packages/agent/src/core/k3s/drain-words.ts'
import {
  HELD_QUERIES,
  readFullBudgets,
  readPods,
  sayForced,
  sayHeld,
} from '../../../../packages/agent/src/core/k3s/held-pods.ts'
import { guardedPod } from '../../../kit/builders/guarded-pod.ts'
import type { Host } from '../../../lab/host.ts'
import type { Chapter, Fact, Site } from '../site.ts'
import { until } from '../until.ts'

const kubectl = (server: Host, args: readonly string[], stdin?: string): ReturnType<Host['exec']> =>
  server.exec(['/usr/local/bin/k3s', 'kubectl', ...args], stdin === undefined ? {} : { stdin })

const read = async (server: Host, args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await kubectl(server, args)
  if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${stderr}`)
  return stdout
}

const prepare = async ({ server, subject }: Site): Promise<void> => {
  const owner = ['get', 'configmap', 'kube-root-ca.crt', '-o', 'jsonpath={.metadata.uid}']
  const made = await kubectl(server, ['apply', '-f', '-'], guardedPod(server.name, await read(server, owner)))
  expect(made.stderr).toBe('')
  if (subject.kind === 'k3s')
    await until(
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

const held: Fact = {
  name: 'a budget without room holds its pod: kubectl names the pod, and the rest can be asked for',
  check: async ({ server }) => {
    const { code, stderr } = await drain(server)
    const words = readDrain(stderr)
    expect([code, words]).toEqual([1, { held: ['default/web-1'], alone: [] }])
    const pods = readPods(
      await read(server, HELD_QUERIES.pods(server.name)),
      await read(server, HELD_QUERIES.volumes),
    )
    const budgets = readFullBudgets(await read(server, HELD_QUERIES.budgets))
    expect(sayHeld(words.held, { pods, budgets })).toMatch(
      /^PodDisruptionBudget default\/web \(disruptionsAllowed: 0 since 20\d\d-\S+Z\) holds default\/web-1$/,
    )
    expect(sayForced(pods)).toBe(
      '. Forcing it would delete default/web-1; lost with the host: data of default/web-1 (emptyDir cache)',
    )
  },
}

const forced: Fact = {
  name: 'with --force and --disable-eviction the pod is deleted all the same',
  check: async ({ server }) => {
    const { code, stderr } = await drain(server, '--force', '--disable-eviction')
    expect([code, readDrain(stderr)]).toEqual([0, { held: [], alone: [] }])
    expect(await read(server, HELD_QUERIES.pods(server.name))).not.toContain('web-1')
    await read(server, ['uncordon', server.name])
    await read(server, ['delete', 'pdb', 'web'])
  },
}

/** Checks how `kubectl drain` reports pods blocked by a PodDisruptionBudget, and what forcing it does. */
export const drains: Chapter = { title: 'a drain', prepare, facts: [held, forced] }
