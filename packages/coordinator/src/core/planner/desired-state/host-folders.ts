import type { K3sConfig, PlannerInput } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { type K3sFolders, k3sFoldersOf } from '@drover/protocol/systems'
import type { Member } from '../cluster-state/members.ts'

/** Returns the spec's k3s options for one host. */
export const optionsOfHost = (
  { spec }: Pick<PlannerInput, 'spec'>,
  { role, name }: Pick<Member, 'role' | 'name'>,
): K3sConfig => k3sOptionsFor(spec, role, name)

export const desiredFolders = (input: PlannerInput, member: Member): K3sFolders =>
  k3sFoldersOf(optionsOfHost(input, member))

/** True if the host is set up for the spec's `data-dir` and kubelet `root-dir`. */
export const hasDesiredFolders = (input: PlannerInput, member: Member): boolean => {
  const { data, kubelet } = desiredFolders(input, member)
  return member.own.folders.data === data && member.own.folders.kubelet === kubelet
}
