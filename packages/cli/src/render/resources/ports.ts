import type { PortsResponse } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'
import { sanitizeText } from '../../sanitize-text.ts'
import { type ProbedPort, contradictsFirewallRules } from '../../queries/probe-ports.ts'
import { jsonText } from '../text/json.ts'
import { type ResourceListing, renderList, type OutputFormat, yamlText } from '../text/list-output.ts'

type PortOpening = PortsResponse['openings'][number]

const portsOf = ({ ports, proto }: PortOpening): string => `${ports.join(', ')}/${proto}`

const inForce = ({ inForce: some, hosts }: PortOpening): string =>
  some === null ? '-' : `on ${String(some)} of ${String(hosts)}`

const measuredText = ({ measured }: PortOpening): string =>
  measured === undefined
    ? '-'
    : `reached on ${String(measured.reached)} of ${pluralize(measured.tried, 'path')}`

const LISTING: ResourceListing<PortOpening> = {
  name: portsOf,
  none: 'No ports.',
  columns: [
    ['ON', ({ on, host }) => host ?? on],
    ['PORTS', portsOf],
    ['FROM', ({ from }) => from],
    ['FOR', (opening) => opening.for],
    ['IN FORCE', inForce],
    ['MEASURED', measuredText],
  ],
}

const sourceAddressText = ({ asked }: PortsResponse): string => {
  if (asked === null) return ''
  const known = asked.is.filter((who) => who !== 'anyone')
  return known.length === 0
    ? `${asked.address} is neither an admin address nor a node.\n`
    : `${asked.address} is one of the ${known.join(' and ')}.\n`
}

const otherPortsText = ({ cluster, closed, admins, outside }: PortsResponse): string => {
  if (!closed)
    return `${cluster} has no firewall in its spec: its nodes need these ports, and all others are open as well, unless something else closes them.\n`
  const inside = outside ? "Ports for nodes and servers are open only on the node network's interface.\n" : ''
  return `Admins come from ${admins.join(', ')}.\n${inside}All other ports are closed.\n`
}

/**
 * Renders `get ports`: a cluster's open ports, then a note on all other ports. JSON and YAML contain the full
 * response.
 */
export const renderPorts = (response: PortsResponse, output: OutputFormat): string => {
  if (output === 'json') return jsonText(response)
  if (output === 'yaml') return yamlText(response)
  const list = renderList(response.openings, LISTING, output)
  return output === 'name'
    ? list
    : sanitizeText(`${list}\n${sourceAddressText(response)}${otherPortsText(response)}`)
}

/** Columns of `get ports --probe`: each port's declared state and its probe result. */
export const PROBED_PORT_LISTING: ResourceListing<ProbedPort> = {
  name: ({ ip, port }) => `${ip}:${String(port)}`,
  none: 'No ports.',
  columns: [
    ['HOST', ({ host }) => host],
    ['ADDRESS', ({ ip }) => ip],
    ['PORT', ({ port }) => `${String(port)}/tcp`],
    ['FOR', (one) => one.for],
    ['DECLARED', ({ declared }) => declared],
    ['MEASURED', (one) => (contradictsFirewallRules(one) ? `${one.measured}  DIFFERS` : one.measured)],
  ],
}
