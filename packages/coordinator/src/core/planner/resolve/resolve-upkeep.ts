// Decides which hosts an address move or a replacement changes before the rest of the spec, and with what.
import {
  compareK3sVersions,
  firewallOf,
  type HostId,
  isInAny,
  isSameJson,
  nodeIpFromConfig,
  type PlannerInput,
  renderK3sConfig,
  type ResolvedConfig,
  restartRelevantConfig,
} from '@drover/protocol'
import { changedFilePaths } from '@drover/protocol/files'
import { isSamePlace, subnetOf } from '../addresses/address-moves.ts'
import { internalAddressOf } from '../cluster-state/addresses.ts'
import { hasClusterFiles, isDropInChanged } from '../cluster-state/host-state.ts'
import { isLeaving, type Member, membersOf } from '../cluster-state/members.ts'
import { idsOf } from '../cluster-state/names.ts'
import { settingsOf, type Upkeep, withSettings } from '../cluster-state/record.ts'
import type { Goal, ResolveInput } from '../cluster-state/resolve-input.ts'
import { isOutOfEtcd, nextRoleOf } from '../cluster-state/role-changes.ts'
import type { ApprovedConfig } from '../desired-state/addon-file.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { fileOrdersFor } from '../desired-state/spec-files.ts'
import { resolveFirewall } from '../firewall/resolve-firewall.ts'
import { desiredFirewall } from '../firewall/ruleset.ts'

/** The cluster as it was approved before this plan, and as this plan resolves it. */
type Change = { readonly before: PlannerInput; readonly after: PlannerInput; readonly goal: Goal }

const hasRun = ({ own }: Member): boolean => own.k3s?.wasActive === true

/** An earlier run may have stored the new address, and stopped. */
const isMoving = ({ before, after }: Change, member: Member): boolean => {
  const { id, own } = member
  const configured = isDropInChanged(member) ? null : nodeIpFromConfig(own.config?.text ?? '')
  const had = before.resolved.node[id]
  return (
    (configured !== null && configured !== internalAddressOf(after.resolved, id)) ||
    (own.config !== null && had !== undefined && !isSamePlace(had, after.resolved.node[id]))
  )
}

/** A person's plan may take the place of a repair whose new server has yet to join. */
const isReplacing = ({ before: { resolved }, goal }: Change, member: Member): boolean =>
  !goal.isUnfinished &&
  resolved.roles[member.id] === 'server' &&
  !hasRun(member) &&
  Object.values(resolved.lost ?? {}).some(({ role }) => role === 'server')

const isClusterMoving = ({ before, after }: Change): boolean =>
  after.resolved.move !== undefined && after.resolved.incarnation > before.resolved.incarnation

const hasBegunToLeave = ({ spec }: PlannerInput, member: Member): boolean =>
  isOutOfEtcd(member) || !hasClusterFiles(member, spec.cluster)

/** A server that etcd has let go, or that is wiped already, would keep another from joining. */
const leavesFirst = ({ before, after, goal }: Change, member: Member): boolean => {
  const { id, role } = member
  if (!isLeaving(after, id)) return false
  const isNew = !isLeaving(before, id) || nextRoleOf(before.resolved, id) !== nextRoleOf(after.resolved, id)
  if (isNew && goal.isUpkeepAlone) return true
  const { upkeep } = before.resolved
  // A server that earlier upkeep has taken out of etcd is to rejoin.
  return upkeep?.hosts.includes(id) === true
    ? upkeep.leaving.includes(id)
    : role === 'server' && hasBegunToLeave(after, member)
}

/** `isJoinUrlGone`: the agents have lost the address of their server. */
const hostsOf = (change: Change, isJoinUrlGone: boolean): readonly Member[] => {
  const { before, after, goal } = change
  const hosts = membersOf(after).filter(
    (member) =>
      isMoving(change, member) ||
      isReplacing(change, member) ||
      before.resolved.upkeep?.hosts.includes(member.id) === true ||
      (goal.isUpkeepAlone &&
        (!Object.hasOwn(before.resolved.roles, member.id) || leavesFirst(change, member))) ||
      (member.own.claim !== null && (isClusterMoving(change) || (isJoinUrlGone && member.role === 'agent'))),
  )
  if (hosts.every(({ role }) => role === 'agent')) return hosts
  // etcd takes a new member only while all others vote.
  const isNeeded = ({ membership }: Member): boolean => membership !== 'voter' && membership !== 'none'
  return membersOf(after).filter((member) => hosts.includes(member) || isNeeded(member))
}

/** Returns the newest approved config that the hosts have, or else the last one that was fully applied. */
const confirmed = (
  { before, goal }: Change,
  isOnHosts: (config: ApprovedConfig) => boolean,
): ApprovedConfig => [before, ...goal.earlier].find(isOnHosts) ?? goal.earlier.at(-1) ?? before

const hasSettings = (input: PlannerInput, { id, own: { config } }: Member): boolean =>
  restartRelevantConfig(config?.text ?? '') ===
    restartRelevantConfig(renderK3sConfig(hostConfig(input, id))) &&
  changedFilePaths(config?.files, fileOrdersFor(input, id)).length === 0

const runningServersOf = (input: PlannerInput): readonly Member[] =>
  membersOf(input, 'server').filter((server) => hasRun(server) && server.online.value)

/** What a person changes together with a move may be what the move needs. */
const keptSettings = (change: Change, hosts: readonly HostId[]): Pick<Upkeep, 'settings'> => {
  const { before, after, goal } = change
  if (!goal.isUpkeepAlone && !isSameJson(settingsOf(before.spec), settingsOf(after.spec))) return {}
  const own = membersOf(before).filter(
    (member) => hosts.includes(member.id) && hasRun(member) && member.online.value,
  )
  const witnesses = own.length > 0 ? own : runningServersOf(before)
  const { spec } = confirmed(change, (config) => {
    const input = { ...before, spec: withSettings(before.spec, settingsOf(config.spec)) }
    return witnesses.every((member) => hasSettings(input, member))
  })
  return isSameJson(settingsOf(spec), settingsOf(before.spec)) ? {} : { settings: settingsOf(spec) }
}

