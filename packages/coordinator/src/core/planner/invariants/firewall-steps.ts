import {
  type Action,
  createMessage,
  type Finding,
  type HostId,
  type HostView,
  type PlannerInput,
} from '@drover/protocol'
import { finding, violation } from '../finding.ts'
import { preRestoreMembersOf } from '../cluster-state/old-members.ts'
import { hostNameOf } from '../cluster-state/names.ts'

/** Firewall rules are committed only after a probe from outside has succeeded. */
const checkCommitsProbed = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] =>
  actions.flatMap(({ kind, host, params }) => {
    if (kind !== 'firewall.commit') return []
    const { rules } = params
    const { own, external } = input.view.hosts[host] ?? {}
    const isProbed = external?.witnessed === rules && own?.firewall.staged?.rules === rules
    return isProbed ? [] : [violation(input, host, createMessage('finding.unwitnessed'))]
  })

const mayBeOnTrial = ({ own: { firewall } }: HostView): boolean =>
  firewall.staged !== null || firewall.unread?.traces === true

/**
 * Returns the servers that have or may have unconfirmed firewall rules, judging by their reports, the steps
 * in flight and the planned actions. An offline server with data from before a restore serves nothing
 * anyway.
 */
const serversOnTrial = (input: PlannerInput, actions: readonly Action[]): ReadonlySet<HostId> => {
  const staged = Object.entries(input.view.hosts).flatMap(([id, host]) =>
    mayBeOnTrial(host) ? [id as HostId] : [],
  )
  const ordered = [...input.open, ...actions]
    .filter(({ kind }) => kind === 'firewall.stage' || kind === 'firewall.commit')
    .map(({ host }) => host)
  const lost = new Set(preRestoreMembersOf(input).flatMap(({ id, online }) => (online.value ? [] : [id])))
  return new Set(
    [...staged, ...ordered].filter((id) => input.resolved.roles[id] === 'server' && !lost.has(id)),
  )
}

/** At most one server has firewall rules on trial, so that the others keep serving if the rules cut it off. */
const checkOneServerTrial = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  if (!actions.some(({ kind }) => kind === 'firewall.stage')) return []
  const [a, b] = serversOnTrial(input, actions)
  return a === undefined || b === undefined
    ? []
    : [
        finding(
          'fatal',
          createMessage('finding.two-firewalls', { a: hostNameOf(input, a), b: hostNameOf(input, b) }),
          [a, b],
        ),
      ]
}

/** Checks the invariants for firewall steps. */
export const checkFirewallInvariants = (
  input: PlannerInput,
  actions: readonly Action[],
): readonly Finding[] => [...checkCommitsProbed(input, actions), ...checkOneServerTrial(input, actions)]
