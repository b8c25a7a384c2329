import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { podWithDisruptionBudget } from '../kit/builders/pod-with-budget.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const NodeSchema = z.object({
  metadata: z.object({ labels: z.record(z.string(), z.string()) }),
  spec: z.object({ taints: z.array(z.object({ key: z.string(), effect: z.string() })).default([]) }),
})
const LONG_TIMEOUT = { timeoutMs: 290_000 }
/** Matches the label and taint keys that Kubernetes, k3s and Drover set themselves. */
const SYSTEM_KEY_PATTERN = /(?:^|\.)kubernetes\.io\/|^(?:k3s|drover)\//

const specOf = (agents: string): string => `cluster: labels
k3s: { version: VERSION, origin: cache }
servers: { names: [one] }
agents: { ${agents} }
options: { disable: [traefik, servicelb, metrics-server, coredns, local-storage] }
`
const WITHOUT_AGENTS = specOf('').replace('agents: {  }\n', '')

describe.skipIf(skipOrFail())('labels, taints and draining of an agent Node', () => {
  let site: Site
  let kubeconfig = ''
  const kubectl = (...args: readonly string[]): Promise<string> => site.kubectl(kubeconfig, ...args)
  const nodeLabelsAndTaints = async (): Promise<{ labels: object; taints: readonly string[] }> => {
    const node = NodeSchema.parse(JSON.parse(await kubectl('get', 'node', 'two', '-o', 'json')))
    const labels = Object.entries(node.metadata.labels).filter(([key]) => !SYSTEM_KEY_PATTERN.test(key))
    const taints = node.spec.taints.filter(({ key }) => !SYSTEM_KEY_PATTERN.test(key))
    return {
      labels: Object.fromEntries(labels),
      taints: taints.map(({ key, effect }) => `${key}:${effect}`),
    }
  }
  const invocationIds = (): Promise<string[]> =>
    Promise.all([
      site.lab.host('one').must('systemctl show -p InvocationID k3s'),
      site.lab.host('two').must('systemctl show -p InvocationID k3s-agent'),
    ])
  const apply = (agents: string): Promise<string> =>
    site.must(['apply', '-f', site.spec('labels', specOf(agents)), '--yes', '--wait'], LONG_TIMEOUT)

  beforeAll(async () => {
    site = await openSite({ name: 'labels', hosts: { one: 'server', two: 'worker' } })
    await apply(
      'names: [two], labels: { tier: web, disk: ssd }, taints: [{ key: own, effect: PreferNoSchedule }]',
    )
    kubeconfig = join(site.adminDir, 'labels.kubeconfig')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'labels']), { mode: 0o600 })
  })
  afterAll(() => site.close())

  test("`drover apply` updates labels and taints without restarting k3s, and keeps the user's own labels", async () => {
    expect(await nodeLabelsAndTaints()).toEqual({
      labels: { tier: 'web', disk: 'ssd' },
      taints: ['own:PreferNoSchedule'],
    })
    await kubectl('label', 'node', 'two', 'mine=1')
    const before = await invocationIds()
    const agents = 'names: [two], labels: { tier: db, site: cellar }'
    const plan = await site.must(['plan', '-f', site.spec('labels', specOf(agents))])
    expect(plan).toContain(
      'set site=cellar, tier=db on the Node of two, and remove disk=ssd, own=:PreferNoSchedule',
    )
    expect(plan).not.toMatch(/restart the k3s/)
    await apply(agents)
    expect(await nodeLabelsAndTaints()).toEqual({
      labels: { mine: '1', tier: 'db', site: 'cellar' },
      taints: [],
    })
    expect(await invocationIds()).toEqual(before)
    await until('nothing to do', async () =>
      (await site.drover(['apply', '-f', site.spec('labels', specOf(agents))])).stdout.includes(
        'Nothing to do',
      ),
    )
  })

  test('labels survive a k3s restart and are reapplied when the host rejoins', async () => {
    await site.lab.host('two').must('systemctl restart k3s-agent')
    expect((await nodeLabelsAndTaints()).labels).toEqual({ mine: '1', tier: 'db', site: 'cellar' })
    await site.must(['apply', '-f', site.spec('labels', WITHOUT_AGENTS), '--yes', '--wait'], LONG_TIMEOUT)
    expect(await kubectl('get', 'nodes', '-o', 'name')).not.toContain('node/two')
    await apply('names: [two], labels: { tier: db, site: cellar }')
    expect((await nodeLabelsAndTaints()).labels).toEqual({ tier: 'db', site: 'cellar' })
    await apply('names: [two], labels: { tier: db }')
    expect((await nodeLabelsAndTaints()).labels).toEqual({ tier: 'db' })
  })

  test("a PodDisruptionBudget blocks a host's removal until --force-drain deletes the pod", async () => {
    const owner = await until('the CA of the namespace', async () =>
      kubectl(
        'get',
        'configmap',
        'kube-root-ca.crt',
        '-n',
        'default',
        '-o',
        'jsonpath={.metadata.uid}',
      ).catch(() => null),
    )
    const list = join(site.adminDir, 'pod.json')
    writeFileSync(list, podWithDisruptionBudget('two', owner))
    await kubectl('apply', '-f', list)
    if (site.k3s.isReal)
      await until('the budget to count the pod', async () =>
        (await kubectl('get', 'pdb', 'web', '-n', 'default', '-o', 'jsonpath={.status.currentHealthy}')) ===
        '1'
          ? true
          : null,
      )

    const leave = await site.drover(['apply', '-f', site.spec('leave', WITHOUT_AGENTS), '--yes', '--wait'], {
      timeoutMs: 500_000,
    })
    expect(leave.code).toBe(3)
    const status = (await site.must(['status', 'labels'])).replaceAll(/\s+/g, ' ')
    expect(status).toMatch(
      /two can't be drained.*PodDisruptionBudget default\/web \(disruptionsAllowed: 0 since/,
    )
    expect(status).toContain('Forcing it would delete default/web-1')
    const [, run = ''] = /drover retry (run-\w+) --force-drain two/.exec(status) ?? []
    expect(await kubectl('get', 'pods', '-n', 'default', '-o', 'name')).toContain('web-1')

    await site.must(['retry', run, '--force-drain', 'two', '--wait'], { timeoutMs: 280_000 })
    expect(await kubectl('get', 'nodes', '-o', 'name')).toBe('node/one\n')
  }, 900_000)
})
