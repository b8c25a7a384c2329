import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PlanSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { etcdVotersOn } from './drover/etcd-members.ts'
import { type StepJournal, readStepJournals } from './drover/journal-triggers.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const specOf = (servers: string, agents = ''): string =>
  `cluster: shrink\nk3s: { version: VERSION, origin: cache }\ndatastore: etcd\nservers: { names: [${servers}], accept: { even: for a while } }\n${agents === '' ? '' : `agents: { names: [${agents}] }\n`}`

/** Returns the earliest time at which a step can have ended: when it was received plus its duration. */
const earliestEndOf = ({ at, records }: StepJournal): number =>
  at + Math.max(0, ...records.map((record) => (record.type === 'DONE' ? record.elapsedMs : 0)))

describe.skipIf(skipOrFail())('shrinking a cluster', () => {
  let site: Site
  let kubeconfig = ''
  const host = (name: string): Host => site.lab.host(name)
  const apply = (text: string): Promise<string> =>
    site.must(['apply', '-f', site.spec('shrink', text), '--yes', '--wait'], { timeoutMs: 290_000 })
  const nodes = async (): Promise<readonly string[]> =>
    (await site.kubectl(kubeconfig, 'get', 'nodes', '-o', 'name'))
      .trim()
      .split('\n')
      .map((line) => line.replace('node/', ''))
      .toSorted()
  const isK3sRemoved = async (name: string): Promise<boolean> =>
    (
      await host(name).sh(
        'test -e /usr/local/bin/k3s -o -e /var/lib/rancher/k3s -o -e /etc/systemd/system/k3s.service',
      )
    ).code === 1

  beforeAll(async () => {
    site = await openSite({
      name: 'shrink',
      hosts: { one: 'server', two: 'server', three: 'server', four: 'worker' },
    })
    await apply(specOf('one, two, three', 'four'))
    kubeconfig = join(site.adminDir, 'shrink.kubeconfig')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'shrink']), { mode: 0o600 })
  }, 320_000)
  afterAll(() => site.close())

  test('hosts removed from the spec are drained and uninstalled, and their Nodes and etcd member deleted', async () => {
    const file = site.spec('shrink', specOf('one, two'))
    const planned = PlanSchema.parse(JSON.parse(await site.must(['plan', '-f', file, '-o', 'json'])))
    expect(
      planned.phases
        .flatMap(({ lines }) => lines)
        .filter(({ does }) => JSON.stringify(does.args).includes('three'))
        .map(({ kind, host: by }) => `${kind} ${by}`),
    ).toEqual(['node.drain one', 'etcd.remove one', 'node.delete one'])
    const since = Date.now()
    await apply(specOf('one, two'))
    expect(await nodes()).toEqual(['one', 'two'])
    // k3s must be uninstalled only after the drain, because the kubelet has to stop the evicted pods.
    const drained = readStepJournals(host('one'), since)
      .filter(({ kind }) => kind === 'node.drain')
      .map(earliestEndOf)
      .toSorted((a, b) => a - b)
    const uninstalled = ['three', 'four']
      .map(
        (name) => readStepJournals(host(name), since).find(({ kind }) => kind === 'k3s.uninstall')?.at ?? 0,
      )
      .toSorted((a, b) => a - b)
    expect([drained.length, drained.map((end, index) => end <= (uninstalled[index] ?? 0))]).toEqual([
      2,
      [true, true],
    ])
    for (const name of ['one', 'two']) expect(await etcdVotersOn(host(name))).toEqual(['one', 'two'])
    expect([await isK3sRemoved('three'), await isK3sRemoved('four')]).toEqual([true, true])
  })

  test('shrinking from two servers to one removes the etcd member first, so the API stays available', async () => {
    await apply(specOf('one'))
    await until('an answer of the API', async () =>
      site.kubectl(kubeconfig, 'create', 'configmap', 'after', '-n', 'default').catch(() => null),
    )
    expect([await nodes(), await etcdVotersOn(host('one')), await isK3sRemoved('two')]).toEqual([
      ['one'],
      ['one'],
      true,
    ])
  })

  test('a removed server can rejoin and take over from the first server, keeping all data across a reboot', async () => {
    await apply(specOf('one, two'))
    expect(await etcdVotersOn(host('two'))).toEqual(['one', 'two'])
    await apply(specOf('two'))
    expect([await etcdVotersOn(host('two')), await isK3sRemoved('one')]).toEqual([['two'], true])
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'shrink']), { mode: 0o600 })
    expect(await nodes()).toEqual(['two'])
    await host('two').powerCut()
    await host('two').boot()
    const after = await until('what was written before', async () =>
      site.kubectl(kubeconfig, 'get', 'configmap', 'after', '-n', 'default', '-o', 'name').catch(() => null),
    )
    expect([after, await etcdVotersOn(host('two'))]).toEqual(['configmap/after\n', ['two']])
  })
})
