import {
  compareK3sVersions,
  createMessage,
  type Finding,
  parseK3sVersion,
  type PlannerInput,
} from '@drover/protocol'
import { findSecretReferences } from '@drover/protocol/secrets'
import { firstReleaseWith, type K3sFeature, kubeletArgOf, OLDEST_NEW_K3S } from '@drover/protocol/systems'
import { membersToAdopt } from '../cluster-state/adoption-state.ts'
import { remainingMembersOf } from '../cluster-state/members.ts'
import { optionsOfHost } from '../desired-state/host-status.ts'
import { finding } from '../finding.ts'
import { restoreRequestOf } from '../requests.ts'
import { runningVersionOf } from './check-upgrade.ts'

type FeatureUse = readonly [feature: K3sFeature, what: string]

/** Refuses a feature that the spec's k3s release lacks. */
export const checkK3sFeature = (version: string, [feature, what]: FeatureUse): readonly Finding[] => {
  const first = firstReleaseWith(feature, version)
  return first === null
    ? []
    : [finding('fatal', createMessage('finding.k3s-lacks', { version, what, first }))]
}

/** Lists the features in the spec that the k3s release must support. `checkVersionSupport` has its options. */
const featuresInSpec = (input: PlannerInput): readonly FeatureUse[] => {
  const hasCgroupArg = remainingMembersOf(input).some(
    (member) => kubeletArgOf(optionsOfHost(input, member)['kubelet-arg'], 'fail-cgroupv1') !== undefined,
  )
  const dropIns = (input.spec.files ?? []).filter(({ path }) => path.includes('/kubelet.conf.d/'))
  const charts = (input.spec.addons ?? []).filter(
    ({ values }) => findSecretReferences(JSON.stringify(values ?? {})).length > 0,
  )
  return [
    ...charts.map(({ name }): FeatureUse => [
      'secret chart values',
      `named secrets in the values of add-on ${name}`,
    ]),
    ...(hasCgroupArg ? [['kubelet-arg fail-cgroupv1', 'the kubelet argument fail-cgroupv1'] as const] : []),
    ...(input.spec.reserveMemory === true
      ? [['kubelet drop-ins', 'the kubelet drop-in of reserveMemory'] as const]
      : []),
    ...dropIns.map(({ path }): FeatureUse => ['kubelet drop-ins', `kubelet drop-ins such as ${path}`]),
  ]
}

const checkEtcd = ({ spec, resolved }: PlannerInput): readonly Finding[] => {
  const { version } = spec.k3s
  const first = resolved.etcd === undefined ? null : firstReleaseWith('etcd', version)
  return first === null ? [] : [finding('fatal', createMessage('finding.k3s-etcd-old', { version, first }))]
}

const isNewCluster = (input: PlannerInput): boolean =>
  input.resolved.adopts === undefined &&
  input.resolved.incarnation === 1 &&
  restoreRequestOf(input) === undefined &&
  remainingMembersOf(input).every(({ own }) => own.claim === null)

/**
 * Refuses v1.32.0 to v1.32.3 as the target of an upgrade. A cluster that already runs such a release only
 * gets a note.
 */
const checkUnsafeRelease = (input: PlannerInput): readonly Finding[] => {
  const { version } = input.spec.k3s
  if (parseK3sVersion(version)[1] !== 32) return []
  const isRunning =
    membersToAdopt(input).length > 0 ||
    restoreRequestOf(input) !== undefined ||
    remainingMembersOf(input).some((member) => runningVersionOf(member) === version)
  return [finding(isRunning ? 'note' : 'fatal', createMessage('finding.k3s-unsafe', { version }))]
}

/**
 * Allows a release older than `OLDEST_NEW_K3S` only for an existing cluster, and only with the features that
 * the release supports.
 */
export const checkOldRelease = (input: PlannerInput): readonly Finding[] => {
  const { version } = input.spec.k3s
  if (compareK3sVersions(version, OLDEST_NEW_K3S) >= 0) return []
  const args = { version, oldest: OLDEST_NEW_K3S }
  if (isNewCluster(input)) return [finding('fatal', createMessage('finding.k3s-too-old', args))]
  const next = `v1.${String(Math.min(parseK3sVersion(version)[1] + 1, 32))}`
  return [
    finding('note', createMessage('finding.k3s-old', { ...args, next })),
    ...checkUnsafeRelease(input),
    ...checkEtcd(input),
    ...featuresInSpec(input).flatMap((use) => checkK3sFeature(version, use)),
  ]
}
