import type { ClusterSpec, ResolvedConfig } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { expect, it } from 'vitest'
import { type RenumberInput, renumberSpec } from './renumber-spec.ts'

const NAMES = ['one', 'two'] as const
const { input: BASE } = buildPlannerInput({ hosts: [buildHost({ name: 'one' })] })
const LAN = '10.0.0.0/24'

type Situation = Partial<Pick<RenumberInput, 'unasked' | 'operator' | 'spec' | 'previous'>> & {
  readonly planned?: string
  readonly iface?: string
}

/** The hosts had 10.0.0.11, 10.0.0.12 and the same in fd00:1::/64, and now have these comma-separated ones. */
const renumber = (
  fields: object,
  now: readonly string[],
  { planned, iface = 'eth0', ...rest }: Situation = {},
) => {
  const approved = { ...BASE.spec, network: {}, ...fields } as ClusterSpec
  const byHost = <T>(of: (at: number) => T) =>
    Object.fromEntries(NAMES.map((name, at) => [hostIdOf(name), of(at)]))
  const hosts = byHost((at) => {
    const addresses = (now[at] ?? '').split(',').map((cidr) => {
      const [ip = '', prefix] = cidr.split('/')
      return { ip, prefix: Number(prefix), iface, dynamic: true }
    })
    return buildHost({ name: NAMES[at] ?? '', measured: { addresses, defaultInterface: iface } })
  })
  const previous: ResolvedConfig = {
    ...BASE.resolved,
    roles: byHost(() => 'server' as const),
    node: byHost((at) => ({
      ip: `10.0.0.1${String(at + 1)}`,
      secondIp: `fd00:1::1${String(at + 1)}`,
      iface: 'eth0',
    })),
    firewall: {
      witnesses: [],
      hosts: byHost(() => ({
        guarded: ['eth0'],
        coordinator: null,
        ...(planned && { plannedNetworks: [planned] }),
      })),
    },
  }
  const result = renumberSpec({
    ...BASE,
    view: { ...BASE.view, hosts },
    spec: approved,
    approved,
    previous,
    ...rest,
  })
  return { ...result, codes: result.findings.map(({ said }) => said.code.replace('finding.', '')) }
}

const NEW_ROUTER = ['192.168.7.101/24', '192.168.7.102/24']
const FIELDS = {
  network: { node: LAN, pods: '10.42.0.0/16', joinUrl: 'https://10.0.0.50:6443' },
  vip: { address: '10.0.0.50' },
  tlsSans: ['10.0.0.11', 'api.example.org', '203.0.113.7'],
  firewall: { admins: [LAN, '10.0.0.12/32', '203.0.113.0/24'] },
  addons: [{ name: 'metallb', pool: ['10.0.0.200-10.0.0.210', '10.0.0.224/28'], values: 'nfs: 10.0.0.9' }],
  nodes: { one: { address: '10.0.0.11' } },
}

it('in a new subnet, hosts get their new addresses, and announced ones keep their place', () =>
  expect(renumber(FIELDS, NEW_ROUTER).spec).toMatchObject({
    network: { node: '192.168.7.0/24', pods: '10.42.0.0/16', joinUrl: 'https://192.168.7.50:6443' },
    vip: { address: '192.168.7.50' },
    tlsSans: ['192.168.7.101', 'api.example.org', '203.0.113.7'],
    firewall: { admins: ['192.168.7.102/32', '203.0.113.0/24', '192.168.7.0/24'] },
    addons: [{ pool: ['192.168.7.200-192.168.7.210', '192.168.7.224/28'], values: 'nfs: 10.0.0.9' }],
    nodes: { one: { address: '192.168.7.101' } },
  }))

it("within a subnet, only the hosts' own addresses change, also if they are swapped", () =>
  expect(renumber(FIELDS, ['10.0.0.12/24', '10.0.0.11/24']).spec).toMatchObject({
    ...FIELDS,
    tlsSans: ['10.0.0.12', 'api.example.org', '203.0.113.7'],
    firewall: { admins: [LAN, '10.0.0.11/32', '203.0.113.0/24'] },
    nodes: { one: { address: '10.0.0.12' } },
  }))

it('while a host stays in the old subnet, the values that belong to it stay', () => {
  const { network, vip, addons } = FIELDS
  expect(renumber({ network, vip, addons }, ['192.168.7.101/24', '10.0.0.12/24']).codes).toEqual([])
})

