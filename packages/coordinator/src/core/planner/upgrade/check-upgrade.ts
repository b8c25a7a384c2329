import {
  canDowngradeInPlace,
  compareK3sVersions,
  createMessage,
  type Finding,
  type PlannerInput,
} from '@drover/protocol'
import { wantsAutoPatch } from '@drover/protocol/maintenance'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import { takesPodsOf } from './takes-pods.ts'

/**
 * The name of the snapshot taken before a cluster upgrades to a release. A server may already have one with
 * that name.
 */
export const preUpgradeSnapshotName = (version: string, incarnation: number): string =>
  `before-${version.replaceAll('+', '-')}-${String(incarnation)}`

/** Returns the k3s version that a host last started with, or undefined if k3s has never run there. */
export const runningVersionOf = ({ own: { k3s, binary } }: Pick<Member, 'own'>): string | undefined =>
  k3s?.wasActive === true ? (k3s.runs ?? binary?.version) : undefined

/** Two tools that upgrade the same k3s undo each other's work. */
const checkOtherUpgraders = ({ id, measured }: Member): readonly Finding[] =>
  (measured?.value.traits?.managers ?? []).map((what) =>
    finding('asks', createMessage('finding.other-upgrader', { what }), [id]),
  )

/** Pods fail if a containerd config template refers to the directory of a k3s version that no longer runs. */
const checkPinnedTemplates = ({ id, name, measured }: Member): readonly Finding[] =>
  (measured?.value.traits?.pinnedTemplates ?? []).map((file) =>
    finding('asks', createMessage('finding.pinned-template', { host: name, file }), [id]),
  )

/**
 * Reports what the operator should know before a k3s upgrade, including whether and how it can be rolled
 * back.
 */
export const checkUpgrade = (input: PlannerInput): readonly Finding[] => {
  const want = input.spec.k3s.version
  const all = remainingMembersOf(input)
  const [have] = all.flatMap((member) => runningVersionOf(member) ?? []).toSorted(compareK3sVersions)
  if (have === undefined || compareK3sVersions(have, want) >= 0) return []
  const message = canDowngradeInPlace({ from: want, to: have }, isOnEtcd(input))
    ? createMessage(wantsAutoPatch(input.spec) ? 'finding.way-back.auto-patch' : 'finding.way-back', {
        have,
        want,
      })
    : createMessage('finding.no-way-back', {
        have,
        want,
        cluster: input.spec.cluster,
        snapshot: preUpgradeSnapshotName(want, input.resolved.incarnation),
      })
  const alone =
    input.spec.upgrade?.drain === true
      ? all.filter((one) => !all.some((other) => takesPodsOf(input, one, other)))
      : []
  return [
    finding('note', message),
    ...all.flatMap(checkOtherUpgraders),
    ...all.flatMap(checkPinnedTemplates),
    ...alone.map(({ id, name }) =>
      finding('note', createMessage('finding.not-drained', { host: name }), [id]),
    ),
  ]
}
