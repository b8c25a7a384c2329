import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const specOf = (servers: readonly string[], agents = ['worker']): string => `cluster: moved
k3s:
  version: VERSION
servers:
  names: [${servers.join(', ')}]
agents:
  names: [${agents.join(', ')}]
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

// disaster-recovery.slow.test.ts has the other two pairs: SQLite onto an agent, and etcd onto a new host.
describe.skipIf(skipOrFail()).each([
  ['a spare host', 'the only server', ['one']],
  ['an agent', 'each of three servers', ['one', 'two', 'three']],
])('restoring onto %s after %s is lost', (target, _what, servers) => {
  const isAgent = target === 'an agent'
  const volume = '/var/lib/rancher/k3s/storage/pvc-1_default_db'
  let site: Site
  beforeAll(async () => {
    const lost = Object.fromEntries(servers.map((name) => [name, 'server']))
    site = await openSite({ name: 'onto', hosts: { ...lost, worker: 'worker', spare: 'spare' } })
  })
  afterAll(() => site.close())

  const kubectl = async (...args: readonly string[]): Promise<string> => {
    const file = join(site.adminDir, 'moved.yaml')
    writeFileSync(file, await site.must(['kubeconfig', 'moved', '--admin-kubeconfig']), { mode: 0o600 })
    return site.kubectl(file, ...args)
  }

  test('after all servers are lost, a backup is restored and the other agents rejoin', async () => {
    await site.must(
      [
        'apply',
        '-f',
        site.spec('before', specOf(servers, isAgent ? ['worker', 'spare'] : ['worker'])),
        '--yes',
        '--wait',
      ],
      {
        timeoutMs: 900_000,
      },
    )
    const spare = site.lab.host('spare')
    const inode = async (): Promise<string> => (await spare.sh('stat -c %i:%Y /usr/local/bin/k3s')).stdout
    const binary = await inode()
    expect(await spare.sh(`mkdir -p ${volume} && echo rows > ${volume}/rows`)).toMatchObject({ code: 0 })
    const unpinned = "journalctl -u k3s-agent | grep -q 'does not include a CA hash'"
    expect(await site.lab.host('worker').sh(unpinned)).toMatchObject({ code: 1 })
    await kubectl('create', 'configmap', 'before', '-n', 'default')
    await site.must(['snapshot', 'create', 'moved', '--wait'])
    await until('the copy', async () =>
      /manual-.*coordinator/.test(await site.must(['get', 'snapshots', 'moved'])) ? true : null,
    )
    for (const name of servers) await site.lab.host(name).powerCut()
    await until('the loss to be seen', async () => {
      const hosts = await site.must(['get', 'hosts'])
      return servers.every((name) => new RegExp(`^${name} .*(?:unreachable|offline)`, 'm').test(hosts))
        ? true
        : null
    })
    const args = ['restore', 'moved', '--latest', '--onto', 'spare', '--confirm', 'moved', '--wait']
    await site.must(args, { timeoutMs: 600_000 })
    expect(await kubectl('get', 'configmap', 'before', '-n', 'default', '-o', 'name')).toBe(
      'configmap/before\n',
    )
    const nodes = await kubectl('get', 'nodes')
    for (const name of ['worker', 'spare']) expect(nodes).toMatch(new RegExp(`^${name} +Ready`, 'm'))
    expect(nodes).not.toMatch(/^one /m)
    expect((await inode()) === binary).toBe(isAgent)
    expect((await spare.sh(`cat ${volume}/rows`)).stdout).toBe('rows\n')
    // Keep `datastore: etcd` if the cluster had several servers, because a spec with one server defaults to
    // SQLite.
    const after = `${specOf(['spare'])}${servers.length > 1 ? 'datastore: etcd\n' : ''}`
    expect((await site.drover(['apply', '-f', site.spec('after', after)])).stdout).toContain('Nothing to do')
  })
})
