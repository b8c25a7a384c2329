import {
  canonicalAddress,
  cidrContains,
  createMessage,
  type Finding,
  type HostId,
  parseCidr,
  type ResolvedConfig,
  type Ruleset,
  type MessageCode,
} from '@drover/protocol'
import { rulesetAllows } from '@drover/protocol/firewall'
import { finding } from '../finding.ts'
import { desiredFirewall } from './ruleset.ts'
import type { HostConnection, ResolveInput } from '../cluster-state/resolve-input.ts'
import { hostNameOf, idsOf } from '../cluster-state/names.ts'

/** How many hosts a finding lists by name. */
const MAX_LISTED = 8

type CoordinatorHost = { readonly id: HostId; readonly port: number; readonly ruleset: Ruleset }

/** Returns the networks on a host's unfiltered interfaces. */
const unfilteredNetworks = (input: ResolveInput, id: HostId, { guarded }: Ruleset) =>
  (input.view.hosts[id]?.measured?.value.addresses ?? [])
    .filter(({ iface }) => !guarded.includes(iface))
    .flatMap(({ ip, prefix }) => parseCidr(`${ip}/${String(prefix)}`) ?? [])

/** Returns the hosts that the firewall on the coordinator's host would block from reaching the coordinator. */
const blockedCallers = (input: ResolveInput, coordinatorHost: CoordinatorHost): readonly HostConnection[] => {
  const unfiltered = unfilteredNetworks(input, coordinatorHost.id, coordinatorHost.ruleset)
  return (input.callers ?? []).filter(({ id, address }) => {
    const from = canonicalAddress(address)
    const isUnfiltered = unfiltered.some((cidr) => cidrContains(cidr, from))
    return (
      id !== coordinatorHost.id &&
      !isUnfiltered &&
      !rulesetAllows(coordinatorHost.ruleset, { from, proto: 'tcp', port: coordinatorHost.port })
    )
  })
}

const formatCallers = (callers: readonly HostConnection[]): string => {
  const named = callers.slice(0, MAX_LISTED).map(({ name, address }) => `${name} (${address})`)
  return [
    ...named,
    ...(callers.length > MAX_LISTED ? [`${String(callers.length - MAX_LISTED)} more`] : []),
  ].join(', ')
}

const checkHost = (input: ResolveInput, coordinatorHost: CoordinatorHost): readonly Finding[] => {
  const { id, port, ruleset } = coordinatorHost
  if (
    rulesetAllows(
      { ...ruleset, admit: ruleset.admit.filter(({ from }) => from === 'anyone') },
      { from: '0.0.0.0', proto: 'tcp', port },
    )
  )
    return []
  const callers = blockedCallers(input, coordinatorHost)
  const host = hostNameOf(input, id)
  const findCutOff = (online: boolean, level: Finding['level'], code: MessageCode): readonly Finding[] => {
    const own = callers.filter((caller) => caller.online === online)
    const message = createMessage(code, { host, port, hosts: formatCallers(own) })
    return own.length === 0 ? [] : [finding(level, message, idsOf(own))]
  }
  return [
    ...findCutOff(true, 'fatal', 'finding.cut-off'),
    ...findCutOff(false, 'asks', 'finding.cut-off-later'),
    finding('note', createMessage('finding.coordinator-port', { host, port }), [id]),
  ]
}

/**
 * Reports who would lose access to the coordinator through the firewall on its host: hosts of any cluster, by
 * their last source address, and hosts enrolled later.
 */
export const checkCoordinatorAccess = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] =>
  Object.entries(resolved.firewall?.hosts ?? {}).flatMap(([key, { coordinator: port }]) => {
    const id = key as HostId
    const desired = port === null ? null : desiredFirewall({ spec: input.spec, resolved }, id)
    return port === null || desired === null ? [] : checkHost(input, { id, port, ruleset: desired.ruleset })
  })
