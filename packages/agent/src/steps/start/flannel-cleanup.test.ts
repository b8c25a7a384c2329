import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { DROVER_LAYOUT, K3S_LAYOUT } from '@drover/protocol'
import { createFakeHost } from '@drover/test/kit/fake-host/fake-host.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { afterAll, expect, it } from 'vitest'
import { cleanUpOldFlannelBackend, mayChangeFlannelBackend } from './flannel-cleanup.ts'

const folder = mkdtempSync(join(tmpdir(), 'drover-flannel-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const ROUTES = [
  'eth0 00000000 0100000A 0003 0 0 100 00000000 0 0 0',
  'cni0 00012A0A 00000000 0001 0 0 0 00FFFFFF 0 0 0',
  'eth0 00022A0A 0C00000A 0003 0 0 0 00FFFFFF 0 0 0',
]

const route6 = (dst: string, via: string, iface: string): string =>
  `${dst} 40 ${'0'.repeat(32)} 00 ${via} 00000400 00000001 00000000 00000003 ${iface}`
const ROUTES_6 = [
  route6('fd0a0000000000000000000000000000', '0'.repeat(32), 'eth0'),
  route6('fd420000000000000000000000000000', '0'.repeat(32), 'cni0'),
  route6('fd420000000000020000000000000000', 'fd0a0000000000000000000000000012', 'eth0'),
]
const OF_HOST_GW = ['-4 route delete 10.42.2.0/24 dev eth0', '-6 route delete fd42:0:0:2::/64 dev eth0']

/**
 * Returns the `ip` commands run on a host whose flannel config, written before or after k3s's start, has this
 * backend.
 */
const cleanupCommands = async (
  type: string,
  flannelAt: number,
  off?: 'now' | 'earlier',
): Promise<readonly string[]> => {
  const root = mkdtempSync(join(folder, 'host-'))
  const put = (path: string, text: string, at = 100): void => {
    mkdirSync(dirname(`${root}${path}`), { recursive: true })
    writeFileSync(`${root}${path}`, text)
    utimesSync(`${root}${path}`, at, at)
  }
  for (const link of ['eth0', 'cni0', 'flannel.1', 'flannel-wg']) put(`/sys/class/net/${link}`, '')
  put(DROVER_LAYOUT.started, '{}', 100)
  put('/run/flannel/subnet.env', 'FLANNEL_NETWORK=10.42.0.0/16\nFLANNEL_IPV6_NETWORK=fd42::/48\n')
  put('/proc/net/ipv6_route', ROUTES_6.join('\n'))
  put('/proc/net/route', ROUTES.join('\n'))
  put(
    `${K3S_LAYOUT.data}/agent/etc/flannel/net-conf.json`,
    JSON.stringify({ Backend: { Type: type } }),
    flannelAt,
  )
  if (off !== undefined) put(`${K3S_LAYOUT.data}/agent/etc/containerd/config.toml`, 'version = 3', 101)
  const ran: string[] = []
  const change = async (_tool: string, args: readonly string[]) => {
    ran.push(args.join(' '))
    return { code: 0, stdout: '', stderr: '', timedOut: false }
  }
  await cleanUpOldFlannelBackend(
    withHostOverrides(createFakeHost({ root }), { tools: { change } }),
    off === 'now',
  )
  return ran
}

it("deletes flannel's links when it is turned off, but not later, when they may be another CNI's", async () => {
  expect(await cleanupCommands('vxlan', 99, 'now')).toEqual([
    'link delete flannel.1',
    'link delete flannel-wg',
    ...OF_HOST_GW,
  ])
  expect(await cleanupCommands('vxlan', 99, 'earlier')).toEqual([])
})

it.each<[string, number, readonly string[]]>([
  ['host-gw', 101, ['link delete flannel.1', 'link delete flannel-wg']],
  ['wireguard', 101, ['link delete flannel.1', ...OF_HOST_GW]],
  ['vxlan', 101, ['link delete flannel-wg', ...OF_HOST_GW]],
  ['host-gw', 99, []],
  ['extension', 101, []],
])(
  "flannel cleanup removes other backends' links and routes only (backend %s, config mtime %i)",
  async (type, at, expected) => {
    expect(await cleanupCommands(type, at)).toEqual(expected)
  },
)

it.each<[string, object, boolean]>([
  [
    'a server whose settings name another backend',
    { role: 'server', dropIn: 'flannel-backend: "host-gw"\n' },
    true,
  ],
  ['a server whose settings name none: VXLAN', { role: 'server', dropIn: '' }, false],
  ['an agent whose servers changed what it takes over', { role: 'agent', shared: 2 }, true],
  ['an agent that has it already', { role: 'agent', shared: 1 }, false],
  ['an agent of a cluster where nothing ever changed', { role: 'agent' }, false],
])('predicts whether the flannel backend changes for %s', async (_what, options, expected) => {
  const {
    role,
    shared,
    dropIn = '',
  } = options as { role: 'server' | 'agent'; shared?: number; dropIn?: string }
  const root = mkdtempSync(join(folder, 'host-'))
  const mark = {
    binary: 'a'.repeat(64),
    settings: 'b'.repeat(64),
    before: '',
    cursor: '',
    order: 'ord-1',
    shared: 1,
  }
  const files = {
    [K3S_LAYOUT.dropIn]: dropIn,
    [DROVER_LAYOUT.started]: JSON.stringify(mark),
    [`${K3S_LAYOUT.data}/agent/etc/flannel/net-conf.json`]: '{"Backend":{"Type":"vxlan"}}',
  }
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(`${root}${path}`), { recursive: true })
    writeFileSync(`${root}${path}`, text)
  }
  expect(await mayChangeFlannelBackend(createFakeHost({ root }), { role, shared })).toBe(expected)
})
