import {
  createMessage,
  type Finding,
  type HostId,
  type MessageCode,
  type PlannerInput,
} from '@drover/protocol'
import { wantsOsMaintenance } from '@drover/protocol/maintenance'
import { isReachable } from '../cluster-state/freshness.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import { formatHostNames, idsOf } from '../cluster-state/names.ts'

const findingAbout = (
  { spec: { cluster } }: PlannerInput,
  [level, code]: readonly [Finding['level'], MessageCode],
  members: readonly Member[],
): readonly Finding[] => {
  const hosts = formatHostNames(members)
  const ids = idsOf(members)
  return members.length === 0 ? [] : [finding(level, createMessage(code, { cluster, hosts }), ids)]
}

const isUnsupported = ({ own }: Member): boolean => own.osUpdates.isUnsupported === true

/**
 * Reports the hosts on which the spec's `osUpdates` can't work. The findings aren't fatal, because a fatal
 * finding would block every plan.
 */
export const checkOsUpdatesSpec = (input: PlannerInput): readonly Finding[] => {
  if (!wantsOsMaintenance(input.spec)) return []
  const members = remainingMembersOf(input)
  const installs = (input.spec.osUpdates?.install ?? 'none') !== 'none'
  return findingAbout(
    input,
    ['note', 'finding.os-updates-unsupported'],
    installs ? members.filter(isUnsupported) : [],
  )
}

/**
 * Chooses the hosts for an OS update: the named ones, or else all. Unsupported hosts and unreachable agents
 * are left out with a warning, which is an error if they were named or no host remains.
 */
export const chooseHostsToUpdate = (
  input: PlannerInput,
  named?: readonly HostId[],
): { readonly hosts: readonly HostId[]; readonly findings: readonly Finding[] } => {
  const wanted = remainingMembersOf(input).filter(({ id }) => named?.includes(id) ?? true)
  const supported = wanted.filter((member) => !isUnsupported(member))
  const offline = supported.filter((member) => member.role === 'agent' && !isReachable(input, member))
  const chosen = supported.filter((member) => !offline.includes(member))
  const downServers = remainingMembersOf(input, 'server').filter(
    (server) => !isReachable(input, server) || server.membership !== 'voter',
  )
  const level = named === undefined && chosen.length > 0 ? 'asks' : 'fatal'
  return {
    hosts: idsOf(chosen),
    findings: [
      ...findingAbout(input, ['fatal', 'finding.os-updates-server'], downServers),
      ...findingAbout(input, [level, 'finding.os-updates-offline'], offline),
      ...findingAbout(input, [level, 'finding.os-updates-unsupported'], wanted.filter(isUnsupported)),
    ],
  }
}
