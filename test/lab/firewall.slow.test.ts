import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { ClusterResponseSchema, PlanSchema, RunResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { kubectl, startTestPod, type TestPod, POD_PORT } from './drover/pods.ts'
import { dialTcp, type CommandRunner, reachablePortsFrom, sendUdp, watchUdp } from './drover/port-probes.ts'
import { listResources, openSite, describeHost, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

/**
 * The two-vps example spec, with the lab's admin machine as the firewall's admin address. Port 6443 is open
 * to cluster nodes only, as the example's guide documents.
 */
const SPEC = readFileSync(
  fileURLToPath(new URL('../../deploy/examples/two-vps.yaml', import.meta.url)),
  'utf8',
)
  .replace('v1.36.2+k3s1', 'VERSION')
  .replace('203.0.113.0/24', '10.0.0.2/32')
  // Remove the add-ons, because their charts would need Internet access.
  .replace(/^addons:[^]*/m, '')
const CLUSTER = 'two-vps'
/** SSH, HTTP(S), etcd, the embedded registry, the API, the supervisor, the kubelet and a NodePort. */
const PORTS = [22, 80, 443, 2379, 5001, 6443, 9345, 10_250, 30_080]
const VXLAN = 8472
/** A host port that forwards to the workload but isn't exposed in the spec. */
const UNEXPOSED_PORT = 8081

describe.skipIf(skipOrFail())('the firewall of the two-vps example', () => {
  let site: Site
  let one: Host
  let two: Host
  let three: Host

  /** Returns the ports of a host that each source can connect to. */
  const reachablePorts = async (
    of: Host,
    from: Readonly<Record<string, CommandRunner>>,
  ): Promise<Record<string, readonly number[]>> =>
    Object.fromEntries(
      await Promise.all(
        Object.entries(from).map(
          async ([name, place]) => [name, await reachablePortsFrom(place, of.address, PORTS)] as const,
        ),
      ),
    )

  const vxlanFrom = async (of: Host, from: readonly CommandRunner[]): Promise<readonly string[]> => {
    const watch = await watchUdp(of, VXLAN)
    await Promise.all(from.map((place) => sendUdp(place, of.address, VXLAN)))
    const sources = (await watch.sources()).toSorted()
    await watch.end()
    return sources
  }

  beforeAll(async () => {
    site = await openSite({ name: 'firewall', hosts: { one: 'master', two: 'worker', three: null } })
    one = site.lab.host('one')
    two = site.lab.host('two')
    three = site.lab.host('three')
  })
  afterAll(() => site.close())

  test('without a firewall, an outside machine reaches every port', async () => {
    expect(await reachablePorts(one, { stranger: site.lab.stranger })).toEqual({ stranger: PORTS })
    expect(await vxlanFrom(one, [site.lab.stranger])).toEqual([site.lab.stranger.address])
  })

  test('the plan lists which machines probe new firewall rules, and commits the rules before k3s starts', async () => {
    const planned = PlanSchema.parse(
      JSON.parse(await site.must(['plan', '-f', site.spec('two', SPEC), '-o', 'json'])),
    )
    const kinds = planned.phases.flatMap(({ lines }) => lines.map(({ kind, host }) => `${kind} ${host}`))
    expect(kinds.indexOf('firewall.commit one')).toBeLessThan(kinds.indexOf('k3s.start one'))
    expect(kinds.indexOf('firewall.stage one')).toBeGreaterThan(kinds.indexOf('firewall.commit two'))
    const waits = planned.phases
      .flatMap(({ lines }) => lines.flatMap((line) => line.waits))
      .filter(({ reason }) => reason.code === 'wait.witness')
    expect(waits.map(({ on, reason }) => [on, reason.args])).toEqual([
      [['two'], { witnesses: 'the coordinator, one', ports: '22, 10250' }],
      [['one'], { witnesses: 'the coordinator, two', ports: '22, 6443, 10250' }],
    ])
    expect(planned.findings.filter(({ said: { code } }) => /firewall|witness|unguarded/.test(code))).toEqual(
      [],
    )
  })

  test('a plan is rejected if its firewall rules would block an SSH session that is open now', async () => {
    const session = site.lab.stranger.spawn(
      [
        process.execPath,
        '-e',
        `require('node:net').connect(22, '${one.address}').resume(); setInterval(() => {}, 1000)`,
      ],
      { stdio: 'ignore' },
    )
    const plan = async (): Promise<string> =>
      (await site.drover(['plan', '-f', site.spec('two', SPEC)])).stdout
    const cut = `the firewall on one would block SSH sessions that are open now: ${site.lab.stranger.address} to port 22`
    await until('the finding', async () => ((await plan()).includes(cut) ? true : null), { everyMs: 1_000 })
    expect((await site.drover(['apply', '-f', site.spec('two', SPEC), '--yes'])).stderr).toContain(
      'nothing was changed',
    )
    session.kill('SIGKILL')
    await until('a plan without it', async () => ((await plan()).includes(cut) ? null : true), {
      everyMs: 1_000,
    })
  })

  test('the cluster comes up with the firewall on', async () => {
    const output = await site.must(['apply', '-f', site.spec('two', SPEC), '--yes', '--wait'], {
      timeoutMs: 280_000,
    })
    expect(output).toMatch(/run run-\S+ done\nDone: \d+ steps? in .*\nNext: drover .*\n$/)
    const [run] = await listResources(site, 'runs', RunResponseSchema)
    expect(run?.orders.filter(({ kind, attempt }) => kind.startsWith('firewall') && attempt > 1)).toEqual([])
    const [, worker] = await Promise.all([describeHost(site, 'one'), describeHost(site, 'two')])
    expect(worker.firewall).toMatchObject({ state: 'on', inCharge: null })
    expect(await site.must(['describe', 'host', 'one'])).toMatch(/Firewall[^]*on, rules [0-9a-f]{12}/)
    expect(await site.must(['status', CLUSTER])).toMatch(/FIREWALL/)
  })

  test('outsiders, admins and other nodes each reach exactly the documented ports through the firewall', async () => {
    const { admin, stranger } = site.lab
    expect(await reachablePorts(one, { stranger, admin, worker: two })).toEqual({
      stranger: [],
      admin: [22],
      worker: [6443, 10_250],
    })
    expect(await reachablePorts(two, { stranger, admin, server: one })).toEqual({
      stranger: [80, 443],
      admin: [22, 80, 443],
      server: [80, 443, 10_250],
    })
    expect(await vxlanFrom(one, [admin, stranger, two])).toEqual([two.address])
    expect(await vxlanFrom(two, [admin, stranger, one])).toEqual([one.address])
  })

  test("a workload is reachable only on exposed ports 80 and 443, and pods can't reach SSH on any host", async () => {
    const { admin, stranger, router } = site.lab
    const { isReal } = site.k3s
    const web = await startTestPod({
      on: two,
      server: one,
      isReal,
      index: 1,
      hostPorts: [80, 443, UNEXPOSED_PORT],
    })
    const other = await startTestPod({ on: one, server: one, isReal, index: 0, hostPorts: [] })
    await router.exec(['ip', 'route', 'replace', `${web.ip}/32`, 'via', two.address])
    const http = (from: CommandRunner): Promise<readonly string[]> =>
      Promise.all([80, 443, UNEXPOSED_PORT].map((port) => dialTcp(from, two.address, port)))
    await until('the way to the workload', async () => ((await http(stranger))[0] === 'open' ? true : null))
    for (const from of [stranger, admin, one, other])
      expect(await http(from)).toEqual(['open', 'open', 'filtered'])
    expect(await dialTcp(stranger, web.ip, POD_PORT)).toBe('filtered')
    expect(await reachablePorts(one, { 'a pod of the worker': web, 'a pod of the server': other })).toEqual({
      'a pod of the worker': [6443, 10_250],
      'a pod of the server': PORTS.filter((port) => port !== 22),
    })
    expect(await reachablePorts(two, { 'a pod of the worker': web, 'a pod of the server': other })).toEqual({
      'a pod of the worker': PORTS.filter((port) => port !== 22),
      'a pod of the server': [80, 443, 10_250],
    })
    if (isReal) await expectPodNetworking(web, other)
  })

  /**
   * Checks pod-to-pod traffic over VXLAN, pod access to the API's Service address, and that a NodePort not
   * exposed in the spec is closed from outside.
   */
  const expectPodNetworking = async (web: TestPod, other: TestPod): Promise<void> => {
    expect(await dialTcp(web, other.ip, POD_PORT)).toBe('open')
    expect(await dialTcp(other, web.ip, POD_PORT)).toBe('open')
    for (const pod of [web, other]) expect(await dialTcp(pod, '10.43.0.1', 443)).toBe('open')
    await kubectl(one, [
      'create',
      'service',
      'nodeport',
      'web',
      `--tcp=80:${String(POD_PORT)}`,
      '--node-port=30080',
    ])
    await until('the NodePort from within', async () =>
      (await dialTcp(other, one.address, 30_080)) === 'open' ? true : null,
    )
    for (const from of [site.lab.stranger, site.lab.admin, two])
      expect(await dialTcp(from, one.address, 30_080)).toBe('filtered')
  }

  test('reapplying the same spec does nothing', async () => {
    expect((await site.drover(['apply', '-f', site.spec('two', SPEC)])).stdout).toContain('Nothing to do')
  })

  test('the firewall blocks an enrolled host like any outsider until that host joins the cluster', async () => {
    await site.join(three, '--label', 'role=worker')
    expect(await reachablePorts(one, { three })).toEqual({ three: [] })
    await site.inventory('three')
    await site.must(['apply', '-f', site.spec('two', SPEC), '--yes', '--wait'], { timeoutMs: 280_000 })
    expect(await reachablePorts(one, { three })).toEqual({ three: [6443, 10_250] })
    expect(await reachablePortsFrom(two, three.address, PORTS)).toEqual([80, 443, 10_250])
  })

  test('Drover restores its firewall rules automatically after `nft flush ruleset`', async () => {
    await one.must('nft flush ruleset')
    await until('the rules', async () =>
      (await reachablePortsFrom(site.lab.stranger, one.address, [22])).length === 0 ? true : null,
    )
    expect(await reachablePortsFrom(site.lab.admin, one.address, [22])).toEqual([22])
  })

  test('deleting the cluster removes the firewall completely', async () => {
    await site.must(['delete', 'cluster', CLUSTER, '--confirm', CLUSTER, '--wait'], { timeoutMs: 280_000 })
    expect(await listResources(site, 'clusters', ClusterResponseSchema)).toEqual([])
    for (const host of [one, two]) {
      expect(
        await host.must('nft list ruleset; systemctl list-units --all --no-legend "drover-firewall*"'),
      ).not.toContain('drover')
      expect(
        (await host.sh('ls /etc/drover/firewall /etc/systemd/system/drover-firewall.service')).stdout,
      ).toBe('')
    }
    expect(await reachablePorts(one, { stranger: site.lab.stranger })).toEqual({ stranger: PORTS })
  })
})
