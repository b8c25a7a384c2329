import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { EtcdResponseSchema, PlanSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readFakeK3sEvents } from './drover/ledger.ts'
import { etcdMembersOn, etcdVotersOn } from './drover/etcd-members.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const example = fileURLToPath(new URL('../../deploy/examples/ha-three.yaml', import.meta.url))
const SERVERS = ['one', 'three', 'two'] as const
/** A real k3s can need more than a minute to start beside two others on two cores. */
const BOOT_LIMIT = { limitMs: 180_000 }
const LONG_TIMEOUT = { timeoutMs: 580_000 }

describe.skipIf(skipOrFail())('a three-server HA cluster', () => {
  let site: Site
  let kubeconfig = ''
  let firstServer = ''
  const text = readFileSync(example, 'utf8').replace('v1.36.2+k3s1', 'VERSION')
  const host = (name: string): Host => site.lab.host(name)
  const members = async () =>
    EtcdResponseSchema.parse(JSON.parse(await site.must(['get', 'members', 'ha-three', '-o', 'json'])))
      .members
  /** Runs kubectl against one specific server. */
  const kubectlVia = (name: string, ...args: readonly string[]): Promise<string> => {
    const file = join(site.adminDir, `through-${name}.yaml`)
    writeFileSync(
      file,
      readFileSync(kubeconfig, 'utf8').replaceAll(
        /https:\/\/[^:]+:6443/g,
        `https://${host(name).address}:6443`,
      ),
      { mode: 0o600 },
    )
    return site.kubectl(file, ...args)
  }

  const kubectl = (...args: readonly string[]): Promise<string> => site.kubectl(kubeconfig, ...args)
  /** Waits until all four Nodes are Ready with this version. */
  const allReady = (version: string): Promise<string> =>
    until(`four Ready Nodes with ${version}`, async () => {
      const nodes = await kubectl('get', 'nodes').catch(() => '')
      const ready = nodes.split('\n').filter((line) => line.includes(' Ready ') && line.endsWith(version))
      return ready.length === 4 ? nodes : null
    })

  beforeAll(async () => {
    site = await openSite({
      name: 'ha',
      hosts: { one: 'server', two: 'server', three: 'server', four: 'worker' },
    })
  })
  afterAll(() => site.close())

  test('the plan shows the fault tolerance after each step, and the HA cluster comes up on one approval', async () => {
    const file = site.spec('ha', text)
    const planned = PlanSchema.parse(JSON.parse(await site.must(['plan', '-f', file, '-o', 'json'])))
    const joins = planned.phases
      .flatMap(({ lines }) => lines)
      .filter(({ kind }) => kind === 'k3s.start' || kind === 'etcd.promote')
    firstServer = joins[0]?.host ?? ''
    const [second, third] = SERVERS.filter((name) => name !== firstServer)
    expect(
      joins
        .filter(({ host }) => host !== 'four')
        .map((line) => `${line.kind} ${line.host} ${String(line.voters)} ${String(line.tolerates)}`),
    ).toEqual([
      `k3s.start ${firstServer} 1 0`,
      `k3s.start ${second} 2 0`,
      `etcd.promote ${firstServer} 2 0`,
      `k3s.start ${third} 3 1`,
      `etcd.promote ${firstServer} 3 1`,
    ])
    await site.must(['apply', '-f', file, '--yes', '--wait'], LONG_TIMEOUT)
    kubeconfig = join(site.adminDir, 'ha-three.yaml')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'ha-three']), { mode: 0o600 })
    const nodes = await site.kubectl(kubeconfig, 'get', 'nodes')
    for (const name of SERVERS)
      expect(nodes).toMatch(new RegExp(`^${name} +Ready +\\S*control-plane\\S*etcd`, 'm'))
    expect(nodes).toMatch(/^four +Ready/m)
  })

  test('every server sees three etcd voters, and only one server initialised etcd', async () => {
    for (const name of SERVERS) expect(await etcdVotersOn(host(name))).toEqual(['one', 'three', 'two'])
    if (site.k3s.isReal) return
    expect(
      SERVERS.flatMap((name) => readFakeK3sEvents(host(name))).filter(({ event }) => event === 'initialised'),
    ).toHaveLength(1)
  })

  test('reapplying the same spec does nothing', async () => {
    expect((await site.drover(['apply', '-f', site.spec('ha', text)])).stdout).toContain('Nothing to do')
  })

  test('the API stays available when the first server loses power, and that server later rejoins etcd', async () => {
    const [second = '', third = ''] = SERVERS.filter((name) => name !== firstServer)
    const named = await host(firstServer).must(
      'sed -n "s/^server: //p" /etc/rancher/k3s/config.yaml.d/50-drover.yaml',
    )
    expect([`"https://${host(second).address}:6443"\n`, `"https://${host(third).address}:6443"\n`]).toContain(
      named,
    )
    const before = await etcdMembersOn(host(second))
    const lost = (await members()).find((member) => member.host === firstServer)?.name
    await host(firstServer).powerCut()
    await until('a write through another server', async () =>
      kubectlVia(second, 'create', 'configmap', 'after', '-n', 'default').catch(() => null),
    )
    const fresh = join(site.adminDir, 'through-another.yaml')
    writeFileSync(fresh, await site.must(['kubeconfig', 'ha-three', '--server', third]), { mode: 0o600 })
    expect(readFileSync(fresh, 'utf8')).toContain(`server: https://${host(third).address}:6443\n`)
    expect(await site.kubectl(fresh, 'get', 'configmap', 'after', '-n', 'default', '-o', 'name')).toBe(
      'configmap/after\n',
    )
    await until('the others to miss it', async () =>
      (await members())
        .filter((member) => member.host !== firstServer)
        .every(({ apart }) => apart?.join() === lost)
        ? true
        : null,
    )
    await host(firstServer).boot()
    await until(
      'all to be connected again',
      async () => ((await members()).every(({ apart }) => apart?.length === 0) ? true : null),
      BOOT_LIMIT,
    )
    await until(
      'it answers again',
      async () =>
        kubectlVia(firstServer, 'get', 'configmap', 'after', '-n', 'default', '-o', 'name').catch(() => null),
      BOOT_LIMIT,
    )
    expect((await etcdMembersOn(host(second))).map(({ id }) => id).toSorted()).toEqual(
      before.map(({ id }) => id).toSorted(),
    )
  })

  test('a restore with every host online brings back a deleted object and drops a newer one', async () => {
    await until('every host to be reachable again', async () =>
      (await site.must(['status', 'ha-three'])).includes(' unreachable ') ? null : true,
    )
    await site.must(['snapshot', 'create', 'ha-three'], LONG_TIMEOUT)
    await kubectl('delete', 'configmap', 'after', '-n', 'default')
    await kubectl('create', 'configmap', 'later', '-n', 'default')
    await site.must(['restore', 'ha-three', '--latest', '--confirm', 'ha-three', '--wait'], LONG_TIMEOUT)
    for (const name of SERVERS) {
      expect(await etcdVotersOn(host(name))).toEqual([...SERVERS])
      const configMaps = await kubectlVia(name, 'get', 'configmaps', '-n', 'default', '-o', 'name')
      expect(configMaps).toContain('configmap/after\n')
      expect(configMaps).not.toContain('configmap/later\n')
    }
    await allReady(site.k3s.version)
    if (site.k3s.isReal) return
    const events = SERVERS.flatMap((name) => readFakeK3sEvents(host(name)))
    expect(events.filter(({ event }) => event === 'reset')).toHaveLength(1)
  })

  test('deleting the cluster uninstalls k3s from every host', async () => {
    await site.must(['delete', 'cluster', 'ha-three', '--confirm', 'ha-three', '--wait'], LONG_TIMEOUT)
    for (const name of [...SERVERS, 'four'])
      expect(await host(name).sh('test -e /usr/local/bin/k3s')).toMatchObject({ code: 1 })
  })
})
