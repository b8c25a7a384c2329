import {
  type Action,
  createMessage,
  type Finding,
  type HostId,
  type Message,
  type PlannerInput,
  requiredCapability,
  isBelowFloor,
  DroverError,
  formatNameList,
} from '@drover/protocol'
import { deniedOptionsIn, stepSettingsOf } from '@drover/protocol/options'
import { finding } from './finding.ts'
import { idsOf } from './cluster-state/names.ts'

type NamedHost = { readonly name: string }

const namesOf = (hosts: readonly NamedHost[]): string =>
  formatNameList(hosts.map(({ name }) => name).toSorted())

/** The one message about Drover agents below the floor, with the command that updates them. */
export const oldAgentsMessage = (hosts: readonly NamedHost[]): Message =>
  createMessage('finding.old-agents', { hosts: namesOf(hosts) })

export const oldAgentError = (...hosts: readonly NamedHost[]): DroverError =>
  new DroverError(
    'host.old-agent',
    `the Drover agent on ${namesOf(hosts)} is older than 0.41.0: run drover upgrade agents`,
  )

/** Names those of the hosts whose Drover agent is below the floor. */
export const findOldAgents = (
  level: Finding['level'],
  hosts: readonly (NamedHost & { readonly id: HostId; readonly capability: number })[],
): readonly Finding[] => {
  const old = hosts.filter(isBelowFloor)
  return old.length === 0 ? [] : [finding(level, oldAgentsMessage(old), idsOf(old))]
}

/**
 * Refuses actions that their hosts' Drover agents don't support. Every action also needs the connected
 * servers at the floor, because the planner takes what it knows about the cluster from their reports.
 */
export const checkAgentCapabilities = (
  input: PlannerInput,
  actions: readonly Action[],
): readonly Finding[] => {
  if (actions.length === 0) return []
  const { view, resolved } = input
  const targets = new Set<string>(actions.map(({ host }) => host))
  const needed = Object.entries(view.hosts).flatMap(([id, host]) => {
    const isNeeded = targets.has(id) || (resolved.roles[id as HostId] === 'server' && host.online.value)
    return isNeeded ? [{ id: id as HostId, name: host.name, capability: host.capability }] : []
  })
  const unsupported = actions.flatMap((action) => {
    const host = view.hosts[action.host]
    if (host === undefined || isBelowFloor(host) || host.capability >= requiredCapability(action)) return []
    const message = createMessage('finding.agent-too-old', { host: host.name, what: action.kind })
    return [finding('fatal', message, [action.host])]
  })
  return [...findOldAgents('fatal', needed), ...unsupported]
}

/** One finding for each action with k3s settings that its host's policy would refuse. */
export const checkRefusedSettings = (
  { view }: PlannerInput,
  actions: readonly Action[],
): readonly Finding[] =>
  actions.flatMap((action) => {
    const host = view.hosts[action.host]
    const settings = stepSettingsOf(action)
    if (host === undefined || settings === null) return []
    const denied = deniedOptionsIn(host.own.deniedOptions, settings).join(', ')
    return denied === ''
      ? []
      : [finding('fatal', createMessage('finding.option.denied', { host: host.name, denied }), [action.host])]
  })
