import {
  type Action,
  createMessage,
  type K3sConfig,
  type Message,
  type PlannerInput,
  renderK3sConfig,
  restartRelevantConfig,
  type Rule,
  serverUrlFromConfig,
  withoutJoinSettings,
} from '@drover/protocol'
import { changedFilePaths, needsRestartForFiles } from '@drover/protocol/files'
import { writeK3sConfigAction } from '../actions/config-action.ts'
import { type Member, stayingMembersOf } from '../cluster-state/members.ts'
import { previousEtcdAddressOf } from '../cluster-state/host-state.ts'
import { isPreRestoreMember, preRestoreMembersOf } from '../cluster-state/old-members.ts'
import { type HostDecision, perMemberRule } from '../actions/rule-results.ts'
import {
  hasCurrentClaim,
  hasDesiredBinary,
  hasDesiredConfig,
  isTokenPinnedToCa,
} from '../desired-state/host-status.ts'
import { isBystander } from '../cluster-state/record.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { fileOrdersFor } from '../desired-state/spec-files.ts'
import { isSnapshotRestored } from '../requests.ts'
import { isPreRestoreAgent } from '../cluster-state/old-pods.ts'
import { hasCurrentCredentials } from '../desired-state/rotation.ts'

/**
 * True if a server's config must not be written yet, because that records the new restore generation
 * (incarnation). After a restore, this holds for servers that still have old etcd data, and for agents that
 * still run their old pods. After an abandoned restore, it holds for the first server until all others are
 * written, because its record marks the restore as done.
 */
const isTooEarly = (input: PlannerInput, member: Member): boolean => {
  if (isPreRestoreAgent(input, member)) return true
  if (isSnapshotRestored(input)) return isPreRestoreMember(input, member)
  return (
    member.id === input.resolved.seed &&
    (member.own.claim?.incarnation ?? input.resolved.incarnation) < input.resolved.incarnation &&
    preRestoreMembersOf(input).length > 0
  )
}

/**
 * Authorizes rewriting a host's tokens after a CA rotation, or after a restore that may bring back an older
 * CA. The plan can't list that step, because the new CA hash in the tokens isn't known in advance. The
 * rewrite restarts nothing.
 */
export const CA_CHANGE_AUTHORIZATION: NonNullable<Action['authority']> = {
  kind: 'follow-up',
  after: [{ kind: 'k3s.restore' }, { kind: 'k3s.rotate', params: { what: 'ca' } }],
}

/** That restarts nothing, so upkeep writes it on any host that would otherwise keep a server's old address. */
const lacksOnlyJoinUrl = (input: PlannerInput, member: Member): boolean => {
  const { config } = member.own
  if (config === null) return false
  const wanted = renderK3sConfig(hostConfig(input, member.id))
  return (
    config.text !== wanted &&
    withoutJoinSettings(config.text) === withoutJoinSettings(wanted) &&
    hasDesiredConfig(input, { ...member, own: { ...member.own, config: { ...config, text: wanted } } })
  )
}

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  if (
    (isBystander(input, member.id) && !lacksOnlyJoinUrl(input, member)) ||
    !hasDesiredBinary(input, member) ||
    isTooEarly(input, member) ||
    previousEtcdAddressOf(input, member) !== null
  )
    return null
  const isCurrent = hasDesiredConfig(input, member)
  if (isCurrent && isTokenPinnedToCa(input, member)) return null
  const { incarnation, seed } = input.resolved
  const why = (config: K3sConfig): Message =>
    whyChangedFiles(member) ?? whySpecFiles(input, member, config) ?? whyConfig(input, member, config)
  const action = writeK3sConfigAction(input, member, { incarnation, seed, why })
  return isCurrent ? { ...action, authority: CA_CHANGE_AUTHORIZATION } : action
}

const whyChangedFiles = ({ name: host, own: { drift } }: Member): Message | null =>
  drift.files === undefined ? null : createMessage('why.drift.files', { host, files: drift.files.join(', ') })

/** Null if no file changes, or if a changed setting is the better explanation. */
const whySpecFiles = (input: PlannerInput, member: Member, config: K3sConfig): Message | null => {
  const { id, name: host, own } = member
  const orders = fileOrdersFor(input, id)
  const files = changedFilePaths(own.config?.files, orders).join(', ')
  const hasSettings =
    restartRelevantConfig(own.config?.text ?? '') === restartRelevantConfig(renderK3sConfig(config))
  if (files === '' || !hasSettings) return null
  const code = needsRestartForFiles(member, orders) ? 'why.config.files' : 'why.config.files.same'
  return createMessage(code, { host, files })
}

const whyConfig = (input: PlannerInput, member: Member, config: K3sConfig): Message => {
  const { id, name: host, own } = member
  const has = own.config?.text ?? ''
  const wanted = renderK3sConfig(config)
  const { cluster } = input.spec
  const { incarnation, seed } = input.resolved
  if (restartRelevantConfig(has) !== restartRelevantConfig(wanted))
    return createMessage('why.config', { host })
  if (withoutJoinSettings(has) !== withoutJoinSettings(wanted))
    return createMessage('why.config.labels', { host })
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
 * Writes every host's k3s config, token files, the spec's files, systemd unit and cluster membership record.
 * It starts nothing, and runs after the binary install so that a bad download leaves the host unchanged. For
 * a running k3s, defer-config.ts holds changed settings back until its restart is due.
 */
export const writeConfig: Rule = perMemberRule(stayingMembersOf, decideHost)
