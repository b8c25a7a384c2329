import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { etcdVotersOn } from './drover/etcd-members.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const specOf = (admin: string, servers: readonly string[]): string => `cluster: lasting
k3s:
  version: VERSION
servers:
  names: [${servers.join(', ')}]
agents:
  names: [worker]
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
firewall:
  admins: [${admin}]
  expose:
    - ports: [6443]
      to: admins
`

describe.skipIf(skipOrFail())('a permanently lost server', () => {
  let site: Site
  beforeAll(async () => {
    const hosts = { one: 'server', two: 'server', three: 'server', worker: 'worker', spare: 'spare' }
    site = await openSite({ name: 'lasting', hosts })
  })
  afterAll(() => site.close())

  const kubectl = async (...args: readonly string[]): Promise<string> => {
    const file = join(site.adminDir, 'lasting.yaml')
    writeFileSync(file, await site.must(['kubeconfig', 'lasting', '--admin-kubeconfig']), { mode: 0o600 })
    return site.kubectl(file, ...args)
  }
  test('a dead server is replaced by a spare host, and k3s is removed from it when it comes back', async () => {
    const { lab } = site
    const before = site.spec('before', specOf(lab.admin.address, ['one', 'two', 'three']))
    await site.must(['apply', '-f', before, '--yes', '--wait'], { timeoutMs: 900_000 })
    await kubectl('create', 'configmap', 'before', '-n', 'default')
    await lab.host('three').powerCut()
    const replace = ['replace', 'host', 'three', '--with', 'spare', '--yes', '--wait']
    await until('nobody to hear of it any more', async () => {
      const { code, stderr } = await site.drover(['replace', 'host', 'three'])
      return code === 3 && !/is connected|still runs|still Ready/.test(stderr) ? true : null
    })
    await site.must(replace, { timeoutMs: 900_000 })
    expect(await etcdVotersOn(lab.host('one'))).toEqual(['one', 'spare', 'two'])
    const nodes = await kubectl('get', 'nodes')
    for (const name of ['one', 'two', 'spare', 'worker'])
      expect(nodes).toMatch(new RegExp(`^${name} +Ready`, 'm'))
    expect(nodes).not.toMatch(/^three /m)
    expect(await kubectl('get', 'configmap', 'before', '-n', 'default', '-o', 'name')).toContain('before')
    await lab.host('three').boot()
    await until('k3s to be gone from it', async () =>
      (await lab.host('three').sh('test -e /etc/systemd/system/k3s.service || test -e /var/lib/rancher/k3s'))
        .code === 0
        ? null
        : true,
    )
    await until('its firewall to be gone', async () =>
      (await lab.host('three').sh('nft list table inet drover')).code === 0 ? null : true,
    )
    expect(await site.must(['get', 'hosts'])).toMatch(/^three +active +connected +- /m)
    expect(await etcdVotersOn(lab.host('one'))).toEqual(['one', 'spare', 'two'])
    const after = site.spec('after', specOf(lab.admin.address, ['one', 'two', 'spare']))
    expect((await site.drover(['apply', '-f', after])).stdout).toContain('Nothing to do')
  })
})
