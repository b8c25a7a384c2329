import {
  type Action,
  Capability,
  MOST_NODE_WORDS,
  NameSchema,
  type PlanInput,
  type Rule,
  say,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { nodeWordsOf } from '../actions/node-words.ts'
import { isApiUp, speakerOf } from '../servers/api-up.ts'
import { isReachable } from '../servers/facts.ts'
import { startedServers } from '../servers/in-turn.ts'
import { isLeaving, type Member, seedOf, stayersOf } from '../servers/members.ts'
import { waitApi, waitRegistered } from '../waits/wait.ts'
import { ruleResult } from './rule-result.ts'

type Words = readonly string[]

/**
 * Returns the labels and taints in a host's current config, which come from an earlier spec until the config
 * is rewritten.
 */
const wordsIn = (text: string): Words =>
  !text.includes('\nnode-label:') && !text.includes('\nnode-taint:') ? [] : readWords(text)

const readWords = (text: string): Words =>
  [...text.matchAll(/^node-(?:label|taint):\n((?: {2}- .*\n?)*)/gm)].flatMap(([, list = '']) =>
    [...list.matchAll(/^ {2}- "([^"\\]*)"$/gm)].flatMap(([, word]) => word ?? []),
  )

/** Returns a label's key, or a taint's key and effect. A Node has at most one of each. */
const slotOf = (word: string): string => word.replace(/=[^:]*/, '')

/**
 * Returns the labels and taints that a Node should have, and the obsolete ones to remove. Null if the Node is
 * up to date or its state is unknown.
 */
const marksOf = (
  input: PlanInput,
  { id, own, heard: { given } }: Member,
): { readonly wanted: Words; readonly gone: Words } | null => {
  const { labels, taints } = nodeWordsOf(input, id)
  const wanted = [...labels, ...taints.toSorted()]
  // If there are more than a Node report can hold, they are left to k3s, which applies them to new Nodes.
  if (given === undefined || wanted.length > MOST_NODE_WORDS) return null
  const slots = wanted.map(slotOf)
  const had = new Set([...given, ...wordsIn(own.config?.text ?? '')])
  const gone = [...had].filter((word) => !slots.includes(slotOf(word)))
  const isAsWanted = gone.length === 0 && wanted.every((word) => given.includes(word))
  return isAsWanted ? null : { wanted, gone }
}

const label = (input: PlanInput, by: Member, member: Member): Action | null => {
  const marks = marksOf(input, member)
  if (marks === null) return null
  const params = {
    cluster: input.spec.cluster,
    incarnation: input.settled.incarnation,
    member: member.id,
    node: NameSchema.parse(member.name),
    given: [...marks.wanted],
    ...(marks.gone.length === 0 ? {} : { gone: [...marks.gone] }),
  }
  return makeAction(['node.label', by.id], params, say('why.label'))
}

/** Picks the server that applies labels: the first server, or another one whose Drover agent supports it. */
const labellerOf = (input: PlanInput): Member | undefined => {
  const able = startedServers(input).filter(
    (server) =>
      server.capability >= Capability.nodeLabels &&
      !isLeaving(input, server.id) &&
      isReachable(input, server) &&
      server.own.k3s?.state === 'active',
  )
  return able.find(({ id }) => id === input.settled.seed) ?? able[0]
}

/** True if the kubelet is up and its Node is about to register. */
const isRegistering = (input: PlanInput, member: Member): boolean =>
  member.heard.given === undefined &&
  member.own.k3s?.state === 'active' &&
  isReachable(input, member) &&
  nodeWordsOf(input, member.id).labels.length + nodeWordsOf(input, member.id).taints.length > 0

/**
 * Keeps each Node's labels and taints in sync with the spec, and removes those that Drover set for an earlier
 * spec. k3s itself applies them only when a Node registers.
 */
export const labelNodes: Rule = {
  independent: true,
  decide: (input) => {
    const [by, seed] = [labellerOf(input), seedOf(input)]
    if (by === undefined || seed === undefined) return { kind: 'done' }
    const actions = stayersOf(input).flatMap((member) => label(input, by, member) ?? [])
    if (actions.length > 0 && !isApiUp(input)) return ruleResult([], [waitApi(speakerOf(input, seed))])
    const coming = stayersOf(input).filter((member) => isRegistering(input, member))
    return ruleResult(actions, isApiUp(input) ? coming.map(waitRegistered) : [])
  },
}
