import { createMessage, type Finding, type PlannerInput } from '@drover/protocol'
import { ownedOptionReason } from '@drover/protocol/spec'
import type { HostSettings } from '../../adoption/adoptable-host.ts'
import { configToFlags, type K3sFlagValues } from '../../adoption/effective-settings.ts'
import { specLinesFor } from '../../adoption/write-spec.ts'
import { isAdopted } from '../cluster-state/adoption-state.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { finding } from '../finding.ts'
import { isSameSetting } from './merge-kept-settings.ts'
import { formatHostNames } from '../cluster-state/names.ts'
import { hasWrongValues } from '../host-setup/damaged-settings.ts'

/** Settings that a new host has its own value for. */
const OF_ONE_HOST = /^(?:advertise-address|flannel-iface|node-ip|node-external-ip|node-name)$/

const keptOn = (input: PlannerInput, member: Member): K3sFlagValues => {
  const { config } = member.own
  if (config?.kept === undefined || hasWrongValues(member)) return {}
  const wanted = hostConfig(input, member.id)
  return Object.fromEntries(
    Object.entries(config.kept).filter(([key, values]) => !isSameSetting(key, wanted[key], values)),
  )
}

/** The kept settings that a spec can hold and doesn't have yet. */
const movableOn = (input: PlannerInput, member: Member): HostSettings => {
  const { id, name, role, measured } = member
  const entries = Object.entries(keptOn(input, member)).flatMap(([key, values]) => {
    const wanted = configToFlags(hostConfig(input, id))[key] ?? []
    const allowed = values.filter(
      (value) => HAS_FIELD.test(key) || ownedOptionReason(key, value) === undefined,
    )
    return allowed.every((value) => wanted.includes(value)) ? [] : [[key, allowed] as const]
  })
  const ips = measured?.value.addresses.map(({ ip }) => ip) ?? []
  return { name, role, flags: Object.fromEntries(entries), ips }
}

const HAS_FIELD =
  /^(?:(?:cluster|service)-cidr|flannel-iface|node-(?:ip|label|taint)|server|tls-san|advertise-address)$/

const keysOf = (all: readonly K3sFlagValues[]): readonly string[] =>
  [...new Set(all.flatMap((flags) => Object.keys(flags)))].toSorted()

const suggestLines = (input: PlannerInput, running: readonly Member[]): readonly Finding[] => {
  const settings = running.map((member) => movableOn(input, member))
  const hosts = settings.filter(({ flags }) => Object.keys(flags).length > 0)
  const lines = hosts.length === 0 ? null : specLinesFor(settings, input.spec)
  if (lines === null) return []
  const options = keysOf(hosts.map(({ flags }) => flags)).join(', ')
  return [
    finding(
      'note',
      createMessage('finding.kept-settings', { hosts: formatHostNames(hosts), options, lines }),
    ),
  ]
}

const isNew = (input: PlannerInput, { id, own }: Member): boolean =>
  own.claim === null && !isAdopted(input, id)

const warnOfNewHosts = (input: PlannerInput, role: Member['role']): readonly Finding[] => {
  const members = remainingMembersOf(input, role)
  const added = formatHostNames(members.filter((member) => isNew(input, member)))
  if (!members.some((member) => isNew(input, member))) return []
  const sharedOn = (member: Member): readonly string[] =>
    Object.keys(keptOn(input, member)).filter((key) => !OF_ONE_HOST.test(key))
  const hosts = members.filter((member) => sharedOn(member).length > 0)
  const options = [...new Set(hosts.flatMap(sharedOn))].toSorted().join(', ')
  const message = createMessage('finding.kept-not-shared', { added, hosts: formatHostNames(hosts), options })
  return hosts.length === 0 ? [] : [finding('asks', message)]
}

/**
 * Reports the settings that adopted hosts have in 60-adopted.yaml: the lines that move them into the spec,
 * and a warning for each new host that would run without them.
 */
export const checkKeptSettings = (input: PlannerInput): readonly Finding[] =>
  input.resolved.adopts === undefined
    ? []
    : [
        ...suggestLines(
          input,
          remainingMembersOf(input).filter((member) => isAdopted(input, member.id)),
        ),
        ...warnOfNewHosts(input, 'server'),
        ...warnOfNewHosts(input, 'agent'),
      ]
