import { portSpan, type PortsShown, type Topology } from '@drover/protocol'
import type { Io } from './io.ts'

type Opening = PortsShown['openings'][number]
type Host = Topology['hosts'][number]

/** One TCP port of one host: what the rules say of it, and what a connection from here found. */
export type DialledPort = {
  readonly host: string
  readonly ip: string
  readonly port: number
  readonly for: string
  readonly declared: 'open' | 'closed'
  /** reached: the host answered, and nothing listens there. */
  readonly measured: 'open' | 'reached' | 'silent' | 'unreachable'
}

/** Hosts of one role have the same rules: so many of each are dialled. */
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
 * Connects from this machine to each TCP port that is open to anybody; `asked`: those that are to this
 * machine.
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

/** True where a connection found something else than the rules say. */
export const differs = ({ declared, measured }: DialledPort): boolean =>
  (declared === 'open') !== (measured === 'open' || measured === 'reached')
