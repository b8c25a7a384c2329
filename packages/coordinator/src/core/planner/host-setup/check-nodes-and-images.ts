import { type Finding, type PlannerInput, createMessage } from '@drover/protocol'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'

/** Reports names under the spec's `nodes` that match no host in the cluster. */
export const checkUnknownNodeNames = (input: PlannerInput): readonly Finding[] => {
  const names = new Set(remainingMembersOf(input).map(({ name }) => name))
  return Object.keys(input.spec.nodes ?? {})
    .filter((name) => !names.has(name))
    .map((name) => finding('note', createMessage('finding.no-such-node', { name }), []))
}

/** Reports a host whose architecture has no image archive in the spec. That host needs internet access. */
export const checkImageArchives = (
  { spec }: PlannerInput,
  { id, name: host, arch }: Member,
): readonly Finding[] => {
  const { images = {}, origin } = spec.k3s
  const others = (['amd64', 'arm64'] as const).filter((one) => (images[one] ?? []).length > 0)
  if (others.length === 0 || others.includes(arch)) return []
  const message = createMessage('finding.no-images', { host, arch, others: others.join(', ') })
  return [finding(origin === 'release' ? 'note' : 'asks', message, [id])]
}
