import { type Action, type Finding, type HostId, type HostView, type PlanInput, say } from '@drover/protocol'
import { finding } from '../findings/finding.ts'
import { nameOf } from '../servers/name-of.ts'

/** Firewall rules are committed only after a probe from outside has succeeded. */
const findUnwitnessed = (input: PlanInput, actions: readonly Action[]): readonly Finding[] =>
  actions.flatMap(({ kind, host, params }) => {
    if (kind !== 'firewall.commit') return []
    const { rules } = params
    const { own, heard } = input.view.hosts[host] ?? {}
    const isTried = heard?.witnessed === rules && own?.firewall.staged?.rules === rules
    return isTried
      ? []
      : [finding('fatal', say('finding.unwitnessed', { host: nameOf(input, host) }), [host])]
  })

const mayTry = ({ own: { firewall } }: HostView): boolean =>
  firewall.staged !== null || firewall.unread?.traces === true

/**
 * Returns the servers that have or may have staged rules, according to their facts, their open orders and
 * this round's actions.
 */
const serversOnTrial = (input: PlanInput, actions: readonly Action[]): ReadonlySet<HostId> => {
  const staged = Object.entries(input.view.hosts).flatMap(([id, host]) =>
    mayTry(host) ? [id as HostId] : [],
  )
  const ordered = [...input.open, ...actions]
    .filter(({ key }) => /^firewall\.(?:stage|commit)@/.test(key))
    .map(({ host }) => host)
  return new Set([...staged, ...ordered].filter((id) => input.settled.roles[id] === 'server'))
}

/**
 * At most one server has firewall rules on trial, so that the others keep serving if the rules cut it off.
 */
const findTwoTrials = (input: PlanInput, actions: readonly Action[]): readonly Finding[] => {
  if (!actions.some(({ kind }) => kind === 'firewall.stage')) return []
  const [a, b] = serversOnTrial(input, actions)
  return a === undefined || b === undefined
    ? []
    : [finding('fatal', say('finding.two-firewalls', { a: nameOf(input, a), b: nameOf(input, b) }), [a, b])]
}

/** Checks the invariants for firewall steps. */
export const findFirewallSteps = (input: PlanInput, actions: readonly Action[]): readonly Finding[] => [
  ...findUnwitnessed(input, actions),
  ...findTwoTrials(input, actions),
]
