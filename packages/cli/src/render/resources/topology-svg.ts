import { mergePorts, type Role, type FirewallSource, FIREWALL_SOURCES, type Topology } from '@drover/protocol'
import {
  svgBox,
  CHAR_WIDTH_PX,
  LINE_HEIGHT_PX,
  svgLine,
  svgDocument,
  type Point,
  svgText,
  wrapItems,
} from '../text/svg.ts'
import { clusterAddressRanges } from './topology.ts'

type Host = Topology['hosts'][number]
type LinkUse = Host['links'][number]['use']
/** SVG elements and the y coordinate of their bottom edge. */
type SvgFragment = { readonly parts: readonly string[]; readonly bottom: number }

/**
 * The x coordinates, from left to right: traffic sources, their ports, the hosts of a role, and the hosts'
 * networks.
 */
const COLUMN_X = {
  source: 20,
  ports: 110,
  hosts: 400,
  hostsEnd: 1000,
  node: 1030,
  external: 1060,
  end: 1090,
} as const
const GAP_PX = 12
/** Only this many hosts per role are drawn. */
const MAX_DRAWN_HOSTS = 12
const BOLD = { 'font-weight': 'bold' }
const COLOURS: Readonly<Record<FirewallSource | LinkUse, string>> = {
  anyone: '#b3261e',
  admins: '#8a5a00',
  nodes: '#0b57d0',
  servers: '#146c2e',
  node: '#0b57d0',
  external: '#7b3fa0',
}

const portsFor = (
  { ports: { openings }, hosts }: Topology,
  role: Role,
  source: FirewallSource,
): readonly string[] => {
  const its = openings.filter(({ from }) => from === source)
  const ofRole = (['tcp', 'udp'] as const).flatMap((proto) =>
    mergePorts(
      its
        .filter((one) => one.proto === proto && ['all', `${role}s`].includes(one.on))
        .flatMap(({ ports }) => ports),
    ).map((port) => `${String(port)}/${proto}`),
  )
  const ofOne = its.filter(({ host }) => hosts.some((one) => one.name === host && one.role === role))
  return [
    ...ofRole,
    ...ofOne.map(({ ports, proto, host }) => `${ports.join(', ')}/${proto} on ${host ?? ''}`),
  ]
}

const drawArrows = (topology: Topology, role: Role, top: number): SvgFragment => {
  const parts: string[] = []
  let y = top
  for (const source of FIREWALL_SOURCES) {
    const lines = wrapItems(portsFor(topology, role, source), COLUMN_X.hosts - COLUMN_X.ports - GAP_PX)
    if (lines.length === 0) continue
    const first = y + LINE_HEIGHT_PX + 6
    const colour = COLOURS[source]
    y += lines.length * LINE_HEIGHT_PX + GAP_PX
    parts.push(
      ...lines.map((words, at) => svgText([COLUMN_X.ports, first + at * LINE_HEIGHT_PX], words)),
      svgText([COLUMN_X.source, y + 4], source, { ...BOLD, fill: colour }),
      svgLine(
        [
          [COLUMN_X.ports - 2 * GAP_PX, y],
          [COLUMN_X.hosts, y],
          [COLUMN_X.hosts - 8, y - 4],
          [COLUMN_X.hosts - 8, y + 4],
          [COLUMN_X.hosts, y],
        ],
        colour,
      ),
    )
  }
  return { parts, bottom: y + 2 * GAP_PX }
}

const linkText = ({ ip, iface }: Host['links'][number]): string => `${ip} ${iface}`

const drawHost = ({ name, links }: Host, [x, y]: Point, size: Point): readonly string[] => [
  svgBox([x, y], size, { fill: '#fff', stroke: '#8c959f' }),
  svgText([x + 8, y + LINE_HEIGHT_PX], name, BOLD),
  ...links.map((link, at) =>
    svgText([x + 8, y + (at + 2) * LINE_HEIGHT_PX], linkText(link), { fill: COLOURS[link.use] }),
  ),
]

/** Draws up to three hosts per row, or fewer if their names and addresses need the room. */
const drawHosts = (hosts: readonly Host[], top: number): SvgFragment => {
  const longest = Math.max(
    ...hosts.flatMap(({ name, links }) => [name, ...links.map(linkText)]).map(({ length }) => length),
  )
  const room = COLUMN_X.hostsEnd - COLUMN_X.hosts - GAP_PX
  const columns = [3, 2].find((count) => room / count >= longest * CHAR_WIDTH_PX + 2 * GAP_PX) ?? 1
  const width = room / columns
  const height = (Math.max(...hosts.map(({ links }) => links.length)) + 1) * LINE_HEIGHT_PX + 2 * GAP_PX
  const positionOf = (at: number): Point => [
    COLUMN_X.hosts + GAP_PX + (at % columns) * width,
    top + Math.floor(at / columns) * height,
  ]
  return {
    parts: hosts.flatMap((host, at) => drawHost(host, positionOf(at), [width - GAP_PX, height - GAP_PX])),
    bottom: top + Math.ceil(hosts.length / columns) * height,
  }
}

