import type { PortsResponse, Ruleset } from '@drover/protocol'
import { rulesetAllows, cidrContains, formatList, parseCidr } from '@drover/protocol/summary'

/** Display names for the sources that a port can be open to. */
export const PORT_SOURCE_LABELS = {
  anyone: 'anyone',
  admins: 'your networks',
  nodes: 'the hosts of the cluster',
  servers: 'the servers',
} as const

/**
 * Returns whether the firewall rules let an address reach a port (`6443`, `8472/udp`), with an explanation.
 * Returns null if the typed address or port isn't valid yet.
 */
export const checkReachability = (
  ruleset: Ruleset,
  from: string,
  portInput: string,
): readonly [boolean, string] | null => {
  const [, digits, kind] = /^(\d{1,5})(?:\/(tcp|udp))?$/.exec(portInput) ?? []
  const port = Number(digits)
  const proto = kind === 'udp' ? 'udp' : 'tcp'
  const isAddress = parseCidr(`${from}/${from.includes(':') ? '128' : '32'}`) !== null
  if (!isAddress || !(port >= 1 && port <= 65_535)) return null
  const opening = ruleset.admit.filter((one) =>
    rulesetAllows({ ...ruleset, admit: [{ ...one, from: 'anyone' }] }, { from, proto, port }),
  )
  const [by] = opening.filter((one) => rulesetAllows({ ...ruleset, admit: [one] }, { from, proto, port }))
  if (by !== undefined)
    return [
      true,
      `${describeAdminNetwork(ruleset, from, by.from)}Port ${portInput} is open to ${PORT_SOURCE_LABELS[by.from]}. The rules don't say whether anything is listening there.`,
    ]
  const whom =
    opening.length === 0
      ? 'closed'
      : `open only to ${formatList([...new Set(opening.map((one) => PORT_SOURCE_LABELS[one.from]))])}`
  return [
    false,
    `Port ${portInput} is ${whom}. To open it to your networks, add \`{ ports: [${String(port)}], proto: ${proto}, to: admins }\` under \`firewall.expose\`.`,
  ]
}

const describeAdminNetwork = (
  { admins }: Ruleset,
  address: string,
  as: keyof typeof PORT_SOURCE_LABELS,
): string => {
  const network = admins.find((text) => {
    const cidr = parseCidr(text)
    return cidr !== null && cidrContains(cidr, address)
  })
  return as === 'admins' ? `It is in your network ${String(network)}. ` : ''
}

type PortOpening = PortsResponse['openings'][number]

/** Formats ports as `80, 443` or `8472/udp`. */
export const formatOpenPorts = ({ ports, proto }: PortOpening): string =>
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
