import { describe, expect, it } from 'vitest'
import { createHealthHost } from '../../../../../test/kit/resident/health-host.ts'
import type { K3sContext } from '../check.ts'
import { AGENT_FOLDER } from '../kube-api.ts'
import { createDnsCheck } from './dns.ts'

const DROP_INS = `${AGENT_FOLDER}/etc/kubelet.conf.d`
const SLICES = '/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices'
const POLICIES = '/apis/networking.k8s.io/v1/namespaces/kube-system/networkpolicies'
const SERVICE = '10.43.0.10'
const POD = '10.42.0.5'
const OUTPUT = 'iptables -t nat -S OUTPUT'
const SERVICES = 'iptables -t nat -S KUBE-SERVICES'
const ADDRESSES = `ip -o address show to ${SERVICE}`

/** The host node-1, with flannel and kube-proxy's rules. CoreDNS is ready, and nothing answers yet. */
const createDnsHost = ({ ready = true, dnsNode = 'node-2' } = {}) => {
  const fixture = createHealthHost()
  const { write, serve, state, context } = fixture
  write('/run/flannel/subnet.env', 'FLANNEL_NETWORK=10.42.0.0/16\n')
  write(`${DROP_INS}/00-k3s-defaults.conf`, `clusterDNS:\n- ${SERVICE}\nclusterDomain: home.example\n`)
  write('/proc/net/route', 'eth0 00000000 0100000A 0003 0 0 0 00000000 0 0 0\n')
  serve(SLICES, { items: [{ endpoints: [{ addresses: [POD], conditions: { ready } }] }] })
  serve('/api/v1/namespaces/kube-system/pods', {
    items: [{ metadata: { labels: { 'k8s-app': 'kube-dns' } }, spec: { nodeName: dnsNode } }],
  })
  serve('/proxyMode', 'iptables')
  state.outputs.set(OUTPUT, '-P OUTPUT ACCEPT\n-A OUTPUT -j KUBE-SERVICES\n')
  state.outputs.set(SERVICES, `-A KUBE-SERVICES -d ${SERVICE}/32 -j KUBE-SVC-TCOU7JCQXEZGVUNU\n`)
  const check = createDnsCheck()
  const run = async (changes?: Partial<K3sContext>) => check(await context(changes))
  const reason = async (changes?: Partial<K3sContext>) => (await run(changes)).reason
  return { ...fixture, run, reason }
}

it.each([
  ['resolved', 'noAnswer', true, undefined],
  ['wrong', 'wrong', true, 'DNSLookupFailing'],
  ['noAnswer', 'noAnswer', true, 'DNSNotAnswering'],
  ['noAnswer', 'resolved', false, 'DNSNotAnswering'],
] as const)('Service: %s, pod: %s, ready: %s gives %s', async (...[service, pod, ready, expected]) => {
  const { state, reason } = createDnsHost({ ready })
  state.dns.set(SERVICE, service).set(POD, pod)
  expect(await reason()).toBe(expected)
})

it('a missing Service fails only on a server that enables coredns', async () => {
  const { serve, reason } = createDnsHost()
  serve(SLICES, { items: [] })
  const contexts = [{}, { settings: { disable: ['coredns'] } }, { role: 'agent' as const }]
  expect(await Promise.all(contexts.map(reason))).toEqual([
    'DNSServiceMissing',
    'NotApplicable',
    'NotApplicable',
  ])
})

it("an agent that may not list EndpointSlices reads the Service's Endpoints", async () => {
  const { serve, run } = createDnsHost()
  serve(SLICES, '', 403)
  serve('/api/v1/namespaces/kube-system/endpoints/kube-dns', {
    subsets: [{ addresses: [{ ip: '10.42.0.6' }] }],
  })
  expect((await run({ role: 'agent' })).evidence).toContain('10.42.0.6')
})

describe("CoreDNS answers only at its pod's address", () => {
  it.each([
    ['iptables', OUTPUT, '-P OUTPUT ACCEPT\n', 'ServiceRulesMissing'],
    ['iptables', SERVICES, '-N KUBE-SERVICES\n', 'ServiceRulesMissing'],
    ['iptables', 'nft list tables', '', 'DNSNotAnswering'],
    ['nftables', 'nft list tables', 'table ip nat\n', 'ServiceRulesMissing'],
    ['nftables', 'nft list tables', 'table ip kube-proxy\n', 'DNSNotAnswering'],
    ['off', OUTPUT, '-P OUTPUT ACCEPT\n', 'DNSNotAnswering'],
    ['ipvs', ADDRESSES, `7: kube-ipvs0    inet ${SERVICE}/32 scope global\n`, 'DNSNotAnswering'],
    ['iptables', ADDRESSES, `7: nodelocaldns    inet ${SERVICE}/32 scope global\n`, 'DNSCacheNotAnswering'],
  ])('kube-proxy: %s, `%s` prints %j: %s', async (...[mode, command, output, expected]) => {
    const { state, serve, reason } = createDnsHost()
    state.dns.set(POD, 'resolved')
    serve('/proxyMode', mode)
    state.outputs.set(command, output)
    expect(await reason()).toBe(expected)
  })

  it("rules that can't be read aren't reported as missing", async () => {
    const { state, reason } = createDnsHost()
    state.dns.set(POD, 'resolved')
    state.outputs.clear()
    expect(await reason()).toBe('DNSNotAnswering')
  })

  it('an empty IPVS table is reported as missing rules', async () => {
    const { state, serve, write, reason } = createDnsHost()
    state.dns.set(POD, 'resolved')
    serve('/proxyMode', 'ipvs')
    write('/proc/net/ip_vs', 'IP Virtual Server version 1.2.1\nTCP  0A2B0001:01BB rr\n')
    expect(await reason()).toBe('DNSNotAnswering')
    write('/proc/net/ip_vs', 'IP Virtual Server version 1.2.1\n')
    expect(await reason()).toBe('ServiceRulesMissing')
  })

  it("a host without a route to the Service's address isn't said to lack kube-proxy's rules", async () => {
    const { write, state, reason } = createDnsHost()
    write('/proc/net/route', 'flannel.1 00002A0A 00002A0A 0003 0 0 0 00FFFFFF 0 0 0\n')
    state.dns.set(POD, 'resolved')
    expect(await reason()).toBe('ServiceRouteMissing')
  })
})

