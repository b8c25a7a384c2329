import {
  createMessage,
  type Finding,
  type HostId,
  type HostView,
  type ResolvedConfig,
} from '@drover/protocol'
import { hostSettingsOf } from '@drover/protocol/spec'
import { hostNameOf, nodeNameOf } from '../../cluster-state/names.ts'
import { finding } from '../../finding.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'

type Nodes = ResolvedConfig['node']

const wantedNameOf = (input: ResolveInput, id: HostId): string => {
  const host = hostNameOf(input, id)
  return hostSettingsOf(input.spec, host).nodeName ?? host
}

const mayHaveRegistered = ({ own: { k3s }, external: { node = 'absent' } }: HostView): boolean =>
  node !== 'absent' || (k3s !== null && (k3s.wasActive || k3s.state !== 'stopped'))

/** The name under which a member has registered, or may be registering now. Null if k3s hasn't started. */
const registeredNameOf = ({ previous, view }: ResolveInput, id: HostId): string | null => {
  const host = view.hosts[id]
  return previous?.node[id] !== undefined && (host === undefined || mayHaveRegistered(host))
    ? nodeNameOf({ view, resolved: previous }, id)
    : null
}

/** Adds the names of Nodes that aren't named after their hosts. A Node that exists keeps its name. */
export const withNodeNames = (input: ResolveInput, nodes: Nodes): Nodes =>
  Object.fromEntries(
    Object.entries(nodes).map(([key, node]) => {
      const id = key as HostId
      const name = registeredNameOf(input, id) ?? wantedNameOf(input, id)
      return [id, name === hostNameOf(input, id) ? node : { ...node, name }]
    }),
  )

/** Refuses to rename a Node, which Kubernetes can't do, and to give two Nodes one name. */
export const checkNodeNames = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const nodes = (Object.keys(resolved.node) as HostId[])
    .filter((id) => resolved.lost?.[id] === undefined)
    .map((id) => ({
      id,
      host: hostNameOf(input, id),
      node: nodeNameOf({ view: input.view, resolved }, id),
    }))
  const byName = Map.groupBy(nodes, ({ node }) => node)
  return nodes.flatMap(({ id, host, node }) => {
    const wanted = wantedNameOf(input, id)
    const other = byName.get(node)?.[0]?.host ?? host
    if (other !== host)
      return [finding('fatal', createMessage('finding.same-node-name', { host, other, node }), [id])]
    const isRemoved = resolved.leaving?.includes(id) === true && resolved.roleChanges?.[id] === undefined
    return wanted === node || isRemoved
      ? []
      : [finding('fatal', createMessage('finding.node-renamed', { host, node, wanted }), [id])]
  })
}
