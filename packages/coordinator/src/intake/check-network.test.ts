import { NetworkCheckSchema, PortsShownSchema, render, type Said } from '@drover/protocol'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { SMALL } from '@drover/test/kit/coordinator/drive.ts'
import { letProbe } from '@drover/test/kit/coordinator/probing-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { isCheckDue } from '../keep-network-checked.ts'
import { draft } from '../loop/make-forecast.ts'
import { foundCluster } from '../api/found.ts'
import { patchWorld } from '../world/patch-world.ts'
import { findBlockedJoins } from './check-network.ts'

/** Simulates a rejecting firewall: k3s reports that it listens, but connections are refused. */
const REJECTING = { hasK3s: async () => true, openTcpPorts: async () => new Set([6_443, 10_250]) }
const WELL = { hasTunnel: async () => true }

describe('network check between hosts', () => {
  const world = useSite()
  const ask = async (route: Parameters<typeof call>[1]) =>
    (await call(world.coordinator, route, { token: world.admin })).json
  const check = async () => NetworkCheckSchema.parse(await ask('POST /api/v1/clusters/home/network-check'))
  const cluster = () => foundCluster(world.coordinator.context, 'home')

  /** Moves the cluster's nodes to loopback addresses and lets one host per argument probe there. */
  const probing = (...changes: readonly Parameters<typeof letProbe>[2][]) => {
    const places = world.site.hosts.map(({ id }, at) => ({ id, ip: `127.0.72.${String(at + 1)}` }))
    const node = Object.fromEntries(places.map(({ id, ip }) => [id, { ip, iface: 'eth0' }]))
    patchWorld(world.coordinator.context.world, {
      clusters: [{ ...cluster(), settled: { ...cluster().settled, node } }],
    })
    for (const [at, place] of places.entries())
      if (at < changes.length) onTestFinished(letProbe(world.coordinator, place, changes[at]).close)
  }
  const running = async (): Promise<void> => {
    await world.approve(await world.forecast(SMALL))
    await world.until('done')
  }

  it('probes the ports of each role, and the ports route shows the measurements', async () => {
    await running()
    probing(WELL, WELL)
    const { paths, findings } = await check()
    expect(
      paths.map(({ to, ports }) => [to, ...ports.map(({ port, state }) => `${String(port)} ${state}`)]),
    ).toEqual([
      ['node-2', '10250 open', '8472 open'],
      ['node-1', '6443 open', '10250 open', '8472 open'],
    ])
    expect(findings).toEqual([])
    const { openings } = PortsShownSchema.parse(await ask('GET /api/v1/clusters/home/ports'))
    expect(openings.map(({ measured }) => measured?.reached)).toEqual([1, 2, 2])
  })

  it('shows a network fault in the status and rechecks it after a minute', async () => {
    const isDueAfter = (ms: number): boolean => (
      world.coordinator.clock.advance(ms),
      isCheckDue(world.coordinator.context, cluster())
    )
    await running()
    expect([isDueAfter(0), isDueAfter(20_000)]).toEqual([false, true])
    probing({ ...REJECTING, ...WELL }, {})
    await check()
    const { findings } = (await ask('GET /api/v1/clusters/home')) as {
      findings: { level: string; said: Said }[]
    }
    expect(findings.map(({ level, said }) => `${level} ${render(said)}`)).toEqual(
      expect.arrayContaining([
        'asks 6443/tcp (Kubernetes API) on node-1 is closed to node-2: something on the way rejects it',
        expect.stringMatching(/^asks k3s-agent on node-2 has lost flannel's interface/),
      ]),
    )
    expect([isDueAfter(59_000), isDueAfter(1_000)]).toEqual([false, true])
  })

  it('skips a host whose Drover agent is too old, with a note', async () => {
    await running()
    probing(WELL)
    expect(await check()).toMatchObject({
      paths: [],
      findings: [{ level: 'note', said: { code: 'finding.unprobed.old' }, on: ['node-2'] }],
    })
  })

  it("adds a fatal finding to a plan when a host couldn't join", async () => {
    await world.approve(await world.forecast(SMALL))
    probing(REJECTING, {})
    const { context } = world.coordinator
    const found = await findBlockedJoins(context, cluster().spec, {
      ...draft(context, cluster().spec),
      node: cluster().settled.node,
    })
    expect(found.map(({ level, said }) => [level, said.args['port']])).toEqual([
      ['fatal', '6443/tcp'],
      ['asks', '10250/tcp'],
    ])
  })
})