describe("the kubelet's own DNS address", () => {
  const CACHE = '169.254.20.10'

  it.each([
    ['10-cli-config.conf', `clusterDNS:\n  - "${CACHE}"\n`],
    ['20-cli-config-dir/dns.conf', `{"clusterDNS": ["${CACHE}"]}`],
    ['50-dns.conf', `clusterDNS: [${CACHE}]\n# clusterDNS: [10.0.0.1]\n`],
  ])('is read from %s', async (file, text) => {
    const { write, state, run } = createDnsHost()
    write(`${DROP_INS}/${file}`, text)
    state.dns.set(SERVICE, 'resolved')
    expect(await run()).toMatchObject({ reason: 'DNSCacheNotAnswering', subject: CACHE })
  })

  it('is read from kubelet-arg, with the domain', async () => {
    const { state, run } = createDnsHost()
    state.dns.set(CACHE, 'wrong')
    const settings = { 'kubelet-arg': [`cluster-dns=${CACHE},${SERVICE}`, 'cluster-domain=lan'] }
    expect((await run({ settings })).subject).toBe('kubernetes.default.svc.lan')
  })
})

describe('network policies', () => {
  const DENY = { spec: { podSelector: {}, policyTypes: ['Ingress'] } }
  const admitPods = (...ports: readonly object[]) => ({
    spec: { ...DENY.spec, ingress: [{ from: [{ namespaceSelector: {} }], ports }] },
  })
  const PODS_ONLY = admitPods({ protocol: 'UDP', port: 53 })

  it.each([
    ['admit only pods', [DENY, PODS_ONLY], 'NotApplicable'],
    ['admit a named port', [admitPods({ protocol: 'UDP', port: 'dns' })], 'NotApplicable'],
    ['admit nobody', [DENY], 'DNSBlockedByPolicy'],
    ['admit only metrics', [admitPods({ port: 9153 })], 'DNSBlockedByPolicy'],
    ['select other pods', [{ spec: { podSelector: { matchLabels: { app: 'web' } } } }], 'DNSNotAnswering'],
    ['may select other pods', [{ spec: { podSelector: { matchExpressions: [{}] } } }], 'NotApplicable'],
  ])(
    'when CoreDNS stops answering and policies %s, the result is as expected',
    async (_, items, expected) => {
      const { serve, state, reason } = createDnsHost()
      serve(POLICIES, { items })
      state.dns.set(SERVICE, 'resolved')
      await reason()
      state.dns.clear()
      expect(await reason()).toBe(expected)
    },
  )

  it("don't excuse a CoreDNS on this host, or missing rules", async () => {
    const local = createDnsHost({ dnsNode: 'node-1' })
    const remote = createDnsHost()
    for (const { serve } of [local, remote]) serve(POLICIES, { items: [PODS_ONLY] })
    remote.state.outputs.set(OUTPUT, '-P OUTPUT ACCEPT\n')
    expect([await local.reason(), await remote.reason()]).toEqual(['DNSNotAnswering', 'ServiceRulesMissing'])
  })

  it.each([
    ['cilium.io/v2', 'ciliumclusterwidenetworkpolicies'],
    ['cilium.io/v2', 'namespaces/kube-system/ciliumnetworkpolicies'],
    ['crd.projectcalico.org/v1', 'globalnetworkpolicies'],
  ])("of %s/%s excuse the host if they exist or can't be listed", async (group, kind) => {
    const { serve, reason } = createDnsHost()
    serve(`/apis/${group}`, {})
    serve(`/apis/${group}/${kind}`, { items: [] })
    expect(await reason()).toBe('DNSNotAnswering')
    serve(`/apis/${group}/${kind}`, { items: [{}] })
    expect(await reason()).toBe('NotApplicable')
    serve(`/apis/${group}/${kind}`, '', 403)
    expect(await reason()).toBe('NotApplicable')
  })
})
