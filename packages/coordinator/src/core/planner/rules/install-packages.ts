import { type PackageSet, type PlanInput, type Rule, say } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { hasBinary } from '../actions/prepared.ts'
import type { Manifest } from '../addons/index.ts'
import { isAway } from '../servers/away.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { type HostDecision, perMember } from './per-member.ts'

const lackedBy = ({ spec: { addons = [] } }: PlanInput, { own }: Member): readonly PackageSet[] =>
  own.installable.filter((set) => addons.some(({ name }) => name === set))

/**
 * Returns the manifests before the first add-on whose packages some host still needs. Offline agents get
 * their packages later.
 */
export const withPackages = (input: PlanInput, wanted: readonly Manifest[]): readonly Manifest[] => {
  if (wanted.length === 0) return wanted
  const lacked = new Set<string>(
    stayersOf(input).flatMap((member) => (isAway(input, member) ? [] : lackedBy(input, member))),
  )
  const first = wanted.findIndex(({ addon }) => lacked.has(addon))
  return first === -1 ? wanted : wanted.slice(0, first)
}

const decideHost = (input: PlanInput, member: Member): HostDecision => {
  const [addon] = lackedBy(input, member)
  if (addon === undefined || !hasBinary(input, member)) return null
  const why = say('why.packages', { name: addon, host: member.name })
  return { action: makeAction(['packages.install', member.id], { addon }, why) }
}

/**
 * Ensures that every member has the OS packages that add-ons need. It runs after the binary install, so a
 * host that can't get k3s stays unchanged.
 */
export const installPackages: Rule = {
  independent: true,
  decide: (input) => perMember(input, stayersOf(input), (member) => decideHost(input, member)),
}
