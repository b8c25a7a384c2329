import {
  type Action,
  type AddonWithPackages,
  createMessage,
  type PlannerInput,
  type Rule,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { hasDesiredBinary } from '../desired-state/host-status.ts'
import type { AddonManifest } from './index.ts'
import { isFirewallConfirmed, isFirewallUnreadable } from '../firewall/firewall-state.ts'
import { clonedInitiatorOf } from './check-longhorn.ts'
import { isSkippableOfflineAgent, type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { type HostDecision, perMemberRule } from '../actions/rule-results.ts'

const missingPackageSets = (
  { spec: { addons = [] } }: PlannerInput,
  { own }: Member,
): readonly AddonWithPackages[] => own.installable.filter((set) => addons.some(({ name }) => name === set))

/**
 * Cuts the ordered manifest list off at the first add-on whose OS packages are still missing on some host.
 * Long-offline agents are ignored, and get their packages later.
 */
export const manifestsWithPackagesReady = (
  input: PlannerInput,
  wanted: readonly AddonManifest[],
): readonly AddonManifest[] => {
  if (wanted.length === 0) return wanted
  const missing = new Set<string>(
    remainingMembersOf(input).flatMap((member) =>
      isSkippableOfflineAgent(input, member) ? [] : missingPackageSets(input, member),
    ),
  )
  const first = wanted.findIndex(({ addon }) => missing.has(addon))
  return first === -1 ? wanted : wanted.slice(0, first)
}

const nextInstallation = (input: PlannerInput, member: Member): Action | null => {
  const { packages: names = [] } = input.spec
  if (names.some((name) => member.own.packages?.includes(name) !== true))
    return makeAction(['packages.add', member.id], { names }, createMessage('why.packages.add'))
  const [addon] = missingPackageSets(input, member)
  if (addon === undefined) return null
  const why = createMessage('why.packages', { name: addon, host: member.name })
  const clonedInitiator = clonedInitiatorOf(input, member)
  const params = clonedInitiator === undefined ? { addon } : { addon, clonedInitiator }
  return makeAction(['packages.install', member.id], params, why)
}

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  const action = nextInstallation(input, member)
  if (action === null || !hasDesiredBinary(input, member)) return null
  // A host runs one step at a time, so a firewall trial could expire while packages are being installed.
  return isFirewallConfirmed(input, member) || isFirewallUnreadable(member) ? action : null
}

/**
 * Ensures that every member has the OS packages that the spec and its add-ons need. It runs after the binary
 * install, so a host that can't get k3s stays unchanged.
 */
export const installPackages: Rule = perMemberRule(remainingMembersOf, decideHost)
