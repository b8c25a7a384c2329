import {
  createMessage,
  formatNameList,
  type HostId,
  type Message,
  type ResolvedConfig,
  type Role,
} from '@drover/protocol'
import { targetRolesOf } from '../cluster-state/role-changes.ts'

/** Describes promotions and demotions for a plan's outline, such as "promotes two to a server". */
export const describeRoleChanges = (
  before: ResolvedConfig,
  after: ResolvedConfig,
  nameOf: (id: HostId) => string,
): readonly Message[] => {
  const target = targetRolesOf(after)
  const becoming = (role: Role): readonly string[] =>
    (Object.keys(before.roles) as HostId[])
      .filter((id) => target[id] === role && before.roles[id] !== role)
      .map(nameOf)
      .toSorted()
  const [promoted, demoted] = [becoming('server'), becoming('agent')]
  const servers = promoted.length === 1 ? 'a server' : 'servers'
  const agents = demoted.length === 1 ? 'an agent' : 'agents'
  return [
    ...(promoted.length === 0
      ? []
      : [createMessage('outline.promote', { hosts: formatNameList(promoted), servers })]),
    ...(demoted.length === 0
      ? []
      : [createMessage('outline.demote', { hosts: formatNameList(demoted), agents })]),
  ]
}
