import {
  type Action,
  type PlannerInput,
  formatMessage,
  type Rule,
  type RuleResult,
  createMessage,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { decideForEachMember } from '../actions/rule-results.ts'
import { k3sArtifactsOf, hasDesiredBinary } from '../desired-state/host-status.ts'
import { linkFoldersAction } from './link-folders.ts'

/**
 * Returns the next action that installs the resolved binary and images, or null if they are installed or no
 * hashes are known. Their folders are prepared first.
 */
export const installBinaryAction = (input: PlannerInput, member: Member): Action | null => {
  const wanted = k3sArtifactsOf(input, member)
  if (wanted === undefined || hasDesiredBinary(input, member)) return null
  const linking = linkFoldersAction(input, member)
  if (linking !== null) return linking
  const { version, origin } = input.spec.k3s
  const { arch, name } = member
  const params = { version, arch, sha256: wanted.binary, origin, images: [...wanted.images] }
  const have = member.own.binary?.version ?? formatMessage(createMessage('have.none'))
  const why =
    have === version
      ? createMessage('why.binary-file', { host: name, version })
      : createMessage('why.binary', { host: name, have, want: version })
  return makeAction(['binary.install', member.id], params, why)
}

/**
 * In a new HA cluster the servers go first. The agents have time while the servers join, and would only take
 * bandwidth from them. An upgrade installs everywhere at once, so that it fails before anything restarts.
 */
const decide = (input: PlannerInput): RuleResult => {
  const install = (members: readonly Member[]): RuleResult =>
    decideForEachMember(input, members, (member) => installBinaryAction(input, member))
  const servers = remainingMembersOf(input, 'server')
  const isNewHaCluster = servers.length > 1 && servers.every(({ own }) => own.k3s?.wasActive !== true)
  const first = isNewHaCluster ? install(servers) : null
  return first?.kind === 'act' ? first : install(remainingMembersOf(input))
}

/**
 * Ensures that every member has the spec's k3s binary and images, compared by hash. It doesn't wait for other
 * rules, because it starts nothing.
 */
export const installBinary: Rule = { independent: true, decide }
