import {
  type Action,
  Capability,
  type K3sConfig,
  type PlannerInput,
  renderK3sConfig,
  restartRelevantConfig,
  type Rule,
  type Message,
  createMessage,
  serverUrlFromConfig,
  withoutJoinSettings,
} from '@drover/protocol'
import { configAction } from '../actions/config-action.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { previousEtcdAddressOf } from '../cluster-state/address-change.ts'
import { isOldMember, oldMembersOf } from '../cluster-state/old-members.ts'
import { type HostDecision, perMember } from '../actions/per-member.ts'
import {
  hasDesiredBinary,
  hasCurrentClaim,
  hasDesiredConfig,
  isTokenPinnedToCa,
} from '../desired-state/host-status.ts'
import { isSnapshotRestored } from '../requests.ts'
import { hasCurrentCredentials } from '../desired-state/rotated-credentials.ts'

/**
 * On etcd, a server with old data must not claim the new incarnation once the first server has restored the
 * snapshot. If a restore is abandoned before that, all servers keep their data and the first server claims
 * last, because its claim marks the restore as done.
 */
const isTooEarly = (input: PlannerInput, member: Member): boolean => {
  if (isSnapshotRestored(input)) return isOldMember(input, member)
  return (
    member.id === input.settled.seed &&
    (member.own.claim?.incarnation ?? input.settled.incarnation) < input.settled.incarnation &&
    oldMembersOf(input).length > 0
  )
}

/**
 * A CA rotation, or a restore that may bring back an older CA, changes the CA hash in the tokens. The hash
 * isn't known in advance, and updating it restarts nothing.
 */
export const AFTER_CA_CHANGE: NonNullable<Action['authority']> = {
  kind: 'follow-up',
  after: [{ kind: 'k3s.restore' }, { kind: 'k3s.rotate', params: { what: 'ca' } }],
}

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  if (
    !hasDesiredBinary(input, member) ||
    isTooEarly(input, member) ||
    previousEtcdAddressOf(input, member) !== null
  )
    return null
  const isCurrent = hasDesiredConfig(input, member)
  if (isCurrent && isTokenPinnedToCa(input, member)) return null
  const { incarnation, seed } = input.settled
  const why = (config: K3sConfig): Message => whyConfig(input, member, config)
  const action = configAction(input, member, { incarnation, seed, why })
  return { action: isCurrent ? { ...action, authority: AFTER_CA_CHANGE } : action }
}

const whyLabels = ({ name: host, capability }: Member): Message =>
  createMessage(capability >= Capability.nodeLabels ? 'why.config.labels' : 'why.config', { host })

const whyConfig = (input: PlannerInput, member: Member, config: K3sConfig): Message => {
  const { id, name: host, own } = member
  const [has, wanted] = [own.config?.text ?? '', renderK3sConfig(config)]
  const { cluster } = input.spec
  const { incarnation, seed } = input.settled
  if (restartRelevantConfig(has) !== restartRelevantConfig(wanted))
    return createMessage('why.config', { host })
  if (withoutJoinSettings(has) !== withoutJoinSettings(wanted)) return whyLabels(member)
  if (!hasCurrentCredentials(input, member)) return createMessage('why.config.held', { host, cluster })
  if (has === wanted)
    return hasCurrentClaim(input, member)
      ? createMessage('why.config.ca', { host, cluster })
      : createMessage('why.claim', { host, cluster, incarnation })
  const url = serverUrlFromConfig(wanted)
  if (url === null) return createMessage('why.config', { host })
  return id === seed
    ? createMessage('why.config.peer', { host, url })
    : createMessage('why.config.server', { host, url })
}

/**
 * Writes every member's config, token files, unit and claim. It starts nothing, and runs after the binary
 * install so that a bad download leaves the host unchanged.
 */
export const writeConfig: Rule = {
  independent: true,
  decide: (input) => perMember(input, remainingMembersOf(input), (member) => decideHost(input, member)),
}
