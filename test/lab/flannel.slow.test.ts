import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startTestPod, type TestPod, POD_PORT } from './drover/pods.ts'
import { openSite, type Site } from './drover/site.ts'
import { toUrlHost } from './network.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const NAMES = ['one', 'two'] as const

const specWith = (backend: string, network: string): string => `cluster: net
k3s:
  version: VERSION
servers:
  names: [one]
agents:
  names: [two]
network: ${network}
serverOptions:
  flannel-backend: ${backend}
`

describe.skipIf(skipOrFail()).each([
  ['debian-12', { network: '{}', pods: '10.42', link: 'flannel.1' }],
  [
    'IPv6 alone',
    { network: '{ pods: fd42::/48, services: fd43::/112 }', pods: 'fd42', link: 'flannel-v6.1' },
  ],
] as const)('changing the flannel backend on %s hosts', (kind, { network, pods, link }) => {
  let site: Site
  beforeAll(async () => {
    site = await openSite({ name: 'flannel', kind, hosts: { one: 'server', two: 'worker' } })
  })
  afterAll(() => site.close())

  const apply = (backend: string): Promise<string> =>
    site.must(['apply', '-f', site.spec(backend, specWith(backend, network)), '--yes', '--wait'], {
      timeoutMs: 600_000,
    })
  const starts = (): Promise<readonly string[]> =>
    Promise.all(
      NAMES.map((name) => site.lab.host(name).must("systemctl show -p InvocationID 'k3s*.service'")),
    )
  /** Returns a host's flannel interfaces, and its direct routes over eth0 to another host's pods. */
  const flannelState = async (name: string): Promise<object> => {
    const host = site.lab.host(name)
    const routes = `{ ip -4 route; ip -6 route; } | sed -n 's/^${pods}.* dev \\(eth0\\) .*/\\1/p'`
    return {
      links: await host.must('ls /sys/class/net | grep flannel || :'),
      routes: await host.must(routes),
    }
  }
  const waitForPod = async (pod: TestPod): Promise<true> =>
    until('the pod to answer the other host', async () => {
      const url = `http://${toUrlHost(pod.ip)}:${String(POD_PORT)}/`
      const result = await site.lab.host('one').sh(`curl -gs -o /dev/null -m 2 ${url}`)
      return result.code === 0 ? true : null
    })

  test('switching the flannel backend warns in the plan, restarts k3s and cleans up the old backend', async () => {
    await apply('vxlan')
    const before = await starts()
    const planned = await site.must(['plan', '-f', site.spec('next', specWith('host-gw', network))])
    expect(planned).toContain(
      'pods on different hosts lose their network until k3s has restarted on all of them',
    )
    const { isReal } = site.k3s
    const one = site.lab.host('one')
    const two = site.lab.host('two')
    const pod = isReal ? await startTestPod({ on: two, server: one, isReal, index: 1, hostPorts: [] }) : null
    await apply('host-gw')
    const after = await starts()
    expect(after.map((start, at) => start === before[at])).toEqual([false, false])
    expect(
      (await site.drover(['apply', '-f', site.spec('again', specWith('host-gw', network))])).stdout,
    ).toContain('Nothing to do')
    if (pod === null) return
    for (const name of NAMES) expect(await flannelState(name)).toEqual({ links: '', routes: 'eth0\n' })
    expect(await waitForPod(pod)).toBe(true)
    await apply('vxlan')
    for (const name of NAMES) expect(await flannelState(name)).toEqual({ links: `${link}\n`, routes: '' })
    expect(await waitForPod(pod)).toBe(true)
    await apply('host-gw')
    await site.must(['delete', 'cluster', 'net', '--confirm', 'net', '--wait'], { timeoutMs: 280_000 })
    for (const name of NAMES) expect(await flannelState(name)).toEqual({ links: '', routes: '' })
  })
})
