import { rmSync, utimesSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { buildKubeNode, createHealthHost } from '../../../../../test/kit/resident/health-host.ts'
import { AGENT_FOLDER } from '../kube-api.ts'
import { createPodNetworkCheck } from './pod-network.ts'

const NET_CONF = `${AGENT_FOLDER}/etc/flannel/net-conf.json`

/** A host whose vxlan network to node-2 works. */
const createFlannelHost = () => {
  const fixture = createHealthHost()
  const { write, serve, state, context } = fixture
  write(NET_CONF, '{"Backend":{"Type":"vxlan"}}')
  write('/run/flannel/subnet.env', 'FLANNEL_NETWORK=10.42.0.0/16\n')
  write('/proc/sys/net/ipv4/ip_forward', '1\n')
  write('/proc/sys/net/bridge/bridge-nf-call-iptables', '1\n')
  write('/sys/class/net/flannel.1/flags', '0x1003\n')
  write('/proc/net/route', 'flannel.1 00022A0A 00022A0A 0003 0 0 0 00FFFFFF 0 0 0\n')
  serve('/api/v1/nodes', { items: [buildKubeNode(1), buildKubeNode(2)] })
  state.ports.set('10.42.2.0:9', 'refused').set('10.0.0.2:10250', 'open')
  const check = createPodNetworkCheck()
  return { ...fixture, check: async () => check(await context()) }
}

describe('podNetwork', () => {
  it.each([
    ['/proc/sys/net/ipv4/ip_forward', '0\n', 'IPForwardingDisabled'],
    ['/proc/sys/net/bridge/bridge-nf-call-iptables', '0\n', 'BridgeNetfilterDisabled'],
    ['/sys/class/net/flannel.1/flags', '0x1002\n', 'FlannelInterfaceMissing'],
    ['/proc/net/route', 'eth0 00000000 0100000A 0003 0 0 0 00000000 0 0 0\n', 'FlannelInterfaceMissing'],
    ['/run/flannel/subnet.env', '', 'FlannelInterfaceMissing'],
  ])('%s with %j gives %s', async (path, text, reason) => {
    const { write, check } = createFlannelHost()
    expect((await check()).status).toBe('passed')
    write(path, text)
    expect((await check()).reason).toBe(reason)
  })

  it.each([
    ['PodBridgeDown', '0x1002\n'],
    ['PodBridgeMissing', null],
  ])('%s is reported only while the host has pods', async (reason, flags) => {
    const { write, check } = createFlannelHost()
    if (flags !== null) write('/sys/class/net/cni0/flags', flags)
    write('/var/lib/cni/networks/cbr0/10.42.1.2', '')
    expect((await check()).status).toBe('passed')
    write('/run/netns/cni-1', '')
    expect((await check()).reason).toBe(reason)
    write('/sys/class/net/cni0/flags', '0x1003\n')
    expect((await check()).status).toBe('passed')
  })

  it("missing CNI plugins are named if containerd uses k3s's folder", async () => {
    const { write, check } = createFlannelHost()
    const folder = '/var/lib/rancher/k3s/data/cni'
    for (const name of ['bandwidth', 'host-local', 'loopback', 'portmap']) write(`${folder}/${name}`, '')
    expect((await check()).status).toBe('passed')
    write(`${AGENT_FOLDER}/etc/containerd/config.toml`, `bin_dirs = ["${folder}"]\n`)
    expect(await check()).toMatchObject({ reason: 'CNIPluginMissing', subject: 'bridge flannel' })
  })

  it('a peer that answers only outside the tunnel is named with the port', async () => {
    const { state, check } = createFlannelHost()
    state.ports.delete('10.42.2.0:9')
    expect(await check()).toMatchObject({ reason: 'PodNetworkBlocked', subject: 'node-2 over 8472/udp' })
    state.ports.set('10.42.2.0:10250', 'open')
    expect((await check()).status).toBe('passed')
  })

  it('a path that loses large packets is named with the largest size that passes', async () => {
    const { state, write, check } = createFlannelHost()
    write('/sys/class/net/flannel.1/mtu', '1450\n')
    expect((await check()).status).toBe('passed')
    state.pathMtu = 1150
    expect(await check()).toMatchObject({
      reason: 'PodNetworkMtu',
      subject: 'node-2: 1150 bytes pass, and pods send 1450',
    })
    state.pathMtu = 0
    expect((await check()).status).toBe('passed')
  })

  it('a peer that is down gets time to be marked NotReady, and is then skipped', async () => {
    const { state, serve, check } = createFlannelHost()
    await check()
    state.ports.clear()
    expect(await check()).toMatchObject({ reason: 'PeerUnreachable', graceMs: 75_000 })
    serve('/api/v1/nodes', { items: [buildKubeNode(1), buildKubeNode(2, [])] })
    expect((await check()).status).toBe('notApplicable')
  })

  it('WireGuard in an IPv6-only cluster uses its own interface and port', async () => {
    const { write, state, check } = createFlannelHost()
    write(NET_CONF, '{"Backend":{"Type":"wireguard"}}')
    write('/run/flannel/subnet.env', 'FLANNEL_IPV6_NETWORK=fd42::/48\n')
    write('/proc/sys/net/ipv4/ip_forward', '0\n')
    write('/proc/sys/net/bridge/bridge-nf-call-ip6tables', '1\n')
    write('/sys/class/net/flannel-wg-v6/flags', '0x91\n')
    write('/proc/net/ipv6_route', `fd42${'0'.repeat(28)} 30 0 00 0 400 1 0 1 flannel-wg-v6\n`)
    expect((await check()).subject).toBe('node-2 over 51821/udp')
    state.ports.set('fd42:0:0:2:::9', 'refused')
    expect((await check()).status).toBe('passed')
  })

  it('a dual-stack cluster is checked in both families, against the address that flannel sends to', async () => {
    const { write, serve, state, check } = createFlannelHost()
    write('/run/flannel/subnet.env', 'FLANNEL_NETWORK=10.42.0.0/16\nFLANNEL_IPV6_NETWORK=fd42::/48\n')
    write('/proc/sys/net/bridge/bridge-nf-call-ip6tables', '1\n')
    write('/sys/class/net/flannel-v6.1/flags', '0x1003\n')
    write('/proc/net/ipv6_route', `fd42${'0'.repeat(28)} 30 0 00 0 400 1 0 1 flannel-v6.1\n`)
    const peer = buildKubeNode(2)
    const annotations = {
      ...peer.metadata.annotations,
      'flannel.alpha.coreos.com/public-ipv6': '2001:db8::2',
    }
    serve('/api/v1/nodes', { items: [{ ...peer, metadata: { ...peer.metadata, annotations } }] })
    expect(await check()).toMatchObject({ reason: 'PeerUnreachable', subject: 'node-2 (IPv6)' })
    state.ports.set('2001:db8::2:10250', 'open')
    expect((await check()).subject).toBe('node-2 over 8472/udp (IPv6)')
    state.ports.set('fd42:0:0:2:::9', 'refused')
    expect((await check()).status).toBe('passed')
  })

  it("a flannel that the user installed isn't checked", async () => {
    const { root, write, check } = createFlannelHost()
    rmSync(root + NET_CONF)
    write('/sys/class/net/flannel.1/flags', '0x1002\n')
    write(`${AGENT_FOLDER}/etc/containerd/config.toml`, 'version = 3\n')
    expect((await check()).status).toBe('notApplicable')
  })

  it('host-gw needs only a route', async () => {
    const { write, state, check } = createFlannelHost()
    write(NET_CONF, '{"Backend":{"Type":"host-gw"}}')
    write('/proc/net/route', 'eth0 00022A0A 0200000A 0003 0 0 0 00FFFFFF 0 0 0\n')
    state.ports.clear()
    expect((await check()).status).toBe('passed')
  })

  it("flannel's files from before the last start of k3s don't count", async () => {
    const { root, write, check } = createFlannelHost()
    rmSync(`${root}/sys/class/net/flannel.1`, { recursive: true })
    write(`${AGENT_FOLDER}/kubelet.kubeconfig`, '')
    utimesSync(root + NET_CONF, 1, 1)
    expect((await check()).status).toBe('notApplicable')
  })
})
