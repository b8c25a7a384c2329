import { compareVersions, type Finding, type PlanInput, say } from '@drover/protocol'
import { isOnEtcd } from '../servers/datastore.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { canGoBack, snapshotBefore } from '../upgrade/way-back.ts'
import { finding } from './finding.ts'

/** Returns the k3s version that a host last started with, or undefined if k3s has never run there. */
export const runningOn = ({ own: { k3s, binary } }: Pick<Member, 'own'>): string | undefined =>
  k3s?.wasActive === true ? (k3s.runs ?? binary?.version) : undefined

/** Two tools that upgrade the same k3s undo each other's work. */
const findManagers = ({ id, measured }: Member): readonly Finding[] =>
  (measured?.value.traits?.managers ?? []).map((what) =>
    finding('asks', say('finding.other-upgrader', { what }), [id]),
  )

/** Pods fail if a containerd config template refers to the directory of a k3s version that no longer runs. */
const findTemplates = ({ id, name, measured }: Member): readonly Finding[] =>
  (measured?.value.traits?.pinnedTemplates ?? []).map((file) =>
    finding('asks', say('finding.pinned-template', { host: name, file }), [id]),
  )

/**
 * Reports what the operator should know before a k3s upgrade, including whether and how it can be rolled
 * back.
 */
export const findUpgrade = (input: PlanInput): readonly Finding[] => {
  const want = input.spec.k3s.version
  const all = stayersOf(input)
  const [have] = all.flatMap((member) => runningOn(member) ?? []).toSorted(compareVersions)
  if (have === undefined || compareVersions(have, want) >= 0) return []
  const said = canGoBack({ from: want, to: have }, isOnEtcd(input))
    ? say('finding.way-back', { have, want })
    : say('finding.no-way-back', {
        have,
        want,
        cluster: input.spec.cluster,
        snapshot: snapshotBefore(want, input.settled.incarnation),
      })
  const alone = input.spec.upgrade?.drain === true && all.length === 1 ? all : []
  return [
    finding('note', said),
    ...all.flatMap(findManagers),
    ...all.flatMap(findTemplates),
    ...alone.map(({ id, name }) => finding('note', say('finding.not-drained', { host: name }), [id])),
  ]
}
