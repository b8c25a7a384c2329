// The rules of the default firewall. They cut off nothing that works, apart from what the plan names.
import {
  API_PORT,
  cidrStringsOverlap,
  createMessage,
  type Finding,
  type FirewallSource,
  includesPort,
  mergeCidrs,
  mergePorts,
} from '@drover/protocol'
import type { InspectionReport, Listener, Port } from '@drover/protocol/inspections'
import { HARMLESS_LISTENERS } from '@drover/protocol/net'
import { type FirewallSpec, FirewallSpecSchema, NEVER_OPEN, splitCommaList } from '@drover/protocol/spec'
import { finding } from '../finding.ts'
import { clusterPorts } from '../firewall/ports.ts'
import { coordinatorOn, NON_UNIQUE_ADDRESSES } from '../firewall/resolve-firewall.ts'
import { areAdminsEveryone, EVERYONE } from '../firewall/trial.ts'
import { type DefaultsInput, isNewCluster, type PlannedHost } from './defaults-input.ts'

export type ListeningHost = PlannedHost & InspectionReport<'listeners'>
type Rule = FirewallSpec['expose'][number]

/** A ruleset holds 64 ranges for each source and protocol, and the user needs some of them. */
const MAX_RANGES = 48

const rulesFor = (ports: readonly Port[], to: FirewallSource): Rule[] =>
  (['tcp', 'udp'] as const).flatMap((proto) => {
    const own = mergePorts(ports.filter((one) => one.proto === proto).map(({ port }) => port))
    return own.length === 0 ? [] : [{ ports: own, proto, to, on: 'all', byDefault: true }]
  })

const listenersOf = (hosts: readonly ListeningHost[], kind: Listener['kind']): readonly Listener[] =>
  hosts.flatMap(({ listeners }) => listeners.filter((one) => one.kind === kind))

const sshPortsOf = (hosts: readonly ListeningHost[]): number[] =>
  [...listenersOf(hosts, 'ssh'), ...hosts.flatMap(({ own }) => own.firewall.ssh)].map(({ port }) => port)

const vpnPortsOf = (hosts: readonly ListeningHost[]): readonly Port[] => [
  ...listenersOf(hosts, 'vpn'),
  ...hosts
    .flatMap(({ measured }) => measured?.value.vpns ?? [])
    .flatMap(({ iface, port }): Port[] =>
      port === null || iface.startsWith('flannel') ? [] : [{ proto: 'udp', port }],
    ),
]

/**
 * SSH stays open to everyone, because an admin's address may change. If the hosts' own firewalls limit it,
 * their sources are used instead, because Drover opens the same ports in those firewalls.
 */
const adminsOf = ({ spec, resolved, operator }: DefaultsInput, hosts: readonly ListeningHost[]): string[] => {
  if (hosts.every(({ sshSources }) => sshSources === null)) return [...EVERYONE]
  const clusterRanges = [spec.network.pods, spec.network.services].flatMap(splitCommaList)
  const nodes = hosts.flatMap(({ id }) => resolved.node[id]?.ip ?? [])
  // Servers connect to each other's SSH port to measure latency.
  const sessions = hosts
    .flatMap(({ own }) => own.firewall.ssh.map(({ peer }) => peer))
    .filter((ip) => !nodes.includes(ip))
  // A coordinator on the only host tests its rules from that host's own address.
  const present = [...sessions, operator ?? [], hosts.length === 1 ? nodes : []].flat()
  return [
    ...mergeCidrs([
      ...hosts
        .flatMap(({ sshSources }) => sshSources ?? [])
        .filter((cidr) => !clusterRanges.some((range) => cidrStringsOverlap(cidr, range))),
      ...present.filter((ip) => !NON_UNIQUE_ADDRESSES.test(ip)),
    ]),
  ]
}

/**
 * A coordinator's port is open to nodes and admins anyway. That isn't enough for new hosts if the admins are
 * limited, nor for a coordinator in a container, whose host can't be identified.
 */
const coordinatorPortsOf = (
  input: DefaultsInput,
  hosts: readonly ListeningHost[],
  admins: readonly string[],
): readonly Port[] => {
  const port = input.coordinator?.port
  const isNeeded = hosts.some((host) =>
    coordinatorOn(input, host) === null
      ? host.listeners.some((one) => one.proto === 'tcp' && one.port === port)
      : !areAdminsEveryone(admins),
  )
  return port !== undefined && isNeeded ? [{ proto: 'tcp', port }] : []
}

