import { portBounds, type PortsResponse, type Topology } from '@drover/protocol'
import type { Io } from '../io.ts'

type PortOpening = PortsResponse['openings'][number]
type Host = Topology['hosts'][number]

/**
 * A TCP port of a host, with its state according to the firewall rules and the result of a connection from
 * this machine.
 */
export type ProbedPort = {
  readonly host: string
  readonly ip: string
  readonly port: number
  readonly for: string
  readonly declared: 'open' | 'closed'
  /** `reached` means that the host responded but nothing listens on the port. */
  readonly measured: 'open' | 'reached' | 'silent' | 'unreachable'
}

/** Hosts with the same role have the same firewall rules, so only this many per role are probed. */
const MAX_HOSTS_PER_ROLE = 5
const PROBE_OUTCOMES = {
  open: 'open',
  refused: 'reached',
  timeout: 'silent',
  unreachable: 'unreachable',
} as const

const tcpOpeningsOn = ({ openings }: PortsResponse, { name, role }: Host): readonly PortOpening[] =>
  openings.filter(
    ({ proto, on, host }) => proto === 'tcp' && (on === 'all' || on === `${role}s` || host === name),
  )

const probeHost = (
  io: Io,
  host: Host,
  { all, asked }: { readonly all: PortsResponse; readonly asked: PortsResponse },
): readonly Promise<ProbedPort>[] => {
  const { ip = '' } = host.links.find(({ use }) => use === 'external') ?? host.links[0] ?? {}
  const ranges = tcpOpeningsOn(asked, host).flatMap(({ ports }) => ports.map(portBounds))
  const purposeByPort = new Map(
    tcpOpeningsOn(all, host).flatMap((one) =>
      one.ports.map((ports) => [portBounds(ports)[0], one.for] as const),
    ),
  )
  return [...purposeByPort]
    .toSorted(([a], [b]) => a - b)
    .map(async ([port, purpose]): Promise<ProbedPort> => {
      const isOpen = !all.closed || ranges.some(([first, last]) => first <= port && port <= last)
      const { outcome } = await io.dial({ ip, port })
      return {
        host: host.name,
        ip,
        port,
        for: purpose,
        declared: isOpen ? 'open' : 'closed',
        measured: PROBE_OUTCOMES[outcome],
      }
    })
}

/**
 * Connects from this machine to each TCP port that the firewall opens to any source. `asked` lists the ports
 * that should be open to this machine.
 */
export const probePorts = (
  io: Io,
  { hosts, ports: all }: Topology,
  asked: PortsResponse,
): Promise<readonly ProbedPort[]> =>
  Promise.all(
    [...Map.groupBy(hosts, ({ role }) => role).values()]
      .flatMap((ofRole) => ofRole.slice(0, MAX_HOSTS_PER_ROLE))
      .flatMap((host) => probeHost(io, host, { all, asked })),
  )

/** Returns true if the probe result doesn't match the firewall rules. */
export const contradictsFirewallRules = ({ declared, measured }: ProbedPort): boolean =>
  (declared === 'open') !== (measured === 'open' || measured === 'reached')
