import type { PortsResponse } from '@drover/protocol'
import { formatList } from '@drover/protocol/summary'
import type { Reachability } from './on-demand/firewall.ts'

/** Display names for the sources that a port can be open to. */
export const PORT_SOURCE_LABELS = {
  anyone: 'anyone',
  admins: 'your networks',
  nodes: 'the hosts of the cluster',
  servers: 'the servers',
} as const

export const describeReachability = ({
  port,
  proto,
  sources,
  source,
  adminNetwork,
}: Reachability): string => {
  const name = formatOpenPorts({ ports: [port], proto })
  if (source !== undefined) {
    const network = source === 'admins' ? `It is in your network ${String(adminNetwork)}. ` : ''
    return `${network}Port ${name} is open to ${PORT_SOURCE_LABELS[source]}. The rules don't say whether anything is listening there.`
  }
  const whom =
    sources.length === 0
      ? 'closed'
      : `open only to ${formatList(sources.map((one) => PORT_SOURCE_LABELS[one]))}`
  return `Port ${name} is ${whom}. To open it to your networks, add \`{ ports: [${String(port)}], proto: ${proto}, to: admins }\` under \`firewall.expose\`.`
}

type PortOpening = PortsResponse['openings'][number]

/** Formats ports as `80, 443` or `8472/udp`. */
export const formatOpenPorts = ({ ports, proto }: Pick<PortOpening, 'ports' | 'proto'>): string =>
  ports.map((port) => `${String(port)}${proto === 'udp' ? '/udp' : ''}`).join(', ')

/** Describes in one sentence which ports of the cluster are open to anyone. */
export const summarizePublicPorts = ({ cluster, closed, openings }: PortsResponse): string => {
  if (!closed) return `Drover manages no firewall in ${cluster}.`
  const places = Map.groupBy(
    openings.filter(({ from }) => from === 'anyone'),
    ({ on, host }) => host ?? (on === 'all' ? 'all hosts' : `the ${on}`),
  )
  const open = [...places].map(
    ([place, all]) =>
      `${all.length === 1 && all[0]?.ports.length === 1 ? 'port' : 'ports'} ${formatList(all.map(formatOpenPorts).join(', ').split(', '))} on ${place}`,
  )
  return open.length === 0
    ? `No port in ${cluster} is open to the public.`
    : `Anyone can reach ${formatList(open)} in ${cluster}, and nothing else.`
}