const hasLeftNetwork = ({ measured }: Member, ip: string | undefined): boolean =>
  ip !== undefined && measured !== undefined && !isInAny(measured.value.addresses.map(subnetOf), ip)

const keptFirewall = (input: ResolveInput, change: Change): Pick<Upkeep, 'firewall'> => {
  const { before, after, goal } = change
  if (!goal.isUpkeepAlone && !isSameJson(before.spec.firewall, after.spec.firewall)) return {}
  const { spec: had, resolved: earlier } = confirmed(change, (config) =>
    runningServersOf(before).every(
      ({ id, own }) => desiredFirewall(config, id)?.rules === own.firewall.active?.rules,
    ),
  )
  if (isSameJson(had.firewall, before.spec.firewall)) return {}
  const rules = firewallOf(had)
  // The admins of the old network would be locked out.
  const hasNewNetwork = membersOf(after).some((member) => hasLeftNetwork(member, earlier.node[member.id]?.ip))
  const admins = ((hasNewNetwork ? firewallOf(after.spec) : undefined) ?? rules)?.admins
  const spec = { ...after.spec, firewall: rules === undefined ? (false as const) : { ...rules, admins } }
  const resolved = resolveFirewall({ ...input, spec }, { external: {}, ...after.resolved })?.firewall
  return { firewall: { spec: spec.firewall, ...(resolved && { resolved }) } }
}

/** A new host gets the oldest version that a server runs, because no kubelet may be newer than an API server. */
const keptRelease = (change: Change): Pick<Upkeep, 'release'> => {
  const [oldest] = runningServersOf(change.before)
    .flatMap(({ own }) => own.k3s?.runs ?? [])
    .toSorted(compareK3sVersions)
  if (oldest === undefined || oldest === change.after.spec.k3s.version) return {}
  const { spec, resolved } = confirmed(change, (config) => config.spec.k3s.version === oldest)
  return { release: { k3s: spec.k3s, artifacts: resolved.artifacts } }
}

/** The only server that the goal keeps can rejoin only through one that is to leave. */
const keptFirstServer = (change: Change, hosts: readonly HostId[]): Pick<Upkeep, 'seed'> => {
  const { seed } = change.after.resolved
  const voters = membersOf(change.before, 'server').filter(
    (server) => server.membership === 'voter' && !isMoving(change, server) && !leavesFirst(change, server),
  )
  const [other] = voters
  return other === undefined ||
    !hosts.includes(seed) ||
    voters.some(({ id }) => id === seed) ||
    isClusterMoving(change)
    ? {}
    : { seed: other.id }
}

/** Agents that restart now must do so again once the servers have the settings that they inherit. */
const awaitsSharedSettings = ({ before, goal }: Change): boolean =>
  (before.resolved.shared ?? 0) > ((goal.earlier.at(-1) ?? before).resolved.shared ?? 0) &&
  !runningServersOf(before).every((server) => hasSettings(before, server))

/** A move that a person applies goes first only if something else could hold it up. */
const mustGoFirst = (change: Change, hosts: readonly HostId[]): boolean => {
  const { before, after, goal } = change
  return (
    hosts.some((id) => !isLeaving(after, id)) &&
    (goal.isUnfinished ||
      before.spec.k3s.version !== after.spec.k3s.version ||
      keptFirstServer(change, hosts).seed !== undefined)
  )
}

/** These were approved with the goal, which continues afterwards. */
const choicesOfGoal = ({ evacuation, forced, discardedClaims, keptManifests }: ResolvedConfig) => ({
  ...(evacuation && { evacuation }),
  ...(forced && { forced }),
  ...(discardedClaims && { discardedClaims }),
  ...(keptManifests && { keptManifests }),
})

const withUpkeepOf = (input: ResolveInput, change: Change, hosts: readonly HostId[]): ResolvedConfig => {
  const {
    before,
    after: { resolved },
    goal,
  } = change
  const { shared = 0 } = resolved
  const isSharedPending = awaitsSharedSettings(change)
  return {
    ...resolved,
    ...(goal.isUpkeepAlone && choicesOfGoal(before.resolved)),
    ...(isSharedPending && { shared: shared + 1 }),
    upkeep: {
      hosts,
      leaving: membersOf(change.after).flatMap((member) => (leavesFirst(change, member) ? [member.id] : [])),
      ...(goal.isUpkeepAlone && { isAlone: true }),
      ...(isSharedPending && { shared }),
      ...keptFirstServer(change, hosts),
      ...keptSettings(change, hosts),
      ...keptFirewall(input, change),
      ...keptRelease(change),
    },
  }
}

/** Adds the upkeep that goes before the rest of the spec, if there is any. */
export const withUpkeep = (
  input: ResolveInput,
  resolved: ResolvedConfig,
  isJoinUrlGone: boolean,
): ResolvedConfig => {
  const { goal, previous, approved } = input
  if (goal === undefined || previous === null || approved === undefined) return resolved
  const change = {
    before: { ...input, spec: approved, resolved: previous },
    after: { ...input, resolved },
    goal,
  }
  if (!membersOf(change.before).some(hasRun)) return resolved
  const hosts = idsOf(hostsOf(change, isJoinUrlGone))
  return goal.isUpkeepAlone || mustGoFirst(change, hosts) ? withUpkeepOf(input, change, hosts) : resolved
}
