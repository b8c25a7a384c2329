import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { PlanSchema, FALLBACK_ROUTE } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { leftoversOfK3s, type HostFingerprint, captureHostFingerprint } from './drover/host-fingerprint.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const example = fileURLToPath(new URL('../../deploy/examples/no-route.yaml', import.meta.url))
const PLACEHOLDER_ROUTE = `default via ${FALLBACK_ROUTE.gateway} dev ${FALLBACK_ROUTE.link} proto static metric ${String(FALLBACK_ROUTE.metric)}`

describe.skipIf(skipOrFail())('a cluster on a network with no default route', () => {
  let site: Site
  let hosts: readonly Host[] = []
  let before: readonly HostFingerprint[] = []
  const captureState = (host: Host): Promise<HostFingerprint> =>
    captureHostFingerprint(host, { without: ['/var/lib/drover', '/etc/rancher'] })
  const defaults = async (host: Host): Promise<string> => (await host.must('ip -4 route show default')).trim()
  const toService = (host: Host) => host.exec(['ip', '-4', 'route', 'get', '10.43.0.1'])

  beforeAll(async () => {
    site = await openSite({ name: 'no-route', hosts: { one: 'server', two: 'worker' }, defaultRoute: false })
    hosts = ['one', 'two'].map((name) => site.lab.host(name))
    before = await Promise.all(hosts.map(captureState))
  })
  afterAll(() => site.close())

  test('the plan adds a placeholder default route on each host and explains why', async () => {
    const file = site.spec('home', readFileSync(example, 'utf8').replace('v1.36.2+k3s1', 'VERSION'))
    const planned = PlanSchema.parse(JSON.parse(await site.must(['plan', '-f', file, '-o', 'json'])))
    const lines = planned.phases.flatMap((phase) => phase.lines).filter(({ kind }) => kind === 'route.keep')
    expect(lines.map(({ host }) => host).toSorted()).toEqual(['one', 'two'])
    expect(lines[0]?.touches).toContainEqual({
      what: 'route',
      name: `default via ${FALLBACK_ROUTE.gateway} dev ${FALLBACK_ROUTE.link} metric ${String(FALLBACK_ROUTE.metric)}`,
      how: 'made',
    })
    for (const host of hosts) expect((await toService(host)).stderr).toContain('Network is unreachable')
    expect(await site.must(['describe', 'plan', planned.id, '--steps'])).toContain(
      'one has no IPv4 default route (none in /proc/net/route)',
    )
    const output = await site.must(['apply', '-f', file, '--yes', '--wait'], { timeoutMs: 280_000 })
    expect(output).toMatch(/run run-[a-z2-7]{16} done\nDone: \d+ steps? in .*\nNext: drover .*\n$/)
  })

  test('without a real default route, nodes are Ready and reach Service IPs from their own addresses', async () => {
    const kubeconfig = join(site.adminDir, 'home.yaml')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'home']), { mode: 0o600 })
    const nodes = await site.kubectl(kubeconfig, 'get', 'nodes', '-o', 'wide')
    for (const host of hosts) {
      expect(nodes).toMatch(
        new RegExp(`^${host.name} +Ready .* ${host.address.replaceAll('.', '\\.')} `, 'm'),
      )
      expect(await defaults(host)).toBe(PLACEHOLDER_ROUTE)
      expect((await toService(host)).stdout).toContain(`10.43.0.1 dev eth0 src ${host.address}`)
      if (site.k3s.isReal)
        await until('the API under its service address', async () =>
          (await host.sh('curl -sk -m 3 https://10.43.0.1/version')).stdout === '' ? null : true,
        )
    }
  })

  test("the host inventory omits Drover's placeholder interface and its default route", async () => {
    const { inventory } = await until('an inventory from after the run', async () => {
      const host = await site.inventory('two')
      return host.inventory.network?.routes.some(({ metric }) => metric === FALLBACK_ROUTE.metric) === true
        ? host
        : null
    })
    expect(inventory.network?.defaultRoute).toBeNull()
    expect(inventory.network?.nics.map(({ name }) => name)).toEqual(['eth0'])
  })

  test('the placeholder route is removed automatically when a real default route appears', async () => {
    const two = site.lab.host('two')
    await two.must(`ip route add default via ${site.lab.gateway} metric 1024`)
    await until('the made link to go', async () =>
      (await two.sh(`ip link show ${FALLBACK_ROUTE.link}`)).code === 0 ? null : true,
    )
    expect(await defaults(two)).toBe(`default via ${site.lab.gateway} dev eth0 metric 1024`)
    expect(
      (
        await site.drover([
          'apply',
          '-f',
          site.spec('again', readFileSync(example, 'utf8').replace('v1.36.2+k3s1', 'VERSION')),
        ])
      ).stdout,
    ).toContain('Nothing to do')
    await two.must(`ip route delete default via ${site.lab.gateway}`)
    await until('the made route', async () => ((await defaults(two)) === PLACEHOLDER_ROUTE ? true : null))
  })

  test('the Drover agent restores the route to Service IPs after systemd-networkd removes it', async () => {
    const one = site.lab.host('one')
    await one.must('systemctl stop drover-agent; networkctl reconfigure eth0')
    await until('it to have taken the route', async () =>
      (await one.must('ip -4 route show 10.43.0.0/16')) === '' ? true : null,
    )
    expect(await defaults(one)).toBe(PLACEHOLDER_ROUTE)
    await one.must('systemctl start drover-agent')
    await until('both routes', async () =>
      (await defaults(one)) === PLACEHOLDER_ROUTE &&
      (await toService(one)).stdout.includes(`dev eth0 src ${one.address}`)
        ? true
        : null,
    )
  })

  test("deleting the cluster restores the hosts' previous state", async () => {
    await site.must(['delete', 'cluster', 'home', '--confirm', 'home', '--wait'], { timeoutMs: 280_000 })
    for (const [index, host] of hosts.entries()) {
      expect(leftoversOfK3s(before[index] ?? [], await captureState(host))).toEqual([])
      expect(await defaults(host)).toBe('')
    }
  })
})
