import {
  type Action,
  createMessage,
  type HostId,
  MAX_LABELS_AND_TAINTS,
  type PlannerInput,
  type Rule,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { desiredLabelsAndTaints, keptLabelsOf, keyOfLabelOrTaint } from '../desired-state/node-labels.ts'
import { isApiUp, preferredServerOf, availableServersOf } from '../cluster-state/servers.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { firstServerOf, type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { waitForApi, waitNodeRegistered } from '../waits/wait.ts'
import { ruleResult } from '../actions/rule-results.ts'
import { nodeParamsOf } from '../actions/node-actions.ts'

type LabelsAndTaints = readonly string[]

/**
 * Returns the labels and taints in a host's current config, which come from an earlier spec until the config
 * is rewritten.
 */
const labelsInConfig = (text: string): LabelsAndTaints =>
  !text.includes('\nnode-label:') && !text.includes('\nnode-taint:') ? [] : parseLabels(text)

const parseLabels = (text: string): LabelsAndTaints =>
  [...text.matchAll(/^node-(?:label|taint):\n((?: {2}- .*\n?)*)/gm)].flatMap(([, list = '']) =>
    [...list.matchAll(/^ {2}- "([^"\\]*)"$/gm)].flatMap(([, entry]) => entry ?? []),
  )

const wantedOf = (input: PlannerInput, id: HostId): LabelsAndTaints => {
  const { labels, taints } = desiredLabelsAndTaints(input, id)
  const kept = keptLabelsOf(input, id)
  return [...labels, ...(kept === undefined ? [] : [kept.marker]), ...taints.toSorted()]
}

/**
 * Returns the labels and taints that a Node should have, and the obsolete ones to remove. Null if the Node is
 * up to date or its state is unknown.
 */
const labelChangesOf = (
  input: PlannerInput,
  { id, own, external: { given } }: Member,
): Readonly<Record<'wanted' | 'gone' | 'kept', LabelsAndTaints>> | null => {
  const wanted = wantedOf(input, id)
  // Skip a Node whose labels aren't reported yet, or that needs more labels and taints than a report can
  // hold. k3s still applies them when a Node registers.
  if (given === undefined || wanted.length > MAX_LABELS_AND_TAINTS) return null
  const keys = wanted.map(keyOfLabelOrTaint)
  const { marker = '', entries: kept = [] } = keptLabelsOf(input, id) ?? {}
  const configured = labelsInConfig(own.config?.text ?? '').filter((entry) => !kept.includes(entry))
  const gone = [...new Set([...given, ...configured])].filter(
    (entry) => !keys.includes(keyOfLabelOrTaint(entry)),
  )
  const isAsWanted = gone.length === 0 && wanted.every((entry) => given.includes(entry))
  return isAsWanted ? null : { wanted, gone, kept: given.includes(marker) ? [] : kept }
}

const labelAction = (input: PlannerInput, by: Member, member: Member): Action | null => {
  if (member.external.node === 'absent' && member.own.k3s?.wasActive !== true) return null
  const changes = labelChangesOf(input, member)
  if (changes === null) return null
  const params = {
    ...nodeParamsOf(input, member),
    given: [...changes.wanted],
    ...(changes.gone.length === 0 ? {} : { gone: [...changes.gone] }),
    ...(changes.kept.length === 0 ? {} : { kept: [...changes.kept] }),
  }
  return {
    ...makeAction(['node.label', by.id], params, createMessage('why.label')),
    authority: { kind: 'spec' },
  }
}

/** Picks the server that applies labels: the first server, or another one that runs. */
const labellingServerOf = (input: PlannerInput): Member | undefined => {
  const running = availableServersOf(input)
  return running.find(({ id }) => id === input.resolved.seed) ?? running[0]
}

/** True if the kubelet is up and its Node is about to register. */
const isRegistering = (input: PlannerInput, member: Member): boolean =>
  member.external.given === undefined &&
  member.own.k3s?.state === 'active' &&
  isReachable(input, member) &&
  wantedOf(input, member.id).length > 0

/**
 * Keeps each Node's labels and taints in sync with the spec, and removes those that Drover set for an earlier
 * spec. k3s itself applies them only when a Node registers.
 */
export const labelNodes: Rule = {
  independent: true,
  decide: (input) => {
    const by = labellingServerOf(input)
    const firstServer = firstServerOf(input)
    if (by === undefined || firstServer === undefined) return { kind: 'done' }
    const actions = remainingMembersOf(input).flatMap((member) => labelAction(input, by, member) ?? [])
    if (actions.length > 0 && !isApiUp(input))
      return ruleResult([], [waitForApi(preferredServerOf(input, firstServer))])
    const registering = remainingMembersOf(input).filter((member) => isRegistering(input, member))
    return ruleResult(actions, isApiUp(input) ? registering.map(waitNodeRegistered) : [])
  },
}
