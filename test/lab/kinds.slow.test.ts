import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startTestPod, POD_PORT } from './drover/pods.ts'
import { reachablePortsFrom } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import { HOST_KINDS, type HostKindName } from './host-kinds.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'
import { toUrlHost, isIpv6 } from './network.ts'

const NAMES = Object.keys(HOST_KINDS) as HostKindName[]

const specFor = (admin: string): string => `cluster: kind
k3s:
  version: VERSION
datastore: etcd
servers:
  names: [one]
agents:
  names: [two]
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
network:
  pods: ${isIpv6(admin) ? 'fd42::/48' : '10.42.0.0/16'}
  services: ${isIpv6(admin) ? 'fd43::/112' : '10.43.0.0/16'}
firewall:
  admins: [${admin}]
  expose:
    - ports: [6443]
      to: admins
`

describe.skipIf(skipOrFail()).each(NAMES)('hosts of type %s', (kind) => {
  let site: Site
  beforeAll(async () => {
    site = await openSite({ name: 'kinds', kind, hosts: { one: 'server', two: 'worker' } })
  })
  afterAll(() => site.close())

  test('hosts of each supported type form an etcd cluster with a working firewall and snapshots', async () => {
    const { lab } = site
    const file = site.spec('kind', specFor(lab.admin.address))
    await site.must(['apply', '-f', file, '--yes', '--wait'], { timeoutMs: 290_000 })
    const kubeconfig = join(site.adminDir, 'kubeconfig')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'kind']), { mode: 0o600 })
    const nodes = await site.kubectl(kubeconfig, 'get', 'nodes', '-o', 'wide')
    for (const host of lab.hosts())
      expect(nodes).toMatch(new RegExp(`^${host.name} +Ready .* ${host.address} `, 'm'))
    const one = lab.host('one')
    const two = lab.host('two')
    expect(await reachablePortsFrom(lab.admin, one.address, [22, 6443])).toEqual([22, 6443])
    expect(await reachablePortsFrom(lab.stranger, one.address, [22, 6443, 10250])).toEqual([])
    expect(await site.must(['status', 'kind'])).toContain(`API up   https://${toUrlHost(one.address)}:6443`)
    expect(await site.must(['apply', '-f', file])).toContain('Nothing to do')
    await site.must(['snapshot', 'create', 'kind', '--wait'])
    if (!site.k3s.isReal) return
    const pod = await startTestPod({ on: two, server: one, isReal: true, index: 1, hostPorts: [] })
    await until('the pod to answer the other host', async () =>
      (await one.sh(`curl -gs -o /dev/null -m 2 http://${toUrlHost(pod.ip)}:${String(POD_PORT)}/`)).code === 0
        ? true
        : null,
    )
  })
})
