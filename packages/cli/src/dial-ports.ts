import { portSpan, type PortsShown, type Topology } from '@drover/protocol'
import type { Io } from './io.ts'

type Opening = PortsShown['openings'][number]
type Host = Topology['hosts'][number]

/**
 * A TCP port of a host, with its state according to the firewall rules and the result of a connection from
 * this machine.
 */
export type DialledPort = {
  readonly host: string
  readonly ip: string
  readonly port: number
  readonly for: string
  readonly declared: 'open' | 'closed'
  /** `reached` means that the host responded but nothing listens on the port. */
  readonly measured: 'open' | 'reached' | 'silent' | 'unreachable'
}

/** Hosts with the same role have the same firewall rules, so only this many per role are probed. */
const OF_A_ROLE = 5
const MEASURED = { open: 'open', refused: 'reached', timeout: 'silent', unreachable: 'unreachable' } as const

const tcpOn = ({ openings }: PortsShown, { name, role }: Host): readonly Opening[] =>
  openings.filter(
    ({ proto, on, host }) => proto === 'tcp' && (on === 'all' || on === `${role}s` || host === name),
  )

const dialHost = (
  io: Io,
  host: Host,
  { all, asked }: { readonly all: PortsShown; readonly asked: PortsShown },
): readonly Promise<DialledPort>[] => {
  const { ip = '' } = host.links.find(({ use }) => use === 'external') ?? host.links[0] ?? {}
  const spans = tcpOn(asked, host).flatMap(({ ports }) => ports.map(portSpan))
  const known = new Map(
    tcpOn(all, host).flatMap((one) => one.ports.map((ports) => [portSpan(ports)[0], one.for] as const)),
  )
  return [...known]
    .toSorted(([a], [b]) => a - b)
    .map(async ([port, what]): Promise<DialledPort> => {
      const isOpen = !all.closed || spans.some(([first, last]) => first <= port && port <= last)
      const { outcome } = await io.dial({ ip, port })
      return {
        host: host.name,
        ip,
        port,
        for: what,
        declared: isOpen ? 'open' : 'closed',
        measured: MEASURED[outcome],
      }
    })
}

/**
 * Connects from this machine to each TCP port that the firewall opens to any source. `asked` lists the ports
 * that should be open to this machine.
 */
export const dialPorts = (
  io: Io,
  { hosts, ports: all }: Topology,
  asked: PortsShown,
): Promise<readonly DialledPort[]> =>
  Promise.all(
    [...Map.groupBy(hosts, ({ role }) => role).values()]
      .flatMap((ofRole) => ofRole.slice(0, OF_A_ROLE))
      .flatMap((host) => dialHost(io, host, { all, asked })),
  )

/** Returns true if the probe result doesn't match the firewall rules. */
export const differs = ({ declared, measured }: DialledPort): boolean =>
  (declared === 'open') !== (measured === 'open' || measured === 'reached')
