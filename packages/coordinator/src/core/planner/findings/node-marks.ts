import { type Finding, type PlanInput, say } from '@drover/protocol'
import { type Member, stayersOf } from '../servers/members.ts'
import { finding } from './finding.ts'

/** Reports names under the spec's `nodes` that match no host in the cluster. */
export const findNodeMarks = (input: PlanInput): readonly Finding[] => {
  const names = new Set(stayersOf(input).map(({ name }) => name))
  return Object.keys(input.spec.nodes ?? {})
    .filter((name) => !names.has(name))
    .map((name) => finding('note', say('finding.no-such-node', { name }), []))
}

/** Reports a host whose architecture has no image archive in the spec. That host needs internet access. */
export const findImages = ({ spec }: PlanInput, { id, name: host, arch }: Member): readonly Finding[] => {
  const { images = {}, origin } = spec.k3s
  const others = (['amd64', 'arm64'] as const).filter((one) => (images[one] ?? []).length > 0)
  if (others.length === 0 || others.includes(arch)) return []
  const said = say('finding.no-images', { host, arch, others: others.join(', ') })
  return [finding(origin === 'release' ? 'note' : 'asks', said, [id])]
}
