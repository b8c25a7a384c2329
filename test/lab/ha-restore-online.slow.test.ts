import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { etcdVotersOn } from './drover/etcd-members.ts'
import { readFakeK3sEvents } from './drover/ledger.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const example = new URL('../../deploy/examples/ha-three.yaml', import.meta.url)
const SERVERS = ['one', 'three', 'two'] as const
const LONG_TIMEOUT = { timeoutMs: 580_000 }

describe.skipIf(skipOrFail())('restoring three servers and an agent that are all online', () => {
  let site: Site
  const kubectlVia = (server: string, ...args: readonly string[]): Promise<string> =>
    site.kubectl(join(site.adminDir, `${server}.kubeconfig`), ...args)

  beforeAll(async () => {
    site = await openSite({
      name: 'ha-online',
      hosts: { one: 'server', two: 'server', three: 'server', four: 'worker' },
    })
    const file = site.spec('ha', readFileSync(example, 'utf8').replace('v1.36.2+k3s1', 'VERSION'))
    await site.must(['apply', '-f', file, '--yes', '--wait'], LONG_TIMEOUT)
    for (const server of SERVERS) {
      const text = await site.must(['kubeconfig', 'ha-three', '--server', server])
      writeFileSync(join(site.adminDir, `${server}.kubeconfig`), text, { mode: 0o600 })
    }
  })
  afterAll(() => site.close())

  test('a restore brings back a deleted object and drops a newer one on all three servers', async () => {
    await kubectlVia('one', 'create', 'configmap', 'kept', '-n', 'default')
    await site.must(['snapshot', 'now', 'ha-three'], LONG_TIMEOUT)
    await kubectlVia('one', 'delete', 'configmap', 'kept', '-n', 'default')
    await kubectlVia('one', 'create', 'configmap', 'later', '-n', 'default')
    await site.must(['restore', 'ha-three', '--latest', '--confirm', 'ha-three', '--wait'], LONG_TIMEOUT)
    for (const name of SERVERS) {
      expect(await etcdVotersOn(site.lab.host(name))).toEqual([...SERVERS])
      const configMaps = await kubectlVia(name, 'get', 'configmaps', '-n', 'default', '-o', 'name')
      expect(configMaps).toContain('configmap/kept\n')
      expect(configMaps).not.toContain('configmap/later\n')
    }
    await until('four Ready Nodes', async () => {
      const nodes = await kubectlVia('one', 'get', 'nodes').catch(() => '')
      return nodes.match(/ Ready /g)?.length === 4 ? true : null
    })
    if (site.k3s.isReal) return
    const events = SERVERS.flatMap((name) => readFakeK3sEvents(site.lab.host(name)))
    expect(events.filter(({ event }) => event === 'reset')).toHaveLength(1)
  })
})
