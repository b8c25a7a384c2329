import type { Topology } from '@drover/protocol'
import { sanitizeText } from '../../sanitize-text.ts'
import { jsonText } from '../text/json.ts'
import { type OutputFormat, yamlText } from '../text/list-output.ts'
import { renderTable } from '../text/columns.ts'

/**
 * Lists the addresses that belong to no single host: the virtual IP, address pools, and the pod and Service
 * ranges.
 */
export const clusterAddressRanges = ({ vip, pools, pods, services }: Topology): readonly string[] => [
  ...(vip === null ? [] : [`virtual IP ${vip}`]),
  ...pools.map((pool) => `pool ${pool}`),
  `pods ${pods}`,
  `Services ${services}`,
]

const addressReasons = ({ hosts }: Topology): string =>
  hosts
    .flatMap(({ links }) => links)
    .map(
      ({ why, rejected }) =>
        `${why}\n${rejected.map((one) => `  not ${one.ip} on ${one.iface}: ${one.why}\n`).join('')}\n`,
    )
    .join('')

/**
 * Renders `get topology`: one row per interface that the cluster uses. Wide output adds why each was chosen.
 * JSON and YAML contain the full response.
 */
export const renderTopology = (topology: Topology, output: OutputFormat): string => {
  if (output === 'json') return jsonText(topology)
  if (output === 'yaml') return yamlText(topology)
  const { hosts, cluster } = topology
  if (output === 'name') return hosts.map(({ name }) => `${name}\n`).join('')
  const rows = hosts.flatMap(({ name, role, links }) =>
    links.map(({ use, iface, ip, network, mtu, kind, gateway }) => [
      name,
      role,
      use,
      kind === null ? iface : `${iface} (${kind})`,
      ip,
      network ?? 'not on the host now',
      String(mtu ?? '-'),
      gateway ?? '-',
    ]),
  )
  const list = renderTable(['HOST', 'ROLE', 'USE', 'INTERFACE', 'ADDRESS', 'NETWORK', 'MTU', 'GATEWAY'], rows)
  return sanitizeText(
    `${list}\n${output === 'wide' ? addressReasons(topology) : ''}Also: ${clusterAddressRanges(topology).join(', ')}.\nAs a diagram, with the open ports: drover get topology ${cluster} -o svg > ${cluster}.svg\n`,
  )
}