it.each([
  ['10.0.0.50', ['192.168.4.101/22', '192.168.5.102/22'], '192.168.4.50'],
  ['10.0.5.50', NEW_ROUTER, '192.168.7.50'],
])(
  'behind a router with another prefix length, the virtual IP %s keeps its last part',
  (address, now, moved) => expect(renumber({ vip: { address } }, now).spec.vip).toEqual({ address: moved }),
)

it.each([
  ['a host has its place', { vip: FIELDS.vip }, ['192.168.7.50/24', '192.168.7.51/24']],
  [
    'it would be split',
    { addons: [{ pool: ['10.0.0.120-10.0.0.130'] }] },
    ['192.168.7.11/25', '192.168.7.12/25'],
  ],
])("an announced address can't be derived if %s", (_why, fields, now) =>
  expect(renumber(fields, now, { planned: LAN }).codes).toEqual(['renumbered.unknown']),
)

it('both families of a dual-stack cluster follow', () => {
  const fields = { network: { node: `${LAN},fd00:1::/64` }, firewall: { admins: [LAN, 'fd00:1::/64'] } }
  const now = ['192.168.7.101/24,fd00:7::11/64', '192.168.7.102/24,fd00:7::12/64']
  expect(renumber(fields, now).spec).toMatchObject({
    network: { node: '192.168.7.0/24,fd00:7::/64' },
    firewall: { admins: ['192.168.7.0/24', 'fd00:7::/64'] },
  })
})

it("a host's own interface setting follows its new name", () => {
  const { spec } = renumber({ nodes: { one: { interface: 'eth0' } } }, NEW_ROUTER, { iface: 'enp3s0' })
  expect(spec.nodes).toEqual({ one: { interface: 'enp3s0' } })
})

const FOLLOWED = { planned: LAN, unasked: true } as const
const NEW_LAN = '192.168.7.0/24'

it.each<[string, string, readonly string[], Situation, readonly string[], string | undefined]>([
  ['keep the old network in an automatic move', LAN, NEW_ROUTER, FOLLOWED, [LAN, NEW_LAN], 'renumbered'],
  [
    'get all of a larger network',
    LAN,
    ['10.0.1.5/22', '10.0.0.12/22'],
    FOLLOWED,
    [LAN, '10.0.0.0/22'],
    'renumbered',
  ],
  [
    'need a person if one host moves',
    LAN,
    ['192.168.7.101/24', '10.0.0.12/24'],
    FOLLOWED,
    [LAN, NEW_LAN],
    'renumbered.review',
  ],
  [
    'need a person for a public network',
    LAN,
    ['203.0.113.5/24', '203.0.113.6/24'],
    FOLLOWED,
    [LAN, '203.0.113.0/24'],
    'renumbered.review',
  ],
  [
    'need a person if they had a part',
    '10.0.0.0/28',
    NEW_ROUTER,
    { unasked: true },
    ['10.0.0.0/28', NEW_LAN],
    'renumbered.review',
  ],
  [
    "aren't widened by a new lease",
    '10.0.0.0/28',
    ['10.0.0.52/24', '10.0.0.12/24'],
    {},
    ['10.0.0.0/28'],
    undefined,
  ],
  ['keep a wider network', '10.0.0.0/8', NEW_ROUTER, {}, ['10.0.0.0/8', NEW_LAN], 'renumbered.review'],
  [
    'keep the network that the person is in',
    LAN,
    NEW_ROUTER,
    { operator: '10.0.0.2' },
    [LAN, NEW_LAN],
    'renumbered.review',
  ],
  [
    'become the machine that asks',
    '10.0.0.2/32',
    NEW_ROUTER,
    { operator: '192.168.7.9' },
    ['192.168.7.9/32'],
    'renumbered.review',
  ],
  ["aren't guessed", '10.0.0.2/32', NEW_ROUTER, {}, ['10.0.0.2/32'], undefined],
  [
    'stay in their own network',
    '203.0.113.0/24',
    NEW_ROUTER,
    { operator: '192.168.7.9' },
    ['203.0.113.0/24'],
    undefined,
  ],
])('the admins %s', (...[_what, admin, now, situation, admins, code]) => {
  const { spec, codes } = renumber({ firewall: { admins: [admin] } }, now, situation)
  expect([spec.firewall?.admins, codes[0]]).toEqual([admins, code])
})

it('a value that the user has changed is left alone', () => {
  const spec = { ...BASE.spec, vip: { address: '192.168.7.9' } } as ClusterSpec
  expect(renumber({ vip: FIELDS.vip }, NEW_ROUTER, { spec })).toMatchObject({ spec, codes: [] })
})
