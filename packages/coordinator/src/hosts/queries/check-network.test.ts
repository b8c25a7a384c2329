import {
  formatMessage,
  type HostId,
  type Message,
  NetworkCheckSchema,
  PortsResponseSchema,
} from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { enablePathProbes } from '@drover/test/kit/coordinator/probing-host.ts'
import { reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { checkNetwork, findBlockedJoins, isNetworkCheckDue } from './check-network.ts'
import { previewResolvedConfig } from '../../clusters/plans/resolve-spec.ts'
import { requireCluster } from '../../api/routes/helpers/lookups.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'

/** Simulates a rejecting firewall: k3s reports that it listens, but connections are refused. */
const REJECTING = { hasK3s: async () => true, openTcpPorts: async () => new Set([6_443, 10_250]) }
const HEALTHY = { hasTunnel: async () => true }

describe('network check between hosts', () => {
  const fixture = useSite()
  const apiRequest = async (route: Parameters<typeof callApi>[1]) =>
    (await callApi(fixture.coordinator, route, { token: fixture.admin })).json
  const check = async () =>
    NetworkCheckSchema.parse(await apiRequest('POST /api/v1/clusters/home/network-check'))
  const cluster = () => requireCluster(fixture.coordinator.context, 'home')

  /**
   * Moves the cluster's nodes to loopback addresses, and enables real network probes on one host for each
   * argument.
   */
  const enableProbes = (...changes: readonly Parameters<typeof enablePathProbes>[2][]) => {
    const endpoints = fixture.site.hosts.map(({ id }, at) => ({ id, ip: `127.0.72.${String(at + 1)}` }))
    const node = Object.fromEntries(endpoints.map(({ id, ip }) => [id, { ip, iface: 'eth0' }]))
    applyChanges(fixture.coordinator.context.state, {
      clusters: [{ ...cluster(), resolved: { ...cluster().resolved, node } }],
    })
    for (const [at, endpoint] of endpoints.entries())
      if (at < changes.length)
        onTestFinished(enablePathProbes(fixture.coordinator, endpoint, changes[at]).close)
  }
  const createCluster = async (): Promise<void> => {
    await fixture.approve(await fixture.forecast(SMALL_SPEC))
    await fixture.until('done')
  }

  it('a network check probes the ports of each k3s role, and the ports API shows the results', async () => {
    await createCluster()
    enableProbes(HEALTHY, HEALTHY)
    const { paths, findings } = await check()
    expect(
      paths.map(({ to, ports }) => [to, ...ports.map(({ port, state }) => `${String(port)} ${state}`)]),
    ).toEqual([
      ['node-2', '10250 open', '8472 open'],
      ['node-1', '6443 open', '10250 open', '8472 open'],
    ])
    expect(findings).toEqual([])
    const { openings } = PortsResponseSchema.parse(await apiRequest('GET /api/v1/clusters/home/ports'))
    expect(openings.map(({ measured }) => measured?.reached)).toEqual([1, 2, 2])
  })

  const probeWithAgentAt = async (more: object) => {
    await createCluster()
    const own = (at: number) => ({
      ...HEALTHY,
      addresses: async () =>
        [`127.0.72.${String(at)}`, `127.0.73.${String(at)}`].map((ip) => ({ iface: 'eth0', ip, mtu: 1_500 })),
    })
    enableProbes(own(1), own(2))
    const { spec, resolved } = cluster()
    const node = Object.fromEntries(
      Object.entries(resolved.node).map(([id, one]) => [
        id,
        {
          ...one,
          secondIp: one.ip.replace('.72.', '.73.'),
          ...(resolved.roles[id as HostId] === 'agent' ? more : {}),
        },
      ]),
    )
    return { spec, resolved: { ...resolved, node } }
  }

  it("probes flannel's port at the second addresses of a dual-stack cluster", async () => {
    const { spec, resolved } = await probeWithAgentAt({})
    const network = { ...spec.network, pods: 'fd00:42::/56,10.42.0.0/16' }
    const { paths } = await checkNetwork(fixture.coordinator.context, {
      ...cluster(),
      spec: { ...spec, network },
      resolved,
    })
    expect(paths.slice(2).map(({ to, secondFamily, ports }) => [to, secondFamily, ports])).toEqual(
      ['node-2', 'node-1'].map((to) => [
        to,
        'IPv4',
        [expect.objectContaining({ port: 8472, state: 'open' })],
      ]),
    )
  })

  it('probes a remote agent at its external address', async () => {
    const { resolved } = await probeWithAgentAt({ remote: true, externalIps: ['127.0.74.2'] })
    const { findings } = await checkNetwork(fixture.coordinator.context, { ...cluster(), resolved })
    expect(findings.map(({ said }) => formatMessage(said))).toContainEqual(
      expect.stringMatching(/^10250\/tcp .* on node-2 is closed to node-1/),
    )
  })

  it('shows a network fault in the status and rechecks it after a minute', async () => {
    const isDueAfter = (ms: number): boolean => (
      fixture.coordinator.clock.advance(ms),
      isNetworkCheckDue(fixture.coordinator.context, cluster())
    )
    await createCluster()
    expect([isDueAfter(0), isDueAfter(20_000)]).toEqual([false, true])
    enableProbes({ ...REJECTING, ...HEALTHY }, {})
    await check()
    const { findings } = (await apiRequest('GET /api/v1/clusters/home')) as {
      findings: { level: string; said: Message }[]
    }
    expect(findings.map(({ level, said: message }) => `${level} ${formatMessage(message)}`)).toEqual(
      expect.arrayContaining([
        'asks 6443/tcp (Kubernetes API) on node-1 is closed to node-2: the host or a firewall rejects the packets',
        expect.stringMatching(/^asks k3s-agent on node-2 has lost flannel's interface/),
      ]),
    )
    expect([isDueAfter(59_000), isDueAfter(1_000)]).toEqual([false, true])
  })

  it.each([
    ['K3sNotUp', []],
    ['CheckPending', []],
    ['WarmingUp', []],
    ['APIUnavailable', ['finding.tunnel-gone']],
  ])(
    "a host without flannel's interface, whose own check says %s, has the findings %j",
    async (reason, codes) => {
      await createCluster()
      const [, agent] = fixture.site.hosts
      agent.health = { podNetwork: { status: 'unknown', reason } }
      await reportFacts(fixture.coordinator, agent, fixture.site.nodes)
      enableProbes(HEALTHY, {})
      expect((await check()).findings.map(({ said }) => said.code)).toEqual(codes)
    },
  )

  it('a network check skips a host whose Drover agent takes no probes, and reports that it did', async () => {
    await createCluster()
    enableProbes(HEALTHY)
    expect(await check()).toMatchObject({
      paths: [],
      findings: [{ level: 'note', said: { code: 'finding.unprobed.silent' }, on: ['node-2'] }],
    })
  })

  it("a blocked Kubernetes API port is a fatal finding, because a new host couldn't join", async () => {
    await fixture.approve(await fixture.forecast(SMALL_SPEC))
    enableProbes(REJECTING, {})
    const { context } = fixture.coordinator
    const found = await findBlockedJoins(context, cluster().spec, {
      ...previewResolvedConfig(context, cluster().spec),
      node: cluster().resolved.node,
    })
    expect(found.map(({ level, said: message }) => [level, message.args['port']])).toEqual([
      ['fatal', '6443/tcp'],
      ['asks', '10250/tcp'],
    ])
  })
})
