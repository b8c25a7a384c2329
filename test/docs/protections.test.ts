// Every way to write a spec gets the same protections.
import { type ClusterSpec, firewallOf, type HostView } from '@drover/protocol'
import { parseSpecOffline, podNetworkOf } from '@drover/protocol/spec'
import { renderTemplate } from '@drover/protocol/templates'
import { expect, it } from 'vitest'
import { renderSpec } from '../../packages/cli/src/up/spec-text.ts'
import {
  chooseDefaults,
  withChoices,
} from '../../packages/coordinator/src/core/planner/defaults/choose-defaults.ts'
import { starterSpec } from '../../packages/dashboard/src/starter-spec.ts'
import { DEFAULT_HOST_MEASUREMENTS } from '../kit/builders/host.ts'
import { buildPlannerInput } from '../kit/builders/planner-input.ts'
import { hostsFor } from './example-hosts.ts'
import { codeBlocksOf, globRepoFiles, readPage } from './pages.ts'

const NAMES = ['one', 'two', 'three']
const VERSION = 'v1.37.4+k3s1'

const template = renderTemplate(
  { text: readPage('deploy/templates/shops.yaml').text, files: {} },
  { host: { name: 'one', labels: { role: 'shop', shop: '1' } }, cluster: 'shop-1', version: VERSION },
)
const SPECS = [
  [
    'the README',
    codeBlocksOf(readPage('README.md'))
      .find(({ info }) => info === 'yaml')
      .body.join('\n'),
  ],
  ['the web page', starterSpec('home', NAMES)],
  [
    'drover up',
    renderSpec({
      cluster: 'home',
      version: VERSION,
      servers: NAMES,
      agents: [],
      files: [],
      nodeNetwork: null,
      tlsSans: [],
      options: { firewall: true, wireguard: true },
      hasFirewall: true,
    }),
  ],
  ['a template', template.text],
  ...globRepoFiles('deploy/examples/*.yaml').map((path) => [path, readPage(path).text]),
]

/** Gives a host a public address, which is its only one unless the spec names the nodes' network. */
const rented = (spec: ClusterSpec, host: HostView, at: number): HostView => {
  const value = host.measured?.value ?? DEFAULT_HOST_MEASUREMENTS
  const isOnly = spec.network.node === undefined && spec.vip === undefined
  const address = { iface: isOnly ? 'eth0' : 'eth9', ip: `192.0.3.${11 + at}`, prefix: 24, dynamic: false }
  const addresses = isOnly ? [address] : [...value.addresses, address]
  return { ...host, measured: { ...host.measured, value: { ...value, addresses } } }
}

it.each(SPECS)('on public hosts, the spec of %s has every protection', (_name, text) => {
  const written = parseSpecOffline(text, {})
  const hosts = hostsFor(written).map((host, at) => rented(written, host, at))
  const { input } = buildPlannerInput({ hosts, spec: written })
  const listeners = new Map(
    Object.keys(input.view.hosts).map((id) => [id, { listeners: [], sshSources: null }]),
  )
  const choices = chooseDefaults(
    { ...input, previous: null, keepsDefaults: false },
    { listeners, served: { ports: [] }, otherNodes: [] },
  )
  const spec = withChoices(written, choices)

  expect(spec).toMatchObject({
    volumeBackups: { databases: { mode: 'pause', schedule: '*/15 * * * *' }, csi: true, excludeCaches: true },
    applicationHealth: {},
    reserveMemory: true,
    shutdownGraceSeconds: 60,
    network: { followAddresses: true },
    ...(hosts.length > 1
      ? { workloadFailover: true }
      : { network: { followAddresses: true, standalone: true } }),
  })
  expect(firewallOf(spec)?.admins?.length).toBeGreaterThan(0)
  const isPublic = Object.values(input.resolved.node).some(({ ip }) => ip.startsWith('192.0.3.'))
  expect(podNetworkOf(spec).backend).toBe(isPublic ? 'wireguard-native' : 'vxlan')
})
