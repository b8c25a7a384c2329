import { ClusterResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { failingConditions, runDoctor, waitUntilHealthy } from './drover/health.ts'
import { kubectl, POD_PORT, startTestPod } from './drover/pods.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { toUrlHost } from './network.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const isReal = process.env['K3S_BIN'] !== undefined
const HEAD = `cluster: home
k3s: { version: VERSION }
servers: { names: [one] }
serverOptions: { disable: [traefik, servicelb, metrics-server, local-storage] }
`

const apply = (site: Site, text: string): Promise<string> =>
  site.must(['apply', '-f', site.spec('home', HEAD + text), '--yes', '--wait'], { timeoutMs: 600_000 })

const readField = (server: Host, object: string, path: string): Promise<string> =>
  kubectl(server, ['get', object, '-o', `jsonpath={${path}}`])

/** Starts a pod on each host, and has the first fetch a page from every address of the second. */
const expectPodTraffic = async (
  [one, two]: readonly [Host, Host],
  node: string,
  count: number,
): Promise<void> => {
  const pod = { server: one, isReal, index: 0, hostPorts: [] }
  const [client] = await Promise.all([
    startTestPod({ ...pod, on: one }),
    startTestPod({ ...pod, on: two, node }),
  ])
  const ips = (await readField(one, 'pod/web-two', '.status.podIPs[*].ip')).split(' ')
  expect(ips).toHaveLength(count)
  for (const ip of ips) {
    const curl = ['curl', '-gs', '-o', '/dev/null', '-m', '2', `http://${toUrlHost(ip)}:${String(POD_PORT)}/`]
    await until(`the pod to answer at ${ip}`, async () => (await client.exec(curl)).code === 0 || null)
  }
}

describe.skipIf(skipOrFail())('a dual-stack cluster with a firewall and a dotted Node name', () => {
  const COMMON = `network:
  pods: [10.42.0.0/16, "fd00:42::/56"]
  services: [10.43.0.0/16, "fd00:43::/112"]
options: { flannel-ipv6-masq: true }
firewall: { admins: [10.0.0.2] }
`
  const withAgent = (labels: string): string =>
    `${COMMON}agents: { names: [two] }\nnodes: { two: { nodeName: two.example.org, labels: ${labels} } }\n`
  let site: Site
  let one: Host
  let two: Host
  beforeAll(async () => {
    site = await openSite({ name: 'dual', hosts: { one: null, two: null } })
    one = site.lab.host('one')
    two = site.lab.host('two')
    for (const host of [one, two]) {
      await host.must(
        `ip addr add ${host.address.replace('10.0.0.', 'fd0a::')}/64 dev eth0 nodad; ip -6 route add default via fd0a::1`,
      )
      await site.join(host)
    }
    await Promise.all([one, two].map(({ name }) => site.inventory(name)))
    await apply(site, withAgent('{}'))
  })
  afterAll(() => site.close())

  test.runIf(isReal)('pods reach each other in both families (needs a real k3s)', async () => {
    expect(
      await readField(one, 'node/two.example.org', '.status.addresses[?(@.type=="InternalIP")].address'),
    ).toBe('10.0.0.12 fd0a::12')
    await expectPodTraffic([one, two], 'two.example.org', 2)
    await waitUntilHealthy(site)
    await site.must(['check', 'network', 'home'])
  })

  test('the Node is found, labelled and removed under its own name', async () => {
    await apply(site, withAgent('{ disk: ssd }'))
    const { members } = ClusterResponseSchema.parse(
      JSON.parse(await site.must(['describe', 'cluster', 'home', '-o', 'json'])),
    )
    expect(members[1]).toMatchObject({ host: 'two', nodeName: 'two.example.org', node: 'ready' })
    expect(await apply(site, withAgent('{ disk: ssd }'))).toContain('Nothing to do')
    if (isReal) await kubectl(one, ['delete', 'pod', '--all'])
    await apply(site, COMMON)
    expect(await kubectl(one, ['get', 'nodes'])).not.toContain('two')
  })
})

describe.skipIf(skipOrFail())('a server behind 1:1 NAT and an agent at another site', () => {
  const SPEC = `agents: { names: [two] }
nodes:
  one: { address: 172.31.0.11, interface: eth0, options: { node-external-ip: 10.0.0.111 } }
  two: { options: { node-external-ip: 10.0.0.12 } }
`
  let site: Site
  let one: Host
  let two: Host
  beforeAll(async () => {
    site = await openSite({ name: 'nat', hosts: { one: null, two: null } })
    one = site.lab.host('one')
    two = site.lab.host('two')
    // A namespace in the server plays its NAT router. The agent has no route to the private address.
    await one.must(`
      echo 1 >/proc/sys/net/ipv4/ip_forward
      ip netns add nat; ip link add private type veth peer name inside netns nat
      ip addr add 172.31.0.11/24 dev private; ip link set private up
      ip netns exec nat sh -ec '
        echo 1 >/proc/sys/net/ipv4/ip_forward
        ip addr add 172.31.0.1/24 dev inside; ip link set inside up; ip route add default via 172.31.0.11
        iptables -t nat -A PREROUTING -d 10.0.0.111 -j DNAT --to 172.31.0.11
        iptables -t nat -A POSTROUTING -d 172.31.0.11 -j MASQUERADE'
      ip route add 10.0.0.111 via 172.31.0.1
      iptables -t nat -A POSTROUTING -o eth0 -s 172.31.0.11 -j SNAT --to 10.0.0.111`)
    await two.must('ip route add 10.0.0.111 via 10.0.0.11')
    for (const host of [one, two]) await site.join(host)
    await Promise.all([one, two].map(({ name }) => site.inventory(name)))
  })
  afterAll(() => site.close())

  test('the agent joins at the external address, and the cluster works', async () => {
    const output = await apply(site, `${SPEC}options: { flannel-external-ip: true }\n`)
    expect(output).toContain("doesn't encrypt it")
    expect(await two.must('cat /etc/rancher/k3s/config.yaml.d/*')).toContain('https://10.0.0.111:6443')
    if (!isReal) return
    expect(await readField(one, 'endpoints/kubernetes', '.subsets[*].addresses[*].ip')).toBe('10.0.0.111')
    await expectPodTraffic([one, two], 'two', 1)
    await waitUntilHealthy(site)
  })

  test.runIf(isReal)('a Node that awaits a cloud controller is reported (needs a real k3s)', async () => {
    const external = 'disable-cloud-controller: true, kubelet-arg: [cloud-provider=external]'
    await apply(site, `${SPEC}options: { flannel-external-ip: true, ${external} }\n`)
    await kubectl(one, [
      'taint',
      'node',
      'two',
      'node.cloudprovider.kubernetes.io/uninitialized=true:NoSchedule',
    ])
    const condition = await until(
      'the taint to be reported',
      async () =>
        failingConditions(await runDoctor(site)).find(({ reason }) => reason === 'NodeUninitialized') ?? null,
    )
    expect(condition.message).toContain('no cloud controller manager')
  })
})
