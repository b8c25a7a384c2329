import { type Action, type PlanInput, render, type Rule, say } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { type HostDecision, perMember } from './per-member.ts'
import { artifactsOf, hasBinary } from '../actions/prepared.ts'

/**
 * Returns the action that installs the resolved binary and images, or null if they are installed or no hashes
 * are known.
 */
export const installAction = (input: PlanInput, member: Member): Action | null => {
  const wanted = artifactsOf(input, member)
  if (wanted === undefined || hasBinary(input, member)) return null
  const { version, origin } = input.spec.k3s
  const { arch, name } = member
  const params = { version, arch, sha256: wanted.binary, origin, images: [...wanted.images] }
  const have = member.own.binary?.version ?? render(say('have.none'))
  const why =
    have === version
      ? say('why.binary-file', { host: name, version })
      : say('why.binary', { host: name, have, want: version })
  return makeAction(['binary.install', member.id], params, why)
}

const decideHost = (input: PlanInput, member: Member): HostDecision => {
  const action = installAction(input, member)
  return action === null ? null : { action }
}

/**
 * Ensures that every member has the spec's k3s binary and images, compared by hash. It doesn't wait for other
 * rules, because it starts nothing.
 */
export const installBinary: Rule = {
  independent: true,
  decide: (input) => perMember(input, stayersOf(input), (member) => decideHost(input, member)),
}
