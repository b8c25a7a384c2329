import {
  Capability,
  createMessage,
  type Finding,
  type HostId,
  type Message,
  type ResolvedConfig,
} from '@drover/protocol'
import { ipFamiliesOf } from '@drover/protocol/spec'
import { agentTooOldFinding } from '../../agent-too-old.ts'
import { hostNameOf } from '../../cluster-state/name-of.ts'
import { serverUrlFor, specJoinUrlOf } from '../../cluster-state/server-addresses.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'
import { checkCloudController } from './check-cloud-controller.ts'
import { checkIpv6 } from './check-ipv6.ts'
import { checkSites } from './check-sites.ts'
import { checkNodeNames, withNodeNames } from './node-names.ts'
import { withSites } from './sites.ts'

/** Adds to the hosts' node addresses their external addresses and their Nodes' names. */
export const completeNodes = (
  input: ResolveInput,
  cluster: Pick<ResolvedConfig, 'roles' | 'node' | 'seed' | 'adopts'>,
): ResolvedConfig['node'] => withNodeNames(input, withSites(input, cluster))

/** Explains why agents don't join at a server's node address. */
export const whyRemote = (
  { spec, view }: ResolveInput,
  resolved: Pick<ResolvedConfig, 'roles' | 'node' | 'seed' | 'apiEndpoint'>,
): readonly Message[] =>
  (Object.keys(resolved.node) as HostId[])
    .filter((id) => resolved.node[id]?.remote === true)
    .map((id) => {
      const input = { spec, view, settled: resolved }
      const url = specJoinUrlOf(input, id) ?? serverUrlFor(input, id, resolved.seed)
      return createMessage('external.remote', { host: hostNameOf(input, id), url })
    })

/** Any server may run the steps that name a Node, and older Drover agents reject a name with dots there. */
const checkAgentVersions = (
  { spec, view }: ResolveInput,
  { roles, node }: ResolvedConfig,
): readonly Finding[] => {
  const isDualStack = ipFamiliesOf(spec).length > 1
  const hasDottedName = Object.values(node).some(({ name = '' }) => name.includes('.'))
  return (Object.keys(roles) as HostId[]).flatMap((id) => {
    const host = view.hosts[id]
    if (host === undefined || host.capability >= Capability.cloudNetworks) return []
    if (!isDualStack && !(hasDottedName && roles[id] === 'server')) return []
    const what = createMessage(isDualStack ? 'agent-too-old.dual-stack' : 'agent-too-old.node-name')
    return [agentTooOldFinding({ id, name: host.name }, what)]
  })
}

export const checkNodes = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] =>
  [checkAgentVersions, checkNodeNames, checkSites, checkIpv6, checkCloudController].flatMap((check) =>
    check(input, resolved),
  )
