import {
  createMessage,
  type Finding,
  formatNameList,
  type PlannerInput,
  shutdownGraceOf,
} from '@drover/protocol'
import { remainingMembersOf } from '../cluster-state/members.ts'
import { formatHostNames, idsOf } from '../cluster-state/names.ts'
import { finding } from '../finding.ts'
import { usersKubeletSettings } from './users-settings.ts'

export const isAboutShutdown = (setting: string): boolean => /shutdown/i.test(setting)

/** Names the user's kubelet settings that `shutdownGraceSeconds` or `reserveMemory` sets too. */
export const checkKubeletSettings = (input: PlannerInput): readonly Finding[] => {
  const { spec } = input
  const isShared = (setting: string): boolean =>
    isAboutShutdown(setting) ? shutdownGraceOf(spec) !== undefined : spec.reserveMemory === true
  const found = remainingMembersOf(input).flatMap((member) =>
    usersKubeletSettings(spec, member, member.role)
      .filter(({ name }) => isShared(name))
      .map((setting) => ({ ...setting, member })),
  )
  return [...Map.groupBy(found, ({ source }) => source)].flatMap(([source, all]) =>
    [...Map.groupBy(all, ({ name }) => isAboutShutdown(name))].map(([isShutdown, own]) => {
      const members = [...new Set(own.map(({ member }) => member))]
      const args = {
        source,
        settings: formatNameList([...new Set(own.map(({ name }) => name))]),
        hosts: formatHostNames(members),
      }
      return isShutdown
        ? finding('asks', createMessage('finding.kubelet-shutdown-conflict', args), idsOf(members))
        : finding('note', createMessage('finding.kubelet-own-memory', args), idsOf(members))
    }),
  )
}