const usesOf = (hosts: readonly Host[]): readonly LinkUse[] => [
  ...new Set(hosts.flatMap(({ links }) => links.map(({ use }) => use))),
]

const headingOf = ({ vip }: Topology, role: Role, count: number): string =>
  [
    `${String(count)} ${role}${count === 1 ? '' : 's'}`,
    ...(count > MAX_DRAWN_HOSTS ? [`the first ${String(MAX_DRAWN_HOSTS)} shown`] : []),
    ...(role === 'server' && vip !== null ? [`with the API at ${vip}`] : []),
  ].join(', ')

const drawRole = (topology: Topology, role: Role, top: number): SvgFragment => {
  const hosts = topology.hosts.filter((host) => host.role === role)
  if (hosts.length === 0) return { parts: [], bottom: top }
  const arrows = drawArrows(topology, role, top)
  const cards = drawHosts(hosts.slice(0, MAX_DRAWN_HOSTS), top + 3 * GAP_PX)
  const bottom = Math.max(arrows.bottom, cards.bottom)
  const cables = usesOf(hosts).map((use, at) => {
    const y = top + (at + 3) * LINE_HEIGHT_PX
    return svgLine(
      [
        [COLUMN_X.hostsEnd, y],
        [COLUMN_X[use], y],
      ],
      COLOURS[use],
      2,
    )
  })
  const frame = svgBox([COLUMN_X.hosts, top], [COLUMN_X.hostsEnd - COLUMN_X.hosts, bottom - top], {
    fill: '#f3f5f7',
    stroke: '#57606a',
  })
  const heading = svgText(
    [COLUMN_X.hosts + GAP_PX, top + 2 * GAP_PX],
    headingOf(topology, role, hosts.length),
    BOLD,
  )
  return { parts: [frame, heading, ...cards.parts, ...arrows.parts, ...cables], bottom: bottom + 2 * GAP_PX }
}

/** Draws a network as a vertical line beside all hosts, ending at its label. */
const drawNetwork = (
  { hosts }: Topology,
  use: LinkUse,
  [top, y]: readonly [number, number],
): readonly string[] => {
  const all = [
    ...new Set(
      hosts.flatMap(({ links }) => links.flatMap((link) => (link.use === use ? (link.network ?? []) : []))),
    ),
  ]
  const name = `${use} network ${all.slice(0, 3).join(', ')}${all.length > 3 ? ` and ${String(all.length - 3)} more` : ''}`
  return [
    svgLine(
      [
        [COLUMN_X[use], top],
        [COLUMN_X[use], y],
        [COLUMN_X.hostsEnd + 8, y],
      ],
      COLOURS[use],
      4,
    ),
    svgText([COLUMN_X.hostsEnd, y + 4], name, { ...BOLD, fill: COLOURS[use], 'text-anchor': 'end' }),
  ]
}

const notesOf = (topology: Topology): readonly string[] => {
  const { closed, admins, outside } = topology.ports
  const [first = '', ...more] = admins
  const width = COLUMN_X.hostsEnd - COLUMN_X.source
  return [
    ...wrapItems(clusterAddressRanges(topology), width),
    ...(closed
      ? [
          ...wrapItems([`admins come from ${first}`, ...more], width),
          `all other ports are closed${outside ? '; nodes and servers connect only over the node network' : ''}`,
        ]
      : ['no firewall in the spec: nodes need these ports, and all others are open as well']),
  ]
}

/** Draws a cluster as SVG: its hosts by role, their networks, and which sources can reach which ports. */
export const renderTopologySvg = (topology: Topology): string => {
  const title = `Cluster ${topology.cluster}`
  const top = 56
  const servers = drawRole(topology, 'server', top)
  const agents = drawRole(topology, 'agent', servers.bottom)
  const uses = usesOf(topology.hosts)
  const notes = notesOf(topology)
  const below = agents.bottom + uses.length * 2 * GAP_PX
  return svgDocument(
    title,
    [COLUMN_X.end, below + notes.length * LINE_HEIGHT_PX],
    [
      svgText([COLUMN_X.source, 34], title, { ...BOLD, 'font-size': 18 }),
      ...servers.parts,
      ...agents.parts,
      ...uses.flatMap((use, at) => drawNetwork(topology, use, [top, agents.bottom + at * 2 * GAP_PX])),
      ...notes.map((note, at) =>
        svgText([COLUMN_X.source, below + at * LINE_HEIGHT_PX], note, { fill: '#57606a' }),
      ),
    ],
  )
}