const isClusterPort = ({ spec, coordinator }: DefaultsInput, { proto, port }: Port): boolean =>
  includesPort(NEVER_OPEN[proto], port) ||
  (proto === 'tcp' && port === coordinator?.port) ||
  clusterPorts(spec, 'server').some((one) => one.proto === proto && includesPort(one.ports, port))

const opens = (rules: readonly Rule[], { proto, port }: Port): boolean =>
  rules.some((rule) => rule.to !== 'nodes' && rule.proto === proto && includesPort(rule.ports, port))

const formatPorts = (rules: readonly Rule[]): string =>
  rules.map(({ ports, proto }) => `${ports.join(', ')}/${proto}`).join(' and ')

const findClosedPorts = (
  input: DefaultsInput,
  host: ListeningHost,
  open: readonly Rule[],
): readonly Finding[] => {
  const own = input.spec.firewall === false ? [] : (input.spec.firewall?.expose ?? [])
  const closed = listenersOf([host], 'host').filter(
    (one) =>
      !HARMLESS_LISTENERS.test(one.program) && !isClusterPort(input, one) && !opens([...open, ...own], one),
  )
  const [first] = closed
  if (first === undefined) return []
  const ports = closed
    .map(({ port, proto, program }) => `${String(port)}/${proto}${program && ` (${program})`}`)
    .join(', ')
  const args = { host: host.name, ports, example: first.port, proto: first.proto }
  return [finding('asks', createMessage('finding.default-firewall-closes', args), [host.id])]
}

type Observed = {
  readonly hosts: readonly ListeningHost[]
  readonly served: readonly Port[]
  readonly reason: string
}

/** Returns a new firewall and what the plan says about it, or why there can't be one. */
export const buildFirewall = (
  input: DefaultsInput,
  { hosts, served, reason }: Observed,
): { readonly firewall: FirewallSpec; readonly findings: readonly Finding[] } | string => {
  const admins = adminsOf(input, hosts)
  const isOther = (port: Port): boolean => !isClusterPort(input, port)
  const applications = [...served, ...listenersOf(hosts, 'pod')].filter(isOther)
  const open = rulesFor(
    [...applications, ...vpnPortsOf(hosts), ...coordinatorPortsOf(input, hosts, admins)],
    'anyone',
  )
  // Pods may depend on a host's own program, such as an NFS server.
  const forNodes = rulesFor(
    listenersOf(hosts, 'host').filter((one) => isOther(one) && !opens(open, one)),
    'nodes',
  )
  if ([...open, ...forNodes].some(({ ports }) => ports.length > MAX_RANGES))
    return `its hosts serve more than ${String(MAX_RANGES)} ports, so the spec needs a firewall with admins and port ranges`
  const defaults = FirewallSpecSchema.parse({})
  const ssh = sshPortsOf(hosts).length === 0 ? defaults.ssh : [...new Set(sshPortsOf(hosts))]
  const api: Rule = { ports: [API_PORT], proto: 'tcp', to: 'admins', on: 'servers', byDefault: true }
  const who = areAdminsEveryone(admins)
    ? 'anyone'
    : `${admins.join(', ')}, because a host's firewall limits SSH`
  const kept = formatPorts(rulesFor(applications, 'anyone'))
  const notes = [
    createMessage('default.firewall', { reason, ssh: ssh.join(', '), admins: who }),
    ...(kept === '' ? [] : [createMessage('default.firewall-served', { ports: kept })]),
    ...(isNewCluster(input) && input.spec.firewall === undefined
      ? [createMessage('default.firewall-closed')]
      : []),
  ]
  return {
    firewall: { admins, ...defaults, ssh, expose: [api, ...open, ...forNodes] },
    findings: [
      ...notes.map((message) => finding('note', message)),
      ...hosts.flatMap((host) => findClosedPorts(input, host, open)),
    ],
  }
}

/** Keeps the ways open by which admins reach the hosts that join. */
export const withJoiningHosts = (firewall: FirewallSpec, hosts: readonly ListeningHost[]): FirewallSpec => ({
  ...firewall,
  ssh: [...new Set([...firewall.ssh, ...sshPortsOf(hosts)])],
  expose: [
    ...firewall.expose,
    ...rulesFor(
      vpnPortsOf(hosts).filter((port) => !opens(firewall.expose, port)),
      'anyone',
    ),
  ],
})
