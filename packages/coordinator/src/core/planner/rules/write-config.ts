import {
  Capability,
  type K3sConfig,
  type PlanInput,
  renderConfig,
  restartText,
  type Rule,
  type Said,
  say,
  serverIn,
  startText,
} from '@drover/protocol'
import { configAction } from '../actions/config-action.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { movedFrom } from '../servers/moved.ts'
import { isOlder, olderServers } from '../servers/older-servers.ts'
import { type HostDecision, perMember } from './per-member.ts'
import { hasBinary, hasClaim, hasConfig, isPinned } from '../actions/prepared.ts'
import { isSnapshotInPlace } from '../requests.ts'
import { hasHeld } from '../rotations/held.ts'

/**
 * On etcd, a server with old data must not claim the new incarnation once the first server has restored the
 * snapshot. If a restore is abandoned before that, all servers keep their data and the first server claims
 * last, because its claim marks the restore as done.
 */
const isTooEarly = (input: PlanInput, member: Member): boolean => {
  if (isSnapshotInPlace(input)) return isOlder(input, member)
  return (
    member.id === input.settled.seed &&
    (member.own.claim?.incarnation ?? input.settled.incarnation) < input.settled.incarnation &&
    olderServers(input).length > 0
  )
}

const decideHost = (input: PlanInput, member: Member): HostDecision => {
  if (!hasBinary(input, member) || isTooEarly(input, member) || movedFrom(input, member) !== null) return null
  if (hasConfig(input, member) && isPinned(input, member)) return null
  const { incarnation, seed } = input.settled
  const why = (config: K3sConfig): Said => whyConfig(input, member, config)
  return { action: configAction(input, member, { incarnation, seed, why }) }
}

const whyLabels = ({ name: host, capability }: Member): Said =>
  say(capability >= Capability.nodeLabels ? 'why.config.labels' : 'why.config', { host })

const whyConfig = (input: PlanInput, member: Member, config: K3sConfig): Said => {
  const { id, name: host, own } = member
  const [has, wanted] = [own.config?.text ?? '', renderConfig(config)]
  const { cluster } = input.spec
  const { incarnation, seed } = input.settled
  if (restartText(has) !== restartText(wanted)) return say('why.config', { host })
  if (startText(has) !== startText(wanted)) return whyLabels(member)
  if (!hasHeld(input, member)) return say('why.config.held', { host, cluster })
  if (has === wanted)
    return hasClaim(input, member)
      ? say('why.config.ca', { host, cluster })
      : say('why.claim', { host, cluster, incarnation })
  const url = serverIn(wanted)
  if (url === null) return say('why.config', { host })
  return id === seed ? say('why.config.peer', { host, url }) : say('why.config.server', { host, url })
}

/**
 * Writes every member's config, token files, unit and claim. It starts nothing, and runs after the binary
 * install so that a bad download leaves the host unchanged.
 */
export const writeConfig: Rule = {
  independent: true,
  decide: (input) => perMember(input, stayersOf(input), (member) => decideHost(input, member)),
}
